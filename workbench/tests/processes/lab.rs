//! Tests the lab of `workbench watch` with the requests that its page sends.

use std::fs;
use std::process::Command;

use serde_json::{Value as Json, json};

use crate::watch::Watch;

crate::tests![
    saved_experiments_run_again_after_each_save,
    an_experiment_is_saved_in_its_stage_without_overwriting_a_file,
    a_saved_experiment_gives_the_same_run_in_simulate_and_shrink,
    an_experiment_with_a_custom_workload_is_saved_with_a_test_that_uses_the_workload,
    only_its_own_page_may_use_the_lab,
    a_servers_stdout_does_not_corrupt_the_labs_response,
];

/// Two nodes, and one operation.
fn experiment(op: &str) -> Json {
    json!({
        "settings": [["workload", "broadcast"], ["node-count", "2"], ["strict", "true"]],
        "steps": [{"at": 0, "do": "ask", "node": "n0", "op": op}],
    })
}

fn save(watch: &Watch, name: &str, op: &str) -> (u16, String) {
    watch.post("/lab/save", &json!({"name": name, "experiment": experiment(op), "as_test": false}))
}

fn run(watch: &Watch) -> Json {
    let (_, run) = watch.post("/lab/ask", &json!({"run": experiment("broadcast")}));
    serde_json::from_str(&run).unwrap_or_else(|_| panic!("{run}"))
}

fn saved_experiments_run_again_after_each_save() {
    let watch = Watch::start("silent");
    watch.wait_for("invalid");
    save(&watch, "Late copy", "broadcast");
    save(&watch, "idle", "read");
    fs::write(watch.folder.join("my-stage/experiments/typo.toml"), "steps = [").expect("a file");
    watch.save("forwards");
    watch.wait_for("valid");
    let news = "1 of 3 experiments ends as before; late-copy is now valid; typo is unreadable.";
    let (_, state) = watch.post("/lab/state", &Json::Null);
    assert!(state.contains(news) && state.contains("typo.toml, line 1"), "{state}");
    assert!(watch.end().stdout.contains(news));
}

fn an_experiment_is_saved_in_its_stage_without_overwriting_a_file() {
    let watch = Watch::start("silent");
    watch.wait_for("invalid");
    assert_eq!(save(&watch, "one", "broadcast").0, 200);
    assert_eq!(save(&watch, "one", "broadcast").0, 200, "it is there already");
    for (name, words) in [("one", "choose another name"), ("../two", "letters"), (" ", "letters")] {
        let (status, refusal) = save(&watch, name, "read");
        assert!(status == 400 && refusal.contains(words), "{name}: {refusal}");
    }
    let folder = watch.folder.join("my-stage/experiments");
    assert_eq!(fs::read_dir(&folder).expect("a folder").count(), 1);
    assert_eq!(
        fs::read_to_string(folder.join("one.toml")).expect("a file"),
        run(&watch)["scenario"]
    );
    watch.end();
}

fn a_saved_experiment_gives_the_same_run_in_simulate_and_shrink() {
    let watch = Watch::start("silent");
    watch.wait_for("invalid");
    save(&watch, "one", "broadcast");
    // The experiment is already minimal, so shrinking leaves it unchanged.
    for name in ["test", "shrink"] {
        let mut command = Command::new(watch.folder.join("simulate-my-stage"));
        command.args([name, "--scenario", "my-stage/experiments/one.toml", "--store", name]);
        command.current_dir(&watch.folder).output().expect("a simulation");
        let trace = fs::read(watch.folder.join(name).join("latest/trace.json")).expect("a trace");
        let mut traces =
            [serde_json::from_slice(&trace).expect("JSON"), run(&watch)["trace"].take()];
        // Only the lab records the nodes' states.
        traces.iter_mut().for_each(|trace| trace["states"] = Json::Null);
        assert_eq!(traces[0], traces[1]);
    }
    watch.end();
}

fn an_experiment_with_a_custom_workload_is_saved_with_a_test_that_uses_the_workload() {
    let watch = Watch::start_with_tickets();
    let experiment = json!({
        "settings": [["workload", "tickets"], ["node-count", "1"]],
        "steps": [{"at": 0, "do": "ask", "node": "n0", "op": "take"}],
    });
    let request = json!({"name": "one", "experiment": experiment, "as_test": true});
    let (status, words) = watch.post("/lab/save", &request);
    assert_eq!(status, 200, "{words}");
    let test = watch.folder.join("my-stage/tests/experiment-one.rs");
    let test = fs::read_to_string(test).expect("a file");
    for code in ["mod workload;", ".with_workload::<workload::Tickets>()"] {
        assert!(test.contains(code), "{test}");
    }
    watch.end();
}

fn only_its_own_page_may_use_the_lab() {
    let watch = Watch::start("silent");
    let [host, origin, token] = watch.headers_of_page();
    let body =
        json!({"name": "one", "experiment": experiment("read"), "as_test": true}).to_string();
    for path in ["/lab/state", "/lab/ask", "/lab/read", "/lab/save"] {
        for (method, headers, status) in [
            ("POST", &["Host: other.example", "Origin: http://other.example", &token][..], 403),
            ("POST", &[&host, "Origin: http://other.example", &token], 403),
            ("POST", &[&host, &token], 403),
            ("POST", &[&host, &origin, "X-Token: 0"], 403),
            ("POST", &[&host, &origin], 403),
            ("GET", &[&host, &origin, &token], 405),
        ] {
            assert_eq!(watch.send(method, path, headers, &body).0, status, "{path} {headers:?}");
        }
    }
    for path in ["/", "/state", "/report", "/lab.js"] {
        assert_eq!(watch.send("GET", path, &[&host], "").0, 403, "{path}");
    }
    assert!(!watch.folder.join("my-stage/experiments").exists());
    watch.end();
}

fn a_servers_stdout_does_not_corrupt_the_labs_response() {
    let watch = Watch::start("prints");
    watch.wait_for("invalid");
    assert_eq!(run(&watch)["verdict"]["kind"], "invalid");
    watch.end();
}
