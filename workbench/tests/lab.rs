//! Tests the lab without its page: experiments, their scenarios, and the lab's replies.

use broadcast_3b::Server;
use common::{Handler, Node};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::challenge::Challenge;
use workbench::lab::{Experiment, LabRun, Question};
use workbench::report::replay::trace;
use workbench::{Simulated, Stage};
use workbench_make::Workspace;
use world::plan::scenario::ScenarioFile;

/// Three nodes, a broadcast at n0, and these steps, as the page sends them.
fn experiment(steps: &[Json]) -> Experiment {
    let blank = Experiment::blank(&"-w broadcast --node-count 3 --strict".parse().unwrap());
    let steps = [&[broadcast(0.0, "n0")], steps].concat();
    Experiment { steps: serde_json::from_value(steps.into()).unwrap(), ..blank }
}

fn broadcast(at: f64, node: &str) -> Json {
    json!({"at": at, "do": "ask", "node": node, "op": "broadcast"})
}

fn link(at: f64, verb: &str, one: &str, other: &str) -> Json {
    json!({"at": at, "do": verb, "links": [[one, other], [other, one]]})
}

fn ask(question: Json) -> Result<Json, String> {
    let question: Question = serde_json::from_value(question).unwrap();
    let answer = question.answer(&Program::of::<Server>()).map_err(|error| error.to_string())?;
    Ok(serde_json::from_str(&answer).unwrap())
}

fn in_a_test(scenario: &str) -> Simulated {
    Stage::named("broadcast-3b").scenario::<Server>(scenario)
}

/// The run of a new experiment of this challenge.
fn new_run<H: Handler>(challenge: &str, steps: Json) -> Json {
    let blank = Experiment::blank(&Stage::named(challenge).flags.parse().unwrap());
    let experiment = Experiment { steps: serde_json::from_value(steps).unwrap(), ..blank };
    json!(LabRun::of(&Program::of::<H>(), &experiment).unwrap())
}

/// Our server for 3b, except that it panics when a client broadcasts 1.
struct PanicsAtOne(Server);

impl Handler for PanicsAtOne {
    type Request = Json;
    type Response = <Server as Handler>::Response;

    fn init(node: Node) -> Self {
        PanicsAtOne(Server::init(node))
    }

    async fn handle(&self, request: Json) -> common::Result<Self::Response> {
        assert!(request["message"] != 1);
        self.0.handle(serde_json::from_value(request).unwrap()).await
    }
}

#[test]
fn a_request_that_panics_breaks_the_guarantee_of_a_new_experiment() {
    let steps = json!([broadcast(0.0, "n0"), broadcast(0.1, "n1")]);
    assert_eq!(new_run::<Server>("broadcast-3b", steps.clone())["verdict"]["kind"], "valid");
    assert_eq!(new_run::<PanicsAtOne>("broadcast-3b", steps)["verdict"]["kind"], "invalid");
}

/// Rejects every request.
struct NeverServes;

impl Handler for NeverServes {
    type Request = Json;
    type Response = Json;

    fn init(_: Node) -> Self {
        NeverServes
    }

    async fn handle(&self, request: Json) -> common::Result<Json> {
        assert!(request["type"] == "topology");
        Ok(json!({"type": "topology_ok"}))
    }
}

#[test]
fn a_new_experiment_does_not_pass_without_a_request_that_succeeds() {
    let restart = ["kill", "start"].map(|verb| json!({"at": 0.002, "do": verb, "nodes": ["n0"]}));
    for challenge in ["echo", "unique-ids", "broadcast-3c", "kafka-wal", "txn-6a", "paxos"] {
        for steps in [json!([]), json!(restart)] {
            let run = new_run::<NeverServes>(challenge, steps);
            assert_ne!(run["verdict"]["kind"], "valid", "{}", run["scenario"]);
        }
    }
}

#[test]
fn a_late_step_overrides_the_time_limit_only_while_it_is_ticked() {
    for (is_off, end) in [(false, 8.0), (true, 5.0)] {
        let late = json!({"at": 7, "do": "pause", "nodes": ["n0"], "off": is_off});
        let mut experiment = experiment(&[late]);
        experiment.settings.push(("time-limit".into(), "5".into()));
        assert_eq!(ask(json!({"run": experiment})).unwrap()["end"], end);
    }
}

#[test]
fn each_step_is_a_line_of_the_scenario_and_cut_links_accumulate() {
    let experiment = experiment(&[
        link(0.3, "heal", "n0", "n1"),
        link(0.1, "cut", "n0", "n1"),
        link(0.2, "cut", "n1", "n2"),
        json!({"at": 0.4, "do": "pause", "nodes": ["n0"], "off": true}),
        json!({"at": 0.5, "do": "kill", "nodes": ["n2"]}),
        link(0.6, "heal", "n1", "n2"),
        json!({"at": 0, "do": "message", "from": "n0", "to": "n2", "nth": 1, "latency": 700}),
    ]);
    let expected = r#"workload = "broadcast"
node-count = 3
latency = 100
excuse-outages = true
must-serve = "cluster"

steps = [
  { at = 0, node = "n0", op = "broadcast" },
  { at = 0.1, partition = ["n0 <-> n1"] },
  { at = 0.2, partition = "n1 | n0 n2" },
  { at = 0.3, partition = ["n1 <-> n2"] },
  { at = 0.5, kill = "n2" },
  { at = 0.6, heal = true },
]

messages = [
  { from = "n0", to = "n2", nth = 1, latency = 700 },
]
"#;
    let run = LabRun::of(&Program::of::<Server>(), &experiment).unwrap();
    assert_eq!(run.scenario, expected);
    // Only the lab probes the nodes' state.
    let [in_lab, in_test] =
        [run.trace.get(), &trace(&in_a_test(expected).whole_window())].map(|trace| {
            let mut trace: Json = serde_json::from_str(trace).unwrap();
            trace["states"].take();
            trace
        });
    assert_eq!(in_lab, in_test);
}

#[test]
fn any_scenario_gives_the_same_run_in_the_lab() {
    let flags = "-w broadcast --nodes a,b,d,e,f --concurrency 7 --time-limit 3 --latency 30 --loss 0.1 \
                 --latency-dist exponential --nemesis partition,kill,pause --nemesis-interval 0.4";
    let options: workbench::options::Options = flags.parse().unwrap();
    for seed in 1..=8 {
        let text = options.render_scenario(&options.whole_plan(seed).unwrap(), seed)
            + r#"messages = [{ from = "a", to = "b", nth = 2, latency = 900, duplicated = true }]"#;
        let opened = Experiment::read(ScenarioFile::new("file", text.as_str())).unwrap();
        let run = ask(json!({"run": opened})).unwrap();
        let again = run["scenario"].as_str().unwrap();
        assert!(in_a_test(again).journal == in_a_test(&text).journal, "{text}\n\n{again}");
    }
}

#[test]
fn every_kind_of_fault_and_idle_clients_survive_the_lab() {
    if runner::system::skip_without_interception() {
        return;
    }
    let text = r#"workload = "broadcast"
node-count = 3
concurrency = "100n"

steps = [
  { at = 0, clock = "n2", offset = 1.5 },
  { at = 0, worker = 250, op = "broadcast" },
  { at = 0.5, clock = "n1", offset = -0.25, drift = 0.01 },
  { at = 0.5, hold = "n1 -> n0", sent-before = 0.75, until = 2 },
  { at = 0.5, reconfigure = "n0 n1", node = "n1", grace-period = 0.25 },
  { at = 0.5, kill = "n2" },
]

messages = [
  { from = "n0", to = "n1", nth = 1, duplicated = true, duplicate-latency = 900 },
]
"#;
    let opened = Experiment::read(ScenarioFile::new("file", text)).unwrap();
    assert_eq!(opened.scenario().unwrap(), text);
}

#[test]
fn every_challenge_opens_in_the_lab() {
    let root = env!("CARGO_WORKSPACE_DIR");
    // Only its own stage knows a custom workload. The contract suite opens one in the lab.
    let is_built_in = |challenge: &Challenge| {
        !["lock", "causal-broadcast", "failure-detector", "shards"].contains(&challenge.workload())
    };
    for challenge in Workspace::read(root.as_ref())
        .unwrap()
        .challenges()
        .unwrap()
        .into_iter()
        .filter(is_built_in)
    {
        let scenario = Experiment::blank(&challenge.flags.parse().unwrap()).scenario();
        assert!(scenario.is_ok(), "{}: {scenario:?}", challenge.name);
    }
}

#[test]
fn a_new_step_does_not_change_earlier_events() {
    let journal = |steps| in_a_test(&experiment(steps).scenario().unwrap()).journal.clone();
    let cut = [link(0.15, "cut", "n1", "n2")];
    let (before, after) = (journal(&[]), journal(&cut));
    let (_, first) = before.lines().zip(after.lines()).find(|(one, other)| one != other).unwrap();
    assert!(first.contains(r#""dropped":200000000"#), "{first}");
}

#[test]
fn messages_are_numbered_as_a_scenario_names_them() {
    let fault = |nth, key: &str, value: Json| json!({"at": 0, "do": "message", "from": "n0", "to": "n1", "nth": nth, key: value});
    // The first message is overtaken, and the second is duplicated, so it has two journal lines.
    let run = ask(json!({"run": experiment(&[
        broadcast(0.01, "n0"),
        broadcast(0.02, "n0"),
        fault(1, "latency", json!(900)),
        fault(2, "duplicated", json!(true)),
        fault(3, "lost", json!(true)),
    ])}));
    let run = run.unwrap();
    let lost = run["trace"]["fate"].as_str().unwrap().find('l').unwrap();
    assert_eq!(run["nth"][lost], 3);
    assert_eq!(run["nth"][0], 0, "a client's request cannot be named");
}

#[test]
fn each_fault_is_tried_by_itself() {
    let tries = [link(0.05, "cut", "n1", "n2"), link(0.25, "cut", "n1", "n2")];
    let verdicts =
        ask(json!({"try": [experiment(&[link(0.05, "cut", "n0", "n2")]), tries]})).unwrap();
    assert_eq!([&verdicts[0]["kind"], &verdicts[1]["kind"]], ["invalid", "valid"]);
}

#[test]
fn a_shrunk_experiment_still_fails_and_keeps_its_requirements() {
    let steps =
        [link(0.05, "cut", "n0", "n2"), link(0.05, "cut", "n0", "n1"), broadcast(0.5, "n1")];
    let smallest = ask(json!({"shrink": experiment(&steps)})).unwrap();
    assert_eq!(smallest["nodes"], 2);
    assert_eq!(smallest["experiment"]["steps"].as_array().unwrap().len(), 2);
    let run = ask(json!({"run": smallest["experiment"]})).unwrap();
    assert_eq!(run["verdict"]["kind"], "invalid");
    assert!(run["scenario"].as_str().unwrap().contains("excuse-outages = true"));
}

#[test]
fn invalid_or_oversized_experiments_are_rejected() {
    let with = |name: &str, value: &str| json!({"run": {"settings": [["workload", "broadcast"], [name, value]], "steps": []}});
    let of = |steps: &[Json]| json!({"run": experiment(steps)});
    for (question, words) in [
        (with("node-count", "26"), "has 26 nodes, and the lab takes at most 25"),
        (with("final-read", "601"), "has 601 seconds"),
        (with("store", "elsewhere"), "a scenario has no key `store`"),
        (with("seed = 1\nloss", "1"), "a scenario has no key"),
        (of(&[broadcast(600.0, "n0")]), "has 601 seconds"),
        (of(&[broadcast(1e300, "n0")]), "a time must be a number of seconds"),
        (of(&[broadcast(-0.5, "n0")]), "a time must be a non-negative number"),
        (of(&vec![broadcast(1.0, "n0"); 1000]), "has 1001 steps"),
        (of(&[broadcast(1.0, "n3")]), "n3, which is not in the cluster"),
        (
            json!({"try": [experiment(&[]), vec![broadcast(1.0, "n0"); 201]]}),
            "has 201 faults to try",
        ),
    ] {
        let refusal = ask(question).unwrap_err();
        assert!(refusal.contains(words), "{words}: {refusal}");
    }
}
