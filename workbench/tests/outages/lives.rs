//! What a kill, a restart and a pause do to a simulated node.

use std::time::Duration;

use common::{Handler, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use workbench::Verdict;
use workbench::simulation::{JudgedRun, judge_run};

use super::{run, server};
use crate::support::scenario_options;

const SECOND: Duration = Duration::from_secs(1);

/// n0 sends n1 its age every second, from both a `Node::spawn` task and a `tokio::spawn` task.
/// Another tokio task retries an RPC. Each request takes a second.
struct Ticks;

impl Handler for Ticks {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Ticks {
        let tick = async |node: Node, kind: &'static str| {
            let started = Instant::now();
            while node.id() == "n0" {
                sleep(SECOND).await;
                node.send("n1", &json!({"type": kind, "age": started.elapsed().as_millis()}));
            }
        };
        node.spawn(tick(node.clone(), "own"));
        tokio::spawn(tick(node.clone(), "stray"));
        tokio::spawn(async move {
            while node.id() == "n0" {
                let _ = node.rpc::<Value>("lin-kv", &json!({"type": "unanswered"}), SECOND).await;
            }
        });
        Ticks
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        let asked = Instant::now();
        sleep(SECOND).await;
        Ok(json!({"type": "generate_ok", "id": asked.elapsed().as_millis()}))
    }
}

fn ids(program: Program, steps: &str) -> JudgedRun {
    run(program, &format!("workload = 'unique-ids'\nnode-count = 2\nsteps = [{steps}]"))
}

/// For each message of type `kind`: its send time in milliseconds, and its `field` (or 0).
fn sent(run: &JudgedRun, kind: &str, field: &str) -> Vec<(i64, i64)> {
    let lines = run.journal.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let lines = lines.filter(|line| line["body"]["type"] == kind);
    let number = |value: &Value| value.as_i64().unwrap_or(0);
    lines.map(|line| (number(&line["sent"]) / 1_000_000, number(&line["body"][field]))).collect()
}

#[test]
fn a_kill_ends_handlers_and_tasks_in_the_middle_of_an_await() {
    let steps = "{ at = 1, node = 'n0', op = 'generate' }, { at = 1.5, kill = 'n0' }, { at = 4, start = 'all' }";
    let run = ids(Program::of::<Ticks>(), steps);
    assert_eq!(sent(&run, "generate_ok", "id"), []);
    for kind in ["own", "stray"] {
        assert_eq!(sent(&run, kind, "age"), [(1000, 1000), (5010, 1000)], "{kind}");
    }
}

#[test]
fn overdue_timers_fire_when_a_paused_node_resumes() {
    let steps = "{ at = 1, node = 'n0', op = 'generate' }, { at = 1.5, pause = 'n0' },
        { at = 30, node = 'n0', op = 'generate' }, { at = 30.5, resume = 'n0' }";
    let run = ids(Program::of::<Ticks>(), steps);
    assert_eq!(sent(&run, "own", "age")[..2], [(1000, 1000), (30_500, 30_500)]);
    assert_eq!(sent(&run, "stray", "age")[1].0, 30_500);
    assert_eq!(sent(&run, "unanswered", "msg_id")[..3], [(0, 1), (1000, 2), (30_500, 3)]);
    assert_eq!(sent(&run, "generate_ok", "id"), [(30_500, 29_500), (31_500, 1000)]);
    assert_eq!((run.results.stats.total.info, run.results.stats.total.ok), (1, 1));
}

/// From a `tokio::spawn` task, n0 saves the wall clock's time every second. If `IS_LATE`, the task starts only after a
/// minute.
struct Saves<const IS_LATE: bool>;

impl<const IS_LATE: bool> Handler for Saves<IS_LATE> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        node.clone().spawn(async move {
            sleep(if IS_LATE { 60 * SECOND } else { Duration::ZERO }).await;
            tokio::spawn(async move {
                while node.id() == "n0" {
                    sleep(SECOND).await;
                    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
                    node.disk().save(&now).unwrap();
                    node.send("n1", &json!({"type": "saved", "now": now}));
                }
            });
        });
        Saves
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        Ok(json!({"type": "generate_ok", "id": 0}))
    }
}

#[test]
fn a_pause_stops_a_task_from_tokio_spawn() {
    let steps = "{ at = 1.5, pause = 'n0' }, { at = 6.5, resume = 'n0' }, { at = 7, node = 'n1', op = 'generate' }";
    let saves = sent(&ids(Program::of::<Saves<false>>(), steps), "saved", "now");
    assert_eq!(saves.iter().map(|(at, _)| *at).collect::<Vec<_>>(), [1005, 6505, 7505]);
}

#[test]
fn a_task_from_tokio_spawn_sees_its_nodes_wrong_clock() {
    if runner::system::skip_without_interception() {
        return;
    }
    let steps =
        "{ at = 1.5, clock = 'n0', offset = 100 }, { at = 2.5, node = 'n1', op = 'generate' }";
    let saves = sent(&ids(Program::of::<Saves<false>>(), steps), "saved", "now");
    assert_eq!(saves[1].1 - saves[0].1, 101);
}

#[test]
fn a_task_that_escapes_a_pause_prevents_a_verdict() {
    let scenario = "workload = 'unique-ids'\nnode-count = 2\nsteps = [{ at = 61.5, pause = 'n0' }, { at = 65, resume = 'n0' }]";
    let options = scenario_options(scenario);
    let error = judge_run(Program::of::<Saves<true>>(), &options, 1).unwrap_err().to_string();
    assert!(error.starts_with("n0 wrote to its disk while it was paused"), "{error}");
}

#[test]
fn a_node_misses_messages_while_it_is_down_and_rejects_requests_while_it_starts() {
    let scenario = "workload = 'broadcast'\nnode-count = 1\nsteps = [
        { at = 1, kill = 'n0' }, { at = 1, node = 'n0', op = 'broadcast' },
        { at = 2, start = 'n0' }, { at = 2, node = 'n0', op = 'broadcast' }]";
    let run = run(server("values::RIGHT"), scenario);
    assert!(run.journal.contains(r#""missed":1000000000"#));
    assert_eq!(sent(&run, "error", "code"), [(2000, 11)]);
    assert_eq!(sent(&run, "init", "msg_id"), [(0, 1), (2010, 1)]);
    assert_eq!(sent(&run, "topology", "msg_id"), [(0, 1)]);
}

#[test]
fn a_node_is_not_blamed_for_an_init_that_the_nemesis_held_up() {
    for end in ["{ at = 30, resume = 'n0' }", "{ at = 2, kill = 'n0' }, { at = 30, start = 'n0' }"]
    {
        let steps = format!(
            "{{ at = 1, kill = 'n0' }}, {{ at = 1, start = 'n0' }}, {{ at = 1, pause = 'n0' }}, {end},
            {{ at = 50, node = 'n0', op = 'generate' }}"
        );
        assert_eq!(ids(server("ids::RIGHT"), &steps).results.verdict, Verdict::Valid);
    }
}

#[test]
fn a_reply_leaves_only_when_the_save_before_it_is_synced() {
    let replies = |kill: &str| {
        let steps =
            format!("{{ at = 1, node = 'n0', op = 'generate' }}, {{ at = {kill}, kill = 'n0' }}");
        sent(&ids(server("ids::RIGHT"), &steps), "generate_ok", "in_reply_to")
    };
    assert_eq!(replies("1.004"), []);
    assert_eq!(replies("1.006"), [(1005, 1)]);
}

#[test]
fn a_restarted_node_does_not_use_its_message_ids_again() {
    let run = run(server("values::RIGHT"), include_str!("../known_bad/outages/all-down.toml"));
    let ids = sent(&run, "gossip", "msg_id");
    assert_eq!((ids[0].1, ids[1].1), (1, 1_000_000_001));
}

/// Keeps a linked list whose `Drop` needs more stack than a node has. `ON_OWN_RUNTIME` puts it into a task from `tokio::spawn`.
struct LongList<const ON_OWN_RUNTIME: bool>;

struct Link(#[expect(dead_code, reason = "it is only dropped")] Option<Box<Link>>);

impl<const ON_OWN_RUNTIME: bool> Handler for LongList<ON_OWN_RUNTIME> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        let list = (0..600_000).fold(Link(None), |rest, _| Link(Some(Box::new(rest))));
        let owner = async move {
            let _list = list;
            std::future::pending::<()>().await;
        };
        if ON_OWN_RUNTIME {
            tokio::spawn(owner);
        } else {
            node.spawn(owner);
        }
        LongList
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs a second stack")]
fn a_kill_can_drop_a_long_linked_list() {
    let scenario = "workload = 'echo'\nnode-count = 1\nsteps = [
        { at = 1, kill = 'n0' }, { at = 2, start = 'n0' }, { at = 3, node = 'n0', op = 'echo', value = 1 }]";
    for program in [Program::of::<LongList<false>>(), Program::of::<LongList<true>>()] {
        assert_eq!(run(program, scenario).results.verdict, Verdict::Valid);
    }
}
