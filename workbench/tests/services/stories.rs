//! Tests which calls to a service appear in the story of a small failure.

use std::time::Duration;

use common::{Handler, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::sleep;
use workbench::simulation::{JudgedRun, judge_run};

use super::ids::ask;
use crate::support::scenario_options;
use crate::support::story_of;

/// Reads every list as empty. Before it replies, it locks its first key, overwrites a commit
/// record, and makes `CALLS` rounds of irrelevant calls.
struct Chatty<const CALLS: u64>(Node);

impl<const CALLS: u64> Handler for Chatty<CALLS> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Chatty(node)
    }

    async fn handle(&self, mut request: Value) -> Result<Value> {
        let call = async |body| {
            sleep(Duration::from_millis(2)).await;
            ask(&self.0, "lin-kv", body).await.ok()
        };
        let key = request["txn"][0][1].clone();
        call(json!({"type": "write", "key": key, "value": {"lock": 500}})).await;
        call(json!({"type": "write", "key": "txn-500", "value": "aborted"})).await;
        call(json!({"type": "write", "key": "txn-500", "value": "committed"})).await;
        for round in 0..CALLS {
            call(json!({"type": "read", "key": key})).await;
            call(json!({"type": "read", "key": "txn-500"})).await;
            call(json!({"type": "cas", "key": key, "from": round, "to": "never"})).await;
            call(json!({"type": "write", "key": 1000 + round, "value": "unrelated"})).await;
        }
        if request["txn"][0][0] == "r" {
            request["txn"][0][2] = json!([]);
        }
        Ok(json!({"type": "txn_ok", "txn": request["txn"]}))
    }
}

/// A run in which a read misses an earlier append.
fn stale_read<const CALLS: u64>() -> JudgedRun {
    let scenario = "workload = 'txn-list-append'\nnode-count = 1\nsteps = [
        { at = 0, node = 'n0', op = 'txn', value = [['append', 7, 1]] },
        { at = 1, node = 'n0', op = 'txn', value = [['r', 7]] }]";
    let options = scenario_options(scenario);
    judge_run(Program::of::<Chatty<CALLS>>(), &options, 1).unwrap()
}

#[test]
fn successful_writes_are_shown_before_reads_failed_writes_and_other_keys() {
    let story = story_of(&stale_read::<40>());
    for write in ["key:7 value:{lock:500}", "key:txn-500 value:aborted", "txn-500 value:committed"]
    {
        assert!(story.contains(write), "{story}");
    }
    assert!(!story.contains("read key:") && !story.contains("key:1001"), "{story}");
    assert!(
        story.contains("not shown: 318 more calls to services (reads, failed writes,"),
        "{story}"
    );
}

#[test]
fn polls_are_folded_for_each_key_and_a_repeat_keeps_its_key() {
    let story = story_of(&stale_read::<5>());
    for key in ["7", "txn-500"] {
        assert_eq!(story.matches(&format!("read key:{key}")).count(), 2, "{story}");
        assert!(story.contains(&format!("read key:{key}, as at ")), "{story}");
    }
}
