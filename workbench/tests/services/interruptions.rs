//! Which kills and disks the summary of a smallest run mentions.

use std::sync::Mutex;
use std::time::Duration;

use common::{Handler, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::sleep;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::judge_run;

use super::ids::ask;
use crate::support::scenario_options;
use crate::support::story_of;

/// Applies a transaction to `lin-kv` key by key, slowly, so a kill leaves half of it.
struct KeyByKey<const SAVES: bool>(Node);

impl<const SAVES: bool> Handler for KeyByKey<SAVES> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        KeyByKey(node)
    }

    async fn handle(&self, mut request: Value) -> Result<Value> {
        for operation in request["txn"].as_array_mut().unwrap() {
            let key = operation[1].clone();
            if SAVES {
                self.0.disk().save(&key)?;
            }
            if operation[0] == "r" {
                let reply = ask(&self.0, "lin-kv", json!({"type": "read", "key": key})).await;
                operation[2] = reply.map_or(json!([]), |reply| reply["value"].clone());
            } else {
                let write = json!({"type": "write", "key": key, "value": [operation[2]]});
                ask(&self.0, "lin-kv", write).await?;
                sleep(Duration::from_millis(200)).await;
            }
        }
        Ok(json!({"type": "txn_ok", "txn": request["txn"]}))
    }
}

/// A run with two early kills, and one that interrupts a transaction.
const INTERRUPTED_TRANSACTION: &str = "workload = 'txn-list-append'\nnode-count = 3\nsteps = [
    { at = 0.1, kill = 'n0' }, { at = 0.2, start = 'n0' },
    { at = 0.3, kill = 'n1' }, { at = 0.4, start = 'n1' },
    { at = 2, node = 'n1', op = 'txn', value = [['append', 7, 1], ['append', 8, 1]] },
    { at = 2.1, kill = 'n1' },
    { at = 3, node = 'n2', op = 'txn', value = [['r', 7], ['r', 8]] }]";

fn summary_and_story(program: Program, scenario: &str) -> (String, String) {
    let options = scenario_options(scenario);
    let unshrunk = shrink(Effort::Full, &program, &options, 1, |_| false).unwrap();
    let run = judge_run(program, &options, 1).unwrap();
    let smallest = unshrunk.summarize(&run.finished());
    (smallest.why.unwrap().lines.join("\n"), story_of(&run))
}

#[test]
fn the_kill_during_an_operation_replaces_earlier_kills_and_their_disks() {
    let (summary, _) = summary_and_story(Program::of::<KeyByKey<true>>(), INTERRUPTED_TRANSACTION);
    let end = "n1 was killed at 2.100 s\nbefore its kill at 2.100 s, n1 last saved 7 at 2.000 s";
    assert!(summary.ends_with(end), "{summary}");
    assert!(!summary.contains("0.300 s") && !summary.contains("n0"), "{summary}");
}

#[test]
fn an_unused_disk_is_not_mentioned_if_nodes_use_a_key_value_service() {
    let (summary, story) =
        summary_and_story(Program::of::<KeyByKey<false>>(), INTERRUPTED_TRANSACTION);
    assert!(!summary.contains("disk") && !story.contains("disk"), "{summary}\n{story}");
}

/// Saves each request, and needs an answer from n1 before it replies to a client.
struct AsksN1(Node);

impl Handler for AsksN1 {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        AsksN1(node)
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        self.0.disk().save(&request["type"])?;
        if request["type"] == "ping" {
            return Ok(json!({"type": "ping_ok"}));
        }
        ask(&self.0, "n1", json!({"type": "ping"})).await?;
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

#[test]
fn an_explanation_that_names_a_killed_peer_omits_the_disks_of_other_nodes() {
    let scenario = "workload = 'echo'\nnode-count = 2\navailability = 'total'\nsteps = [
        { at = 0, node = 'n0', op = 'echo', value = 'hi' },
        { at = 0.3, kill = 'n0' }, { at = 0.4, start = 'n0' },
        { at = 1, kill = 'n1' },
        { at = 2, node = 'n0', op = 'echo', value = 'hi' },
        { at = 9, start = 'n1' }]";
    let (summary, _) = summary_and_story(Program::of::<AsksN1>(), scenario);
    assert!(summary.contains("n1 was killed at 1.000 s"), "{summary}");
    assert!(!summary.contains("0.300 s"), "{summary}");
}

#[test]
fn an_explanation_that_names_a_paused_peer_omits_the_disks_of_earlier_kills() {
    let scenario = "workload = 'echo'\nnode-count = 2\navailability = 'total'\nsteps = [
        { at = 0, node = 'n0', op = 'echo', value = 'hi' },
        { at = 0.3, kill = 'n0' }, { at = 0.4, start = 'n0' },
        { at = 1, pause = 'n1' },
        { at = 2, node = 'n0', op = 'echo', value = 'hi' },
        { at = 9, resume = 'n1' }]";
    let (summary, _) = summary_and_story(Program::of::<AsksN1>(), scenario);
    assert!(summary.contains("n1 was paused from 1.000 s"), "{summary}");
    assert!(!summary.contains("0.300 s"), "{summary}");
}

#[test]
fn an_explanation_without_outages_notes_only_the_disk_of_the_node_involved() {
    let scenario = "workload = 'echo'\nnode-count = 2\navailability = 'total'\nsteps = [
        { at = 0, node = 'n0', op = 'echo', value = 'hi' },
        { at = 0.3, kill = 'all' }, { at = 0.4, start = 'all' },
        { at = 1, partition = 'n0 | n1' },
        { at = 2, node = 'n0', op = 'echo', value = 'hi' }]";
    let (summary, _) = summary_and_story(Program::of::<AsksN1>(), scenario);
    assert!(summary.contains("n0 last saved") && !summary.contains("n1 last saved"), "{summary}");
}

/// A register that is only in the memory of n1. The other nodes forward their requests.
struct RegisterOnN1 {
    node: Node,
    value: Mutex<Value>,
}

impl Handler for RegisterOnN1 {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        RegisterOnN1 { node, value: Mutex::new(json!(0)) }
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let value = if self.node.id() == "n1" {
            self.node.disk().save(&"not the value")?;
            let mut value = self.value.lock().unwrap();
            if request["type"] == "write" {
                *value = request["value"].clone();
            }
            value.clone()
        } else {
            let forwarded = json!({"type": request["type"], "value": request["value"]});
            ask(&self.node, "n1", forwarded).await?["value"].take()
        };
        match request["type"] == "write" {
            true => Ok(json!({"type": "write_ok"})),
            false => Ok(json!({"type": "read_ok", "value": value})),
        }
    }
}

/// The summary of a run in which n1 loses a write that n0 acknowledged. The arguments are additional steps.
fn summary_of_lost_write(before_write: &str, after_write: &str) -> String {
    let scenario = format!(
        "workload = 'lin-kv'\nnode-count = 4\nsteps = [
        {before_write}
        {{ at = 0.5, node = 'n0', op = 'write', value = [0, 0] }},
        {{ at = 1, node = 'n0', op = 'write', value = [0, 3] }},
        {after_write}
        {{ at = 2, kill = 'n1' }}, {{ at = 2.1, start = 'n1' }},
        {{ at = 3, node = 'n2', op = 'read', value = [0] }}]"
    );
    summary_and_story(Program::of::<RegisterOnN1>(), &scenario).0
}

const NOTE_ABOUT_N1: &str = "before its kill at 2.000 s, n1 last saved";

#[test]
fn the_disk_of_a_killed_node_is_noted_even_if_no_client_talked_to_it() {
    let n0_stays_down = "{ at = 1.5, kill = 'n0' },";
    let n0_restarts = "{ at = 1.5, kill = 'n0' }, { at = 1.6, start = 'n0' },";
    for faults in [n0_stays_down, n0_restarts] {
        let summary = summary_of_lost_write("", faults);
        assert!(summary.contains(NOTE_ABOUT_N1), "{summary}");
    }
}

#[test]
fn the_disk_of_a_killed_node_is_noted_even_if_its_kill_is_only_counted() {
    let summary = summary_of_lost_write(
        "",
        "{ at = 1.1, kill = 'n0' }, { at = 1.2, start = 'n0' },
        { at = 1.3, kill = 'n0' }, { at = 1.4, start = 'n0' },
        { at = 1.5, kill = 'n0' }, { at = 1.6, start = 'n0' },",
    );
    assert!(summary.contains("not shown: 1 kill at 2.000 s, of n1"), "{summary}");
    assert!(summary.contains(NOTE_ABOUT_N1), "{summary}");
}

#[test]
fn the_disk_of_a_node_is_not_noted_if_the_explanation_omits_its_kill() {
    let summary =
        summary_of_lost_write("{ at = 0.1, kill = 'n3' }, { at = 0.2, start = 'n3' },", "");
    assert!(summary.contains(NOTE_ABOUT_N1) && !summary.contains("n3"), "{summary}");
}

#[test]
fn the_disk_of_a_described_kill_is_noted_before_those_of_counted_kills() {
    let scenario = "workload = 'lin-kv'\nnode-count = 5\nsteps = [
        { at = 0.5, node = 'n4', op = 'write', value = [0, 0] },
        { at = 1, node = 'n4', op = 'write', value = [0, 3] },
        { at = 2, kill = 'all' }, { at = 2.1, start = 'all' },
        { at = 2.5, node = 'n0', op = 'write', value = [0, 0] },
        { at = 2.6, node = 'n2', op = 'write', value = [0, 0] },
        { at = 2.7, node = 'n4', op = 'write', value = [0, 3] },
        { at = 2.8, kill = 'all' }, { at = 2.9, start = 'all' },
        { at = 3, node = 'n4', op = 'read', value = [0] }]";
    let (summary, _) = summary_and_story(Program::of::<RegisterOnN1>(), scenario);
    let first_note = summary.lines().find(|line| line.contains("disk") || line.contains("saved"));
    assert_eq!(first_note, Some("n4 never used its disk"), "{summary}");
}

#[test]
fn a_pause_during_an_operation_does_not_hide_the_kill_that_lost_the_write() {
    let scenario = "workload = 'lin-kv'\nnode-count = 3\nlatency = 10\nsteps = [
        { at = 0.5, node = 'n0', op = 'write', value = [0, 0] },
        { at = 1, node = 'n0', op = 'write', value = [0, 3] },
        { at = 2, kill = 'all' }, { at = 3, start = 'all' },
        { at = 4, kill = 'n0' },
        { at = 5, node = 'n2', op = 'read', value = [0] },
        { at = 5.005, pause = 'n2' }, { at = 5.1, resume = 'n2' }]";
    let (summary, _) = summary_and_story(Program::of::<RegisterOnN1>(), scenario);
    assert!(summary.contains("was killed at 2.000 s") && summary.contains("disk"), "{summary}");
}

#[test]
fn a_lost_value_has_a_note_about_the_disk_of_the_node_that_acknowledged_it() {
    let scenario = "workload = 'broadcast'\nnode-count = 1\nsteps = [
        { at = 1, node = 'n0', op = 'broadcast', value = 0 },
        { at = 2, kill = 'n0' }, { at = 3, start = 'n0' }]";
    let (summary, _) = summary_and_story(Program::of::<broadcast_3b::Server>(), scenario);
    assert!(summary.ends_with("n0 never used its disk"), "{summary}");
}
