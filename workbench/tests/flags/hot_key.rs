//! `--max-key-share`: a limit on the share of the written bytes that one key of the services takes.

use std::time::Duration;

use common::{Handler, Node, Result};
use serde_json::{Value as Json, json};
use workbench::simulation::JudgedRun;
use world::checker::Verdict;

use super::{explanation, findings, rejection};
use crate::support::run_scenario;

/// Echoes a request, after writing 6 bytes to the key "large", and 1 byte twice to the key "small". It also tries to
/// replace "small" by a long value, which fails.
struct Writes {
    node: Node,
}

impl Handler for Writes {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Writes { node }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        for (service, call) in [
            ("seq-kv", json!({"type": "write", "key": "large", "value": "abcd"})),
            ("lin-kv", json!({"type": "write", "key": "small", "value": 1})),
            ("lin-kv", json!({"type": "cas", "key": "small", "from": 1, "to": 2})),
            ("lin-kv", json!({"type": "cas", "key": "small", "from": 1, "to": "a long value"})),
        ] {
            _ = self.node.rpc::<Json>(service, &call, Duration::from_secs(1)).await;
        }
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

fn run(operations: usize, max_percent: u64) -> JudgedRun {
    let step = |at| format!("{{ at = {at}, node = 'n0', op = 'echo', value = 'hello' }}");
    let steps = (0..operations).map(step).collect::<Vec<_>>().join(", ");
    run_scenario::<Writes>(&format!(
        "workload = 'echo'\nnode-count = 1\nmax-key-share = {max_percent}\nsteps = [{steps}]"
    ))
}

#[test]
fn the_share_counts_the_bytes_of_successful_writes_to_all_services() {
    assert_eq!(run(40, 75).results.verdict, Verdict::Valid);
    let run = run(40, 74);
    assert_eq!((run.results.verdict, findings(&run)), (Verdict::Invalid, vec!["missed-targets"]));
    assert_eq!(run.results.targets[0].in_words(), "hot-key-share 75%, at most 74%");
}

#[test]
fn a_run_with_few_operations_is_not_checked() {
    let results = run(39, 1).results;
    assert_eq!((results.verdict, results.targets), (Verdict::Valid, vec![]));
}

#[test]
fn the_explanation_names_the_hot_key() {
    insta::assert_snapshot!(explanation(&run(40, 50)));
}

#[test]
fn the_flag_is_rejected_without_services() {
    let why = rejection("-w echo --max-key-share 50 --no-services");
    assert!(why.starts_with("--max-key-share limits the keys of services"), "{why}");
}
