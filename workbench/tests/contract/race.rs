//! A request and a timer are due at the same instant. Story, diagram and replay must show which of them came first.
//!
//! The node's messages reveal the true order, because each contains the values that the node had at that moment.

use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use libtest_mimic::Trial;
use serde_json::{Value, json};
use workbench::Stage;
use workbench::report::diagram::diagram;
use workbench::report::replay::trace;
use workbench::shrink::story;

use crate::order::{deliveries_in_replay, starts_in_diagram};

const SCENARIO: &str = "workload = 'broadcast'\nnode-count = 3\nsteps = [
    { at = 0, node = 'n0', op = 'broadcast', value = 0 },
    { at = 0.1, node = 'n0', op = 'broadcast', value = 1 },
]";

/// n0's timer sends its values to n1, and its handler sends them to n2: after it has added a value, unless `IS_STALE`.
struct Server<const IS_STALE: bool = false> {
    node: Node,
    values: Mutex<Vec<Value>>,
}

impl<const IS_STALE: bool> Server<IS_STALE> {
    fn send_values(&self, peer: &str) {
        self.node.send(peer, &json!({"type": "batch", "values": *self.values.lock()}));
    }
}

impl<const IS_STALE: bool> Handler for Server<IS_STALE> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Server { node, values: Mutex::default() }
    }

    fn start(self: Arc<Self>) {
        if self.node.id() == "n0" {
            self.node.clone().spawn(async move {
                tokio::time::sleep(Duration::from_millis(100)).await;
                self.send_values("n1");
            });
        }
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let kind = request["type"].as_str().unwrap_or_default();
        let mut reply = json!({"type": format!("{kind}_ok")});
        if kind == "broadcast" && IS_STALE {
            self.send_values("n2");
            self.values.lock().push(request["message"].clone());
        } else if kind == "broadcast" {
            self.values.lock().push(request["message"].clone());
            self.send_values("n2");
        } else if kind == "read" {
            reply["messages"] = json!(*self.values.lock());
        }
        Ok(reply)
    }
}

pub fn trial() -> Trial {
    Trial::test("a_request_appears_where_its_node_handled_it", || {
        let run = Stage::with_flags("race", "-w broadcast").scenario::<Server>(SCENARIO);
        let window = run.whole_window();
        check_story(&story(&window, &run.recording.history));
        check_diagram(&diagram(&window, &[]));
        check_replay(&serde_json::from_str(&trace(&window))?);
        check_queued_request();
        check_stale_handler();
        Ok(())
    })
}

fn check_story(story: &str) {
    let events: Vec<&str> =
        story.lines().filter_map(|line| line.trim().strip_prefix("0.100 s  ")).collect();
    let expected = [
        r#"n0 -> n1 {"type":"batch","values":[0]}"#,
        "broadcast 1 at n0: ok",
        r#"n0 -> n2 {"type":"batch","values":[0,1]}"#,
    ];
    assert_eq!(events, expected, "{story}");
}

/// A handler's message follows its request, even if the request's value is missing from it.
fn check_stale_handler() {
    let scenario = SCENARIO.replace("at = 0.1", "at = 0.2");
    let run = Stage::with_flags("race", "-w broadcast").scenario::<Server<true>>(&scenario);
    let story = story(&run.whole_window(), &run.recording.history);
    let (_, after) = story.split_once("broadcast 1 at n0: ok").expect(&story);
    assert!(after.contains(r#"n0 -> n2 {"type":"batch","values":[0]}"#), "{story}");
}

/// A request that waits in a queue appears after everything that its node sent meanwhile.
fn check_queued_request() {
    let scenario = format!("capacity = 4\n{}", SCENARIO.replace("at = 0.1", "at = 0.01"));
    let run = Stage::with_flags("race", "-w broadcast").scenario::<Server>(&scenario);
    let story = story(&run.whole_window(), &run.recording.history);
    let (before, after) = story.split_once("broadcast 1 at n0: ok, queued since").expect(&story);
    assert!(before.contains("n0 -> n1") && after.contains("[0,1]"), "{story}");
}

fn check_diagram(svg: &str) {
    let starts = starts_in_diagram(svg);
    let start_of = |words| starts.iter().find(|(title, _)| title.contains(words)).expect(words).1;

    // A request is drawn as a ring around its value.
    let (_, ring) = svg.split_once("&quot;message&quot;:1").expect("the request");
    let (_, label) = ring.split_once(" x=\"").expect("its label");
    let request: f64 = label.split('"').next().and_then(|x| x.parse().ok()).expect("a coordinate");
    assert!(start_of("n0 to n1") < request && request < start_of("[0,1]"), "{svg}");
}

/// A replay shows a request and its reply separately, so the reply marks the handler.
fn check_replay(trace: &Value) {
    let deliveries = deliveries_in_replay(trace);
    let receivers = deliveries.iter().filter(|[src, _]| src == "n0").map(|[_, dest]| dest);
    let from_timer: Vec<&String> = receivers.skip_while(|dest| *dest != "n1").collect();
    assert!(from_timer[1] == "n2" && from_timer[2].starts_with('c'), "{deliveries:?}");
}
