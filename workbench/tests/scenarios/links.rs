//! Ordered links, delayed duplicates, and the descriptions of opaque messages.

use common::{Handler, Node, Result};
use serde_json::{Value, json};
use workbench::lab::Experiment;
use workbench::report::message_window::Window;
use workbench::report::replay::trace;
use workbench::simulation::JudgedRun;
use world::plan::scenario::ScenarioFile;
use world::time::Time;

use crate::support::run_scenario;

/// For each request, sends n1 two messages in a format that only `describe` can read.
struct Opaque(Node);

impl Handler for Opaque {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Opaque {
        Opaque(node)
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        if request["type"] == "echo" {
            for bytes in ["0a", "0b"] {
                self.0.send("n1", &json!({"type": "blob", "bytes": bytes}));
            }
        }
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }

    fn describe(body: &str) -> Option<Value> {
        let term = u8::from_str_radix(body.parse::<Value>().ok()?["bytes"].as_str()?, 16).ok()?;
        Some(json!({"type": "heartbeat", "term": term}))
    }
}

fn scenario(keys: &str, fault: &str) -> String {
    format!(
        "workload = \"echo\"\nnode-count = 2\nlatency = 100\n{keys}\n\
         steps = [{{ at = 0, node = \"n0\", op = \"echo\", value = 1 }}]\n\
         messages = [{{ from = \"n0\", to = \"n1\", nth = 1, {fault} }}]"
    )
}

/// The bytes of each message that n1 received, and when it arrived, in milliseconds.
fn arrivals(run: &JudgedRun) -> Vec<String> {
    let lines = run.journal.lines().map(|line| line.parse::<Value>().unwrap());
    let arrival = |line: Value| {
        Some(format!(
            "{} {}",
            line["body"]["bytes"].as_str()?,
            line["delivered"].as_u64()? / 1_000_000
        ))
    };
    lines.filter_map(arrival).collect()
}

#[test]
fn on_an_ordered_link_a_message_waits_for_a_slow_predecessor() {
    assert_eq!(
        arrivals(&run_scenario::<Opaque>(&scenario("", "latency = 500"))),
        ["0b 100", "0a 500"]
    );
    assert_eq!(
        arrivals(&run_scenario::<Opaque>(&scenario("fifo = true", "latency = 500"))),
        ["0a 500", "0b 500"]
    );
}

#[test]
fn one_copy_of_a_duplicate_can_be_late_also_in_the_lab() {
    let text = scenario("", "duplicated = true, duplicate-latency = 700");
    let in_lab =
        Experiment::read(ScenarioFile::new("file", text.as_str())).unwrap().scenario().unwrap();
    for text in [text, in_lab] {
        assert_eq!(
            arrivals(&run_scenario::<Opaque>(&text)),
            ["0a 100", "0b 100", "0a 700"],
            "{text}"
        );
    }
}

#[test]
fn pictures_show_the_description_and_the_journal_keeps_the_body() {
    let run = run_scenario::<Opaque>(&scenario("", "latency = 100"));
    assert!(
        run.journal.contains(r#""type":"blob"},"description":{"term":10,"type":"heartbeat"}"#),
        "{}",
        run.journal
    );
    let replay = trace(&run.window(Window { from: Time::ZERO, to: Time::MAX }));
    assert!(replay.contains("heartbeat") && !replay.contains("blob"), "{replay}");
}
