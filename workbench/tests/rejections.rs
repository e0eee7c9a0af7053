//! Messages between nodes that `common` rejects or can't send: they reach the summary and the story.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::Deserialize;
use serde_json::{Value, json};
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::{JudgedRun, judge_run};
use workbench::sweep::judge_seed;

const WRONG_FIELD: u8 = 0;
const UNKNOWN_TYPE: u8 = 1;
const NO_TYPE: u8 = 2;
const NOT_AN_OBJECT: u8 = 3;
const WRONG_FIELD_IN_AN_RPC: u8 = 4;
/// Also forwards each value correctly.
const HARMLESS: u8 = 5;
/// Forwards each value correctly, but expects the wrong type of reply.
const WRONG_REPLY_TYPE: u8 = 6;
/// Retries without a backoff.
const NOT_AN_OBJECT_IN_AN_RPC: u8 = 7;
// These forward each value correctly.
const REPLY_IS_NOT_AN_OBJECT: u8 = 8;
const CLAIM_IS_NOT_JSON: u8 = 9;
const STATE_IS_NOT_JSON: u8 = 10;
const WRONG_STATE_TYPE: u8 = 11;

/// Forwards broadcast values in a form that its peers can't use.
struct Server<const BUG: u8> {
    node: Node,
    values: Mutex<BTreeSet<u64>>,
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Broadcast { message: u64 },
    Gossip { value: u64 },
    Read,
    Topology,
}

impl<const BUG: u8> Handler for Server<BUG> {
    type Request = Request;
    type Response = Value;

    fn init(node: Node) -> Self {
        let not_json = BTreeMap::from([((0, 0), 0)]);
        match BUG {
            CLAIM_IS_NOT_JSON => node.claim("pairs", not_json),
            STATE_IS_NOT_JSON => drop(node.disk().save(&not_json)),
            WRONG_STATE_TYPE => {
                drop(node.disk().save(&0).and_then(|()| node.disk().load::<bool>()))
            }
            _ => {}
        }
        Server { node, values: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Value> {
        match request {
            Request::Broadcast { message } => {
                self.values.lock().insert(message);
                for peer in self.node.peers() {
                    self.forward(peer, message).await;
                }
                Ok(json!({"type": "broadcast_ok"}))
            }
            Request::Gossip { value } => {
                self.values.lock().insert(value);
                Ok(if BUG == REPLY_IS_NOT_AN_OBJECT {
                    json!([])
                } else {
                    json!({"type": "gossip_ok"})
                })
            }
            Request::Read => Ok(json!({"type": "read_ok", "messages": *self.values.lock()})),
            Request::Topology => Ok(json!({"type": "topology_ok"})),
        }
    }
}

impl<const BUG: u8> Server<BUG> {
    async fn forward(&self, peer: &str, value: u64) {
        let body = match BUG {
            UNKNOWN_TYPE => json!({"type": "gosip", "value": value}),
            NO_TYPE => json!({"value": value}),
            NOT_AN_OBJECT | NOT_AN_OBJECT_IN_AN_RPC => json!([value]),
            WRONG_REPLY_TYPE | REPLY_IS_NOT_AN_OBJECT.. => {
                json!({"type": "gossip", "value": value})
            }
            _ => json!({"type": "gossip", "value": value.to_string()}),
        };
        match BUG {
            NOT_AN_OBJECT_IN_AN_RPC => {
                let node = self.node.clone();
                let peer = peer.to_owned();
                self.node.spawn(async move {
                    while node.rpc::<Value>(&peer, &body, Duration::from_secs(1)).await.is_err() {}
                });
            }
            WRONG_FIELD_IN_AN_RPC | REPLY_IS_NOT_AN_OBJECT => {
                let _ = self.node.rpc::<Value>(peer, &body, Duration::from_secs(1)).await;
            }
            WRONG_REPLY_TYPE => {
                let _ = self.node.rpc::<()>(peer, &body, Duration::from_secs(1)).await;
            }
            _ => self.node.send(peer, &body),
        }
        if BUG == HARMLESS {
            self.node.send(peer, &json!({"type": "gossip", "value": value}));
        }
    }
}

fn options() -> Options {
    "-w broadcast --node-count 3 --time-limit 3 --rate 10 --strict".parse().unwrap()
}

fn run(program: &Program) -> JudgedRun {
    judge_run(program.clone(), &options(), 1).unwrap()
}

fn on_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_failing_run_and_its_smallest_run_show_what_was_rejected() {
    let wrong_field = "`gossip`: invalid type: string ";
    for (program, verbs, reason) in [
        (Program::of::<Server<WRONG_FIELD>>(), ["rejected", "rejects a message"], wrong_field),
        (
            Program::of::<Server<WRONG_FIELD_IN_AN_RPC>>(),
            ["rejected", "error code:12"],
            wrong_field,
        ),
        (
            Program::of::<Server<UNKNOWN_TYPE>>(),
            ["rejected", "rejects a message"],
            "unknown type `gosip`",
        ),
        (
            Program::of::<Server<NO_TYPE>>(),
            ["rejected", "rejects a message"],
            "missing field `type`",
        ),
        (
            Program::of::<Server<NOT_AN_OBJECT>>(),
            ["could not send", "cannot send a message"],
            "a JSON object",
        ),
    ] {
        let summary = on_one_line(&run(&program).printed());
        assert_eq!(summary.matches(&format!(" {} a message ", verbs[0])).count(), 1, "{summary}");
        assert!(summary.contains(reason) && summary.contains("more like it"), "{summary}");

        let shrunk = shrink(Effort::Full, &program, &options(), 1, |_| true).unwrap();
        let small = shrunk.options(&options(), 1).unwrap();
        let run = judge_run(program, &small, shrunk.case.seed).unwrap();
        let story = on_one_line(&shrunk.describe(&shrunk.effort(0.0), Some(&run.finished())));
        let (_, event) = story.split_once(verbs[1]).expect(&story);
        assert!(event.contains(reason), "{story}");
        let why = shrunk.summarize(&run.finished()).why.unwrap();
        assert!(why.lines.last().unwrap().contains(reason), "{why:?}");
    }
}

#[test]
fn a_valid_run_shows_no_rejections() {
    let summary = run(&Program::of::<Server<HARMLESS>>()).printed();
    assert!(
        summary.contains("Everything looks good") && !summary.contains("Rejected"),
        "{summary}"
    );
}

#[test]
fn an_unreadable_reply_is_reported_even_in_a_valid_run() {
    let program = Program::of::<Server<WRONG_REPLY_TYPE>>();
    let summary = on_one_line(&run(&program).printed());
    assert!(summary.contains("Rejected n0 could not deserialise a reply from n1: "), "{summary}");
    assert!(
        summary.contains("expected unit") && summary.contains("Everything looks good"),
        "{summary}"
    );
    assert_eq!(judge_seed(&program, &options(), 1).finding_names(), ["unreadable-replies"]);
}

#[test]
fn a_serde_error_that_the_server_ignores_reaches_the_summary_and_the_sweep() {
    for (program, what) in [
        (Program::of::<Server<NOT_AN_OBJECT_IN_AN_RPC>>(), "send a message to n"),
        (Program::of::<Server<REPLY_IS_NOT_AN_OBJECT>>(), "send a message to n"),
        (Program::of::<Server<CLAIM_IS_NOT_JSON>>(), "make the claim of \"pairs\": key must be"),
        (Program::of::<Server<STATE_IS_NOT_JSON>>(), "serialise a value for the disk: key must be"),
        (Program::of::<Server<WRONG_STATE_TYPE>>(), "deserialise the value on the disk: invalid"),
    ] {
        let summary = on_one_line(&run(&program).printed());
        assert!(summary.contains(&format!("Rejected n0 could not {what}")), "{summary}");
        let outcome = judge_seed(&program, &options(), 1);
        let findings = outcome.finding_names();
        assert!(findings.contains(&"serde-errors"), "{what}: {findings:?}");
    }
}
