//! A test shows what its nodes have printed, even while the harness captures output.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;
use std::sync::mpsc::channel;
use std::time::Duration;
use std::{env, fmt, fs, thread};

use common::{Handler, Node, Result};
use runner::system::skip_without_interception;
use serde_json::{Value, json};
use workbench::Stage;
use workbench::shrink::story;

struct HangsWhenPrinted;

impl fmt::Display for HangsWhenPrinted {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        loop {
            thread::park();
        }
    }
}

/// Prints each echo, and gets the reply to "wrong" wrong.
struct Printing;

impl Handler for Printing {
    type Request = Value;
    type Response = Value;

    fn init(_: Node) -> Self {
        Printing
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let echo = request["echo"].as_str().unwrap_or_default();
        match echo {
            "hang" => eprintln!("{HangsWhenPrinted}"),
            "dashes" => eprintln!("--- got {echo} ---"),
            "map" => eprintln!("Waiting {{ delays: {:?} }}", BTreeMap::from([("n1", 1)])),
            "lines" => eprintln!("plan = {:#?}", Vec::from_iter(0..30)),
            _ => eprintln!("got {echo}"),
        }
        Ok(json!({"type": "echo_ok", "echo": echo.replace("wrong", "")}))
    }
}

#[test]
fn a_run_shows_the_lines_nearest_its_violation_and_names_a_file_with_all() {
    if skip_without_interception() {
        return;
    }
    let mut scenario = "workload = 'echo'\nnode-count = 2\nsteps = [\n".to_owned();
    for second in 1..=90 {
        let value = if second == 40 { "wrong" } else { "right" };
        scenario += &format!("{{ at = {second}, node = 'n1', op = 'echo', value = '{value}' }},\n");
    }
    let run =
        Stage::with_flags("mine", "-w echo").scenario::<Printing>(&(scenario + "]")).to_string();

    assert!(
        run.contains("    39.000 s  n1 logs: got right\n    40.000 s  n1 logs: got wrong\n"),
        "{run}"
    );
    assert!(!run.contains("90.000 s"), "{run}");
    let file = run.lines().find_map(|line| line.strip_prefix("Logs: 20 of the 90 lines in "));
    let file = file.expect(&run);
    assert!(file.starts_with("target/logs/workbench/"), "it is the same on every machine: {file}");
    let file = Path::new(env!("CARGO_WORKSPACE_DIR")).join(file);
    assert_eq!(fs::read_to_string(file).unwrap().lines().count(), 90);
}

/// The node keeps the lock on stderr, so this test repeats itself in another process.
#[test]
fn a_node_that_hangs_in_a_print_fails_a_test_without_capture() {
    const IS_CHILD: &str = "HANGS_IN_A_PRINT";
    if env::var_os(IS_CHILD).is_some() {
        let scenario =
            "workload = 'echo'\nsteps = [{ at = 0, node = 'n1', op = 'echo', value = 'hang' }]";
        Stage::with_flags("mine", "-w echo").scenario::<Printing>(scenario);
        return;
    }
    if skip_without_interception() {
        return;
    }

    let (mut reader, writer) = std::io::pipe().unwrap();
    let mut child = Command::new(env::current_exe().unwrap())
        .args(["--exact", "prints::a_node_that_hangs_in_a_print_fails_a_test_without_capture"])
        .envs([(IS_CHILD, "1"), ("RUST_TEST_NOCAPTURE", "1")])
        .stdout(std::process::Stdio::null())
        .stderr(writer)
        .spawn()
        .unwrap();
    let (sender, printed) = channel();
    thread::spawn(move || sender.send(std::io::read_to_string(&mut reader).unwrap()));
    let printed = printed.recv_timeout(Duration::from_secs(120));
    child.kill().unwrap();
    child.wait().unwrap();
    let printed = printed.expect("the test's end");
    assert!(printed.contains("n1 is blocking the thread"), "{printed}");
}

#[test]
fn every_print_appears_once_and_from_its_start_while_there_is_room() {
    if skip_without_interception() {
        return;
    }
    let step = |value| format!("{{ at = 0, node = 'n0', op = 'echo', value = '{value}' }}");
    let steps = ["dashes", "map", "lines", "wrong"].map(step).join(", ");
    let scenario = format!("workload = 'echo'\nnode-count = 1\nsteps = [{steps}]");
    let run = Stage::with_flags("mine", "-w echo").scenario::<Printing>(&scenario);

    for text in [run.to_string(), story(&run.whole_window(), &run.recording.history)] {
        for start in ["--- got dashes ---", "Waiting { delays", "plan = [ 0, 1, 2,", "got wrong"] {
            assert_eq!(text.matches(&format!("n0 logs: {start}")).count(), 1, "{start}: {text}");
        }
        assert_eq!(text.matches(" logs: ").count(), 4, "{text}");
    }
}
