//! A consumer's requests, in explanations and stories.

use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use tokio::time::sleep;
use workbench::simulation::JudgedRun;
use workbench::sweep::judge_seed;
use world::checker::Verdict;

use super::explanation;
use crate::support::{assert_contains, marked_requests, run_scenario, scenario_options, story_of};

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
    let run = run_scenario::<Log<CORRECT>>(TWO_CONSUMERS);
    assert_eq!(run.results.verdict, Verdict::Valid);
    let polls: Vec<&str> = run.journal.lines().filter(|line| line.contains(r#""poll""#)).collect();
    assert_contains(polls[0], r#"{"a":0}"#);
    assert_contains(polls[1], r#"{"a":1}"#);
}

#[test]
fn a_committed_offset_is_checked_even_if_no_consumer_takes_over() {
    let scenario = r#"
        workload = "kafka"
        node-count = 1
        committed-offsets = true
        steps = [
          { at = 1, node = "n0", op = "assign", value = ["a"] },
          { at = 2, node = "n0", op = "send", value = [["send", "a", 7]] },
          { at = 3, node = "n0", op = "send", value = [["send", "a", 8]] },
          { at = 4, node = "n0", op = "poll" },
        ]"#;
    assert_contains(&explanation::<Log<CORRECT>>(scenario), "committed offset of key a");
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
        let story = story_of(&run);
        let events = story.lines().filter_map(|line| Some(line.split_once(" s  ")?.1.to_owned()));
        events.take(4).collect::<Vec<_>>()
    };
    let mut expected = [
        r#"list_committed_offsets a at n0: {"a":0}"#,
        "send 7 to key a at n0: offset 0",
        r#"poll {"a":0} at n0: {"a":[[0,7]]}"#,
        r#"commit_offsets {"a":0} at n0: ok"#,
    ];
    assert_eq!(requests(run_scenario::<Log<CORRECT>>(TWO_CONSUMERS)), expected);
    expected[3] = r#"commit_offsets {"a":0} at n0: error 14: no (definite)"#;
    assert_eq!(requests(run_scenario::<Log<REJECTS_COMMITS>>(TWO_CONSUMERS)), expected);
}

#[test]
fn a_forgotten_commit_is_marked_at_the_commit_and_at_the_listing() {
    let second_send =
        r#"{ at = 2.5, worker = 0, op = "send", value = [["send", "a", 8]] }, { at = 3,"#;
    let run = run_scenario::<Log<CORRECT>>(&TWO_CONSUMERS.replace("{ at = 3,", second_send));
    let types = Vec::from_iter(marked_requests(&run).iter().map(|request| request["type"].clone()));
    assert_eq!(types, ["commit_offsets", "list_committed_offsets"]);
}

#[test]
fn a_late_reply_gets_a_warning_unless_a_pause_may_have_caused_it() {
    let has_warning = |scenario: &str| {
        let outcome =
            judge_seed(&Program::of::<Log<LATE_AT_THE_END>>(), &scenario_options(scenario), 1);
        assert!(outcome.is_valid(), "{outcome:?}");
        outcome.finding_names().contains(&"closed-client")
    };
    let scenario = TWO_CONSUMERS.replace("max-failures = 0", "");
    assert!(has_warning(&scenario));
    assert!(!has_warning(&scenario.replace("\n    ]", r#"{ at = 6, pause = "n0" }]"#)));
}
