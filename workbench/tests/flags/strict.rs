//! By default, a proven fault fails, and a run that proves nothing has no pass. `--strict=false` gives Maelstrom's verdict.

use std::cell::RefCell;
use std::collections::BTreeMap;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::Verdict::{self, Invalid, Unknown, Valid};
use workbench::options::Options;
use workbench::output::tally::Tally;
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use world::checker::Finding;

use crate::support::{assert_contains, scenario_options, unwrapped};

const CORRECT: u8 = 0;
/// Answers only its first ten requests.
const STOPS: u8 = 1;
/// Forgets its keys at every tenth request.
const FORGETS: u8 = 2;
/// A read returns the key's previous value.
const READS_THE_PAST: u8 = 3;
/// All nodes use the same memory.
const SHARES: u8 = 4;
/// Only its first ten replies have the right type.
const MISNAMES_REPLIES: u8 = 5;
/// Its tenth reply has the wrong type, and it rejects its twentieth request.
const MISNAMES_ONE_REPLY: u8 = 6;

/// Every value of each key.
type Versions = BTreeMap<String, Vec<Json>>;

thread_local! {
    static SHARED: RefCell<Versions> = const { RefCell::new(BTreeMap::new()) };
}

/// A store for one node, which serves IDs, registers, transactions and a counter.
struct Store<const BUG: u8> {
    requests: Mutex<u64>,
    versions: Mutex<Versions>,
}

impl<const BUG: u8> Store<BUG> {
    fn with_key<T>(&self, key: &Json, action: impl FnOnce(&mut Vec<Json>) -> T) -> T {
        let action = |all: &mut Versions| action(all.entry(key.to_string()).or_default());
        if BUG == SHARES {
            SHARED.with_borrow_mut(action)
        } else {
            action(&mut self.versions.lock())
        }
    }

    fn read(&self, key: &Json) -> Option<Json> {
        let age = usize::from(BUG == READS_THE_PAST);
        self.with_key(key, |values| values.iter().rev().nth(age).or(values.last()).cloned())
    }

    fn write(&self, key: &Json, value: &Json) {
        self.with_key(key, |values| values.push(value.clone()));
    }
}

impl<const BUG: u8> Handler for Store<BUG> {
    type Request = Json;
    type Response = Json;

    fn init(_: Node) -> Self {
        Store { requests: Mutex::new(0), versions: Mutex::new(Versions::new()) }
    }

    async fn handle(&self, mut request: Json) -> Result<Json> {
        *self.requests.lock() += 1;
        let count = *self.requests.lock();
        if BUG == STOPS && count > 10 {
            return Err(Error::new(ErrorCode::Crash, "stopped"));
        }
        if (BUG == MISNAMES_REPLIES && count > 10) || (BUG == MISNAMES_ONE_REPLY && count == 10) {
            return Ok(json!({"type": "done"}));
        }
        if BUG == MISNAMES_ONE_REPLY && count == 20 {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "busy"));
        }
        if BUG == FORGETS && count.is_multiple_of(10) {
            self.versions.lock().clear();
        }

        let kind = request["type"].as_str().unwrap().to_owned();
        let key = &request["key"].take();
        let current = || self.read(key).ok_or(Error::new(ErrorCode::KeyDoesNotExist, ""));
        let mut reply = json!({"type": format!("{kind}_ok")});
        match kind.as_str() {
            "generate" => reply["id"] = count.into(),
            "add" => {
                let sum = self.read(key).and_then(|sum| sum.as_i64()).unwrap_or(0);
                self.write(key, &(sum + request["delta"].as_i64().unwrap()).into());
            }
            "read" if key.is_null() => reply["value"] = current().unwrap_or(0.into()),
            "read" => reply["value"] = current()?,
            "write" => self.write(key, &request["value"]),
            "cas" if current()? == request["from"] => self.write(key, &request["to"]),
            "cas" => return Err(Error::new(ErrorCode::PreconditionFailed, "")),
            _ => {
                for step in request["txn"].as_array_mut().unwrap() {
                    match step[0].as_str() {
                        Some("w") => self.write(&step[1], &step[2]),
                        _ => step[2] = self.read(&step[1]).unwrap_or_default(),
                    }
                }
                reply["txn"] = request["txn"].take();
            }
        }
        Ok(reply)
    }
}

/// Asserts that Maelstrom's rules pass the run, and that ours give `verdict` and say so.
#[track_caller]
fn assert_stricter<const BUG: u8>(flags: &str, verdict: Verdict, words: &str) {
    let run = |strict| {
        let flags = format!("--node-count 1 --time-limit 3 --rate 50 {flags} {strict}");
        judge_run(Program::of::<Store<BUG>>(), &flags.parse().unwrap(), 1).unwrap()
    };
    assert_eq!(run("--strict=false").results.verdict, Valid);

    let run = run("");
    let printed = unwrapped(&run.printed());
    assert_eq!(run.results.verdict, verdict, "{printed}");
    assert_contains(&printed, words);
    let last_lines = format!("and --strict=false. {}", verdict.last_line());
    assert!(printed.ends_with(&unwrapped(&last_lines)), "{printed}");
}

#[test]
fn a_correct_store_passes() {
    for flags in [
        "-w unique-ids",
        "-w g-counter",
        "-w lin-kv --concurrency 2n",
        "-w txn-rw-register",
        "-w txn-rw-register --consistency-models snapshot-isolation",
    ] {
        let options = format!("{flags} --node-count 1 --time-limit 3 --rate 50").parse().unwrap();
        assert!(judge_seed(&Program::of::<Store<CORRECT>>(), &options, 1).is_valid(), "{flags}");
    }
}

#[test]
fn a_server_that_has_stopped_is_invalid() {
    assert_stricter::<STOPS>("-w unique-ids", Invalid, "n0 completed no generate");
    assert_stricter::<STOPS>("-w g-counter", Invalid, "the final requests to n0 failed");
}

#[test]
fn malformed_replies_are_reported_before_the_lack_of_service_that_they_cause() {
    let options = "-w unique-ids --node-count 1 --time-limit 3 --rate 50".parse().unwrap();
    let run = judge_run(Program::of::<Store<MISNAMES_REPLIES>>(), &options, 1).unwrap();
    assert_eq!(run.results.findings(), [Finding::MALFORMED_REPLIES, Finding::NOT_SERVING]);
}

#[test]
fn a_malformed_reply_does_not_hide_other_failed_requests() {
    let flags = "-w g-counter --node-count 1 --time-limit 3 --rate 50 --must-serve every-node";
    let program = Program::of::<Store<MISNAMES_ONE_REPLY>>();
    let run = judge_run(program, &flags.parse().unwrap(), 1).unwrap();
    assert_eq!(run.results.deciding_finding(), Some(Finding::MALFORMED_REPLIES));

    let printed = unwrapped(&run.printed());
    assert_contains(&printed, "2 failed requests, at most 0 allowed: missed");
    let explanations: Vec<_> = printed.split("How a request to n0 failed").skip(1).collect();
    assert_eq!(explanations.len(), 2, "{printed}");
    assert_contains(explanations[0], "its type should be");
    assert_contains(explanations[1], "busy");
}

#[test]
fn a_lost_key_is_invalid() {
    assert_stricter::<FORGETS>("-w lin-kv --concurrency 2n", Invalid, "`missing-keys`");
}

#[test]
fn a_stale_read_of_a_register_is_invalid() {
    let flags = "-w txn-rw-register --max-txn-length 1";
    assert_stricter::<READS_THE_PAST>(flags, Invalid, "no order that strict-serializable allows");
}

#[test]
fn a_model_that_is_not_checked_is_unknown() {
    let flags = "-w txn-rw-register --consistency-models linearizable";
    assert_stricter::<CORRECT>(flags, Unknown, "it isn't a model for transactions");
}

#[test]
fn nodes_that_share_data_without_messages_are_unknown() {
    for workload in ["g-counter", "lin-kv --concurrency 2n", "txn-rw-register"] {
        let flags = format!("-w {workload} --node-count 3");
        assert_stricter::<SHARES>(&flags, Unknown, "data reached other nodes without any message");
    }
}

#[test]
fn the_scenario_of_a_lenient_run_is_lenient_too() {
    let flags = "-w unique-ids --node-count 1 --time-limit 3 --rate 50";
    for (strict, verdict) in [("true", Invalid), ("false", Valid)] {
        let options: Options = format!("{flags} --strict={strict}").parse().unwrap();
        let saved = scenario_options(options.saved_scenario(1).unwrap());
        let run = judge_run(Program::of::<Store<STOPS>>(), &saved, 1).unwrap();
        assert_eq!(run.results.verdict, verdict);
    }
}

#[test]
fn a_run_whose_node_was_always_down_is_unknown_and_does_not_fail_its_sweep() {
    let flags =
        "-w echo --node-count 1 --time-limit 2 --rate 1 --nemesis kill --nemesis-interval 1";
    let options: Options = flags.parse().unwrap();
    let program = Program::of::<echo::Server>();
    let (mut all, mut unknown) = (Tally::default(), Tally::default());
    for outcome in (1..=40).map(|seed| judge_seed(&program, &options, seed)) {
        if outcome.verdict == Some(Unknown) {
            unknown.add(outcome.clone());
        }
        all.add(outcome);
    }
    assert!(unknown.numbers().runs > 0, "some seed keeps the node down");
    assert_eq!(
        (all.exit_status(), unknown.exit_status()),
        (0, 2),
        "{}",
        all.verdict_rows(&options)
    );
}
