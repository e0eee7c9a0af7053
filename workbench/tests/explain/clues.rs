//! An explanation keeps the clue that leads to the fix, and offers none that the record refutes.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use tokio::time::{Instant, sleep};
use workbench::options::Options;
use workbench::shrink::story;
use workbench::simulation::{JudgedRun, judge_run};
use workbench::sweep::judge_seed;
use world::checker::Verdict;
use world::plan::scenario::ScenarioFile;

use crate::churn::servers::NeedsAll;

fn options(scenario: &str) -> Options {
    Options::of_scenario(ScenarioFile::new("scenario", scenario)).unwrap()
}

fn run<H: Handler>(scenario: &str) -> JudgedRun {
    judge_run(Program::of::<H>(), &options(scenario), 1).unwrap()
}

/// The explanation of an invalid run, on one line.
fn explanation<H: Handler>(scenario: &str) -> String {
    let run = run::<H>(scenario);
    assert_eq!(run.results.verdict, Verdict::Invalid);
    let text = run.explanation().in_words(&run.info.partitions);
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "`{words}` is not in: {text}");
}

const CORRECT: u8 = 0;
const LATE_AT_THE_END: u8 = 1;
const REJECTS_COMMITS: u8 = 2;

/// A log with the key `a`. It always lists 0 as the committed offset.
struct Log<const BUG: u8>(Mutex<Vec<Json>>);

impl<const BUG: u8> Handler for Log<BUG> {
    type Request = Json;
    type Response = Json;

    fn init(_node: Node) -> Self {
        Log(Mutex::default())
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let length = self.0.lock().len();
        match request["type"].as_str().unwrap() {
            "send" => {
                self.0.lock().push(json!([length, request["msg"]]));
                Ok(json!({"type": "send_ok", "offset": length}))
            }
            "poll" => {
                let start = request["offsets"]["a"].as_u64().unwrap() as usize;
                if BUG == LATE_AT_THE_END && start == length {
                    sleep(Duration::from_secs(6)).await;
                }
                Ok(json!({"type": "poll_ok", "msgs": {"a": self.0.lock()[start..]}}))
            }
            "commit_offsets" if BUG == REJECTS_COMMITS => Err(Error::new(ErrorCode::Abort, "no")),
            "commit_offsets" => Ok(json!({"type": "commit_offsets_ok"})),
            _ => Ok(json!({"type": "list_committed_offsets_ok", "offsets": {"a": 0}})),
        }
    }
}

/// One consumer reads a log's only message, and another one takes over.
const TWO_CONSUMERS: &str = r#"
    workload = "kafka"
    node-count = 1
    concurrency = 2
    committed-offsets = true
    max-failures = 0
    steps = [
      { at = 1, worker = 0, op = "assign", value = ["a"] },
      { at = 2, worker = 0, op = "send", value = [["send", "a", 7]] },
      { at = 3, worker = 0, op = "poll" },
      { at = 4, worker = 1, op = "assign", value = ["a"] },
      { at = 5, worker = 1, op = "poll" },
    ]"#;

#[test]
fn a_consumer_skips_a_listed_offset_0_only_if_it_was_committed() {
    let run = run::<Log<CORRECT>>(TWO_CONSUMERS);
    assert_eq!(run.results.verdict, Verdict::Valid);
    let polls: Vec<&str> = run.journal.lines().filter(|line| line.contains(r#""poll""#)).collect();
    assert_contains(polls[0], r#"{"a":0}"#);
    assert_contains(polls[1], r#"{"a":1}"#);
}

#[test]
fn a_failed_poll_is_shown_with_the_message_that_failed() {
    let text = explanation::<Log<LATE_AT_THE_END>>(TWO_CONSUMERS);
    assert_contains(&text, r#"poll {"a":1} was sent at 5.000 s"#);
    let text = explanation::<Log<REJECTS_COMMITS>>(TWO_CONSUMERS);
    assert_contains(&text, r#"commit_offsets {"a":0} was sent at 3.000 s"#);
}

#[test]
fn a_story_shows_each_request_of_a_consumer_with_its_own_reply() {
    let requests = |run: JudgedRun| {
        let story = story(&run.whole_window(), &run.recording.history);
        let events = story.lines().filter_map(|line| Some(line.split_once(" s  ")?.1.to_owned()));
        events.take(4).collect::<Vec<_>>()
    };
    let mut expected = [
        r#"list_committed_offsets a at n0: {"a":0}"#,
        "send 7 to key a at n0: offset 0",
        r#"poll {"a":0} at n0: {"a":[[0,7]]}"#,
        r#"commit_offsets {"a":0} at n0: ok"#,
    ];
    assert_eq!(requests(run::<Log<CORRECT>>(TWO_CONSUMERS)), expected);
    expected[3] = r#"commit_offsets {"a":0} at n0: error 14: no, so not applied"#;
    assert_eq!(requests(run::<Log<REJECTS_COMMITS>>(TWO_CONSUMERS)), expected);
}

#[test]
fn the_messages_behind_a_failed_request_are_listed_with_their_receivers() {
    let scenario = "workload = 'unique-ids'\nnode-count = 3\nmax-failures = 0
        messages = [{ from = 'n1', to = 'n0', nth = 1, lost = true }]
        steps = [{ at = 1, node = 'n0', op = 'generate' }]";
    assert_contains(&explanation::<NeedsAll>(scenario), "n0 sent ping (2 messages to n1, n2)");
}

#[test]
fn a_late_reply_gets_a_warning_unless_a_pause_may_have_caused_it() {
    let has_warning = |scenario: &str| {
        let outcome = judge_seed(&Program::of::<Log<LATE_AT_THE_END>>(), &options(scenario), 1);
        assert!(outcome.is_valid(), "{outcome:?}");
        outcome.findings.iter().any(|finding| finding == "closed-client")
    };
    let scenario = TWO_CONSUMERS.replace("max-failures = 0", "");
    assert!(has_warning(&scenario));
    assert!(!has_warning(&scenario.replace("\n    ]", r#"{ at = 6, pause = "n0" }]"#)));
}

/// An echo server that rejects requests during its first `MILLIS` milliseconds.
struct WarmsUp<const MILLIS: u64>(Instant);

impl<const MILLIS: u64> Handler for WarmsUp<MILLIS> {
    type Request = Json;
    type Response = Json;

    fn init(_node: Node) -> Self {
        WarmsUp(Instant::now() + Duration::from_millis(MILLIS))
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        if Instant::now() < self.0 {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "starting"));
        }
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

#[test]
fn init_ok_is_mentioned_only_if_the_node_works_later() {
    let scenario = r#"
        workload = "echo"
        node-count = 1
        availability = "total"
        steps = [
          { at = 0, node = "n0", op = "echo", value = "a" },
          { at = 1, node = "n0", op = "echo", value = "b" },
        ]"#;
    assert_contains(&explanation::<WarmsUp<2>>(scenario), "init_ok");
    assert!(!explanation::<WarmsUp<9_000>>(scenario).contains("init_ok"));
}

/// Sends each write to n1 `COPIES` times, two seconds apart, but ignores the writes that it receives.
struct Replica<const COPIES: usize> {
    node: Node,
    values: Mutex<BTreeMap<String, Json>>,
}

impl<const COPIES: usize> Handler for Replica<COPIES> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Replica { node, values: Mutex::default() }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let mut steps = request["txn"].as_array().cloned().unwrap_or_default();
        for step in &mut steps {
            let key = step[1].to_string();
            if step[0] == "r" {
                step[2] = self.values.lock().get(&key).cloned().unwrap_or_default();
                continue;
            }
            self.values.lock().insert(key, step[2].clone());
            for _ in 0..COPIES {
                self.node.send("n1", &json!({"type": "copy", "write": step}));
                sleep(Duration::from_secs(2)).await;
            }
        }
        Ok(json!({"type": "txn_ok", "txn": steps}))
    }
}

#[test]
fn a_diverged_key_is_blamed_on_a_dropped_message_only_if_no_copy_arrived() {
    let scenario = r#"
        workload = "txn-rw-register"
        node-count = 2
        consistency-models = "read-uncommitted"
        final-reads = true
        steps = [
          { at = 0, partition = "n0 | n1" },
          { at = 1, node = "n0", op = "txn", value = [["w", 5, 2]] },
          { at = 2, heal = true },
        ]"#;
    let dropped = r#"["w",5,2]} to n1, but a partition dropped it"#;
    assert_contains(&explanation::<Replica<1>>(scenario), dropped);
    assert!(!explanation::<Replica<2>>(scenario).contains("dropped"));
}
