//! Claims made by real processes, and by simulated nodes that run in separate processes.

use std::fs;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};

use common::{Handler, Node, Result};
use serde_json::{Value, json};

use crate::harness::{Launcher, workbench};
use crate::simulated::scenario_of;

crate::tests![
    a_conflict_between_processes_is_still_found_in_the_stored_run,
    a_malformed_claim_is_reported,
    a_simulated_node_in_its_own_process_makes_claims,
];

/// Using a static makes each simulated node run in its own process.
static ECHOES: AtomicU64 = AtomicU64::new(0);

/// Claims that its nth echo is the cluster's nth echo, so different payloads conflict.
struct Claims(Node);

impl Handler for Claims {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Claims {
        node.log(r#"claim: {"key":"without a value"}"#);
        Claims(node)
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        self.0.claim(format!("echo {}", ECHOES.fetch_add(1, Ordering::Relaxed)), &request["echo"]);
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

pub fn run() -> ExitCode {
    common::run::<Claims>()
}

pub fn simulate() -> ExitCode {
    workbench::simulate::<Claims>()
}

const ONE_ECHO: &str = "workload = 'echo'\nnode-count = 1\ntime-limit = 0.1
    steps = [{ at = 0, node = 'n0', op = 'echo', value = 'a' }]";

const TWO_NODES: &str = "workload = 'echo'\nnode-count = 2\ntime-limit = 0.5
    steps = [{ at = 0, node = 'n0', op = 'echo', value = 'a' }, { at = 0.1, node = 'n1', op = 'echo', value = 'b' }]";

const RESTART: &str = "workload = 'echo'\nnode-count = 1\ntime-limit = 0.5
    steps = [{ at = 0, node = 'n0', op = 'echo', value = 'a' }, { at = 0.1, kill = 'n0' }, { at = 0.2, start = 'n0' },
    { at = 0.3, node = 'n0', op = 'echo', value = 'b' }]";

fn a_conflict_between_processes_is_still_found_in_the_stored_run() {
    let why = ["Two claims of \"echo 0\" differ", "n0 claimed \"a\"", "n1 claimed \"b\""];
    let finished = Launcher::of_scenario("claims", TWO_NODES).run().ends(1, &why);
    let results = finished.json("results.json");
    assert_eq!(results["claims"]["valid?"], false);
    assert_eq!(results["net"]["servers"]["msg-count"], 0);

    let latest = finished.store.join("latest");
    let check = || workbench(&["check".as_ref(), latest.as_ref()]);
    let again = check();
    let printed = String::from_utf8_lossy(&again.stdout);
    assert!(
        again.status.code() == Some(1) && why.iter().all(|words| printed.contains(words)),
        "{printed}"
    );

    fs::remove_file(latest.join("conflict.json")).expect("a file");
    let damaged = String::from_utf8_lossy(&check().stderr).into_owned();
    assert!(damaged.contains("conflict.json"), "{damaged}");
}

fn a_malformed_claim_is_reported() {
    for is_simulated in [false, true] {
        scenario_of("claims", ONE_ECHO, is_simulated).run().ends(1, &["a claim in its log needs"]);
    }
}

fn a_simulated_node_in_its_own_process_makes_claims() {
    let why = ["at 0.000 s, n0 claimed \"a\"", "at 0.300 s, n0 claimed \"b\""];
    let finished = scenario_of("claims", RESTART, true).run().ends(1, &why);
    assert!(finished.stderr.contains("A kill has to clear the static"), "{}", finished.stderr);
}
