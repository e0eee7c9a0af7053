//! By default, a proven fault fails, and a run that proves nothing has no pass. `--strict=false` gives Maelstrom's verdict.

use std::cell::RefCell;
use std::collections::BTreeMap;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use tokio::time::Instant;
use workbench::Verdict::{self, Invalid, Unknown, Valid};
use workbench::command::arguments::arguments;
use workbench::options::Options;
use workbench::output::tally::Tally;
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use world::checker::Finding;
use world::workload::Results;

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
/// Rejects its first ten requests, as if it were electing a leader.
const STARTS_LATE: u8 = 7;
/// Rejects every `cas` with error 22.
const NEVER_SWAPS: u8 = 8;
/// Rejects requests for a second, from five seconds after its start. That is when the tests' final phase starts.
const IS_BRIEFLY_BUSY: u8 = 9;
/// Every read returns null, even after a write of the same transaction.
const READS_NOTHING: u8 = 10;

/// Every value of each key.
type Versions = BTreeMap<String, Vec<Json>>;

thread_local! {
    static SHARED: RefCell<Versions> = const { RefCell::new(BTreeMap::new()) };
}

/// A store for one node, which serves IDs, registers, transactions, logs and a counter.
struct Store<const BUG: u8> {
    started: Instant,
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

    fn poll_one_message(&self, offsets: &Json) -> Json {
        let next = offsets.as_object().unwrap().iter().find_map(|(key, offset)| {
            let index = offset.as_u64()? as usize;
            let message = self.with_key(&json!(key), |messages| messages.get(index).cloned())?;
            Some(json!({key: [[offset, message]]}))
        });
        next.unwrap_or(json!({}))
    }
}

impl<const BUG: u8> Handler for Store<BUG> {
    type Request = Json;
    type Response = Json;

    fn init(_: Node) -> Self {
        Store {
            started: Instant::now(),
            requests: Mutex::new(0),
            versions: Mutex::new(Versions::new()),
        }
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
        if (BUG == MISNAMES_ONE_REPLY && count == 20) || (BUG == STARTS_LATE && count <= 10) {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "busy"));
        }
        if BUG == IS_BRIEFLY_BUSY && self.started.elapsed().as_secs() == 5 {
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
            "cas" if current()? == request["from"] && BUG != NEVER_SWAPS => {
                self.write(key, &request["to"])
            }
            "cas" => return Err(Error::new(ErrorCode::PreconditionFailed, "")),
            "send" => {
                reply["offset"] = self.with_key(key, |messages| messages.len()).into();
                self.write(key, &request["msg"]);
            }
            "poll" => reply["msgs"] = self.poll_one_message(&request["offsets"]),
            "commit_offsets" => {}
            "list_committed_offsets" => reply["offsets"] = json!({}),
            _ => {
                for step in request["txn"].as_array_mut().unwrap() {
                    match step[0].as_str() {
                        Some("w") => self.write(&step[1], &step[2]),
                        _ if BUG == READS_NOTHING => {}
                        _ => step[2] = self.read(&step[1]).unwrap_or_default(),
                    }
                }
                reply["txn"] = request["txn"].take();
            }
        }
        Ok(reply)
    }
}

fn results<const BUG: u8>(flags: &str, seed: u64) -> Results {
    judge_run(Program::of::<Store<BUG>>(), &flags.parse().unwrap(), seed).unwrap().results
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
    assert_contains(&printed, "and --strict=false.");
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
fn a_transaction_that_ignores_its_own_write_is_not_read_committed() {
    let flags = "-w txn-rw-register --consistency-models read-committed";
    assert_stricter::<READS_NOTHING>(flags, Invalid, "no order that read-committed allows");

    let flags = "-w txn-rw-register --consistency-models read-uncommitted";
    let results = results::<READS_NOTHING>(&format!("{flags} --node-count 1 --rate 20"), 1);
    let rows = format!("{:?}", results.rows());
    assert!(results.verdict == Valid && !rows.contains("read-committed"), "{rows}");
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
fn the_scenario_of_a_strict_run_can_be_judged_leniently() {
    let options: Options = "-w unique-ids --node-count 1 --time-limit 3 --rate 50".parse().unwrap();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, options.saved_scenario(1).unwrap()).unwrap();

    let words =
        ["workbench", "test", "--scenario", file.path().to_str().unwrap(), "--strict=false"];
    let words = arguments(words.into_iter().map(Into::into)).unwrap();
    let options = Options::parse(words[2..].iter().map(|word| word.to_str().unwrap())).unwrap();
    let run = judge_run(Program::of::<Store<STOPS>>(), &options, 1).unwrap();
    assert_eq!(run.results.verdict, Valid);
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

#[test]
fn an_operation_that_a_correct_server_happened_never_to_complete_is_unknown() {
    let flags = "-w lin-kv --node-count 1 --concurrency 2n --time-limit 10 --rate 10";
    let unlucky = results::<CORRECT>(flags, 141);
    assert!(unlucky.stats.never_ok == ["cas"] && unlucky.had_nothing_to_judge());
    assert_eq!(results::<CORRECT>(&format!("{flags} --strict=false"), 141).verdict, Invalid);
    assert_eq!(results::<NEVER_SWAPS>(flags, 141).verdict, Invalid);

    let late = results::<STARTS_LATE>("-w unique-ids --node-count 1 --time-limit 1 --rate 5", 1);
    assert!(late.stats.never_ok == ["generate"] && late.had_nothing_to_judge());
}

#[test]
fn a_rejected_final_read_is_retried() {
    for workload in ["g-counter", "txn-rw-register --final-reads"] {
        let flags = format!("-w {workload} --node-count 1 --time-limit 3 --recovery-time 2.5");
        let results = results::<IS_BRIEFLY_BUSY>(&flags, 1);
        assert_eq!((results.verdict, results.findings()), (Valid, vec![Finding::FAILURES]));
    }
}

#[test]
fn the_final_polls_continue_while_a_log_is_delivering() {
    let flags = "-w kafka --node-count 1 --time-limit 2 --rate 200";
    assert_eq!(results::<CORRECT>(flags, 1).findings(), []);
    assert_eq!(results::<CORRECT>(&format!("{flags} --strict=false"), 1).verdict, Invalid);
}

#[test]
fn ten_clients_of_each_node_poll_at_the_end() {
    let final_pollers_by_node = |more_flags: &str| {
        let flags =
            format!("-w kafka --node-count 2 --concurrency 30n --time-limit 1 {more_flags}");
        let run = judge_run(Program::of::<Store<CORRECT>>(), &flags.parse().unwrap(), 1).unwrap();
        let mut pollers = [0, 0];
        for (operation, invoked, _) in run.recording.history.pairs() {
            if invoked.is_final && invoked.f == "assign" {
                pollers[operation.node] += 1;
            }
        }
        pollers
    };
    assert_eq!(final_pollers_by_node(""), [10, 10]);
    assert_eq!(final_pollers_by_node("--strict=false"), [30, 30]);
}

#[test]
fn kills_that_test_no_restart_give_no_verdict() {
    // Only with `--draw` does a seed keep faults that can't test a restart. The flags after it stay fixed.
    let flags = "-w lin-kv --draw --node-count 1 --concurrency 2n --time-limit 5 --rate 30 \
                 --nemesis kill --nemesis-interval 10";
    let options: Options = flags.parse().unwrap();
    let program = Program::of::<Store<CORRECT>>();
    let mut reasons = String::new();
    for seed in 1..=10 {
        let run = judge_run(program.clone(), &options, seed).unwrap();
        assert_ne!(run.results.verdict, Valid, "a server without a disk passes seed {seed}");
        reasons += &unwrapped(&run.printed());

        let saved = scenario_options(options.for_seed(seed).saved_scenario(seed).unwrap());
        let again = judge_run(program.clone(), &saved, seed).unwrap();
        assert_eq!(again.results.verdict, run.results.verdict, "the scenario of seed {seed}");
    }
    assert_contains(&reasons, "no node was killed. Raise --time-limit");
    assert_contains(&reasons, "before it was killed. Raise --time-limit");
    assert_eq!(results::<CORRECT>(&format!("{flags} --strict=false"), 9).verdict, Valid);
}

#[test]
fn a_single_run_gets_a_kill_that_can_test_a_restart() {
    let flags = "-w echo --node-count 2 --time-limit 5 --rate 50 --concurrency 200n --nemesis kill";
    let options: Options = flags.parse().unwrap();
    for seed in 1..=10 {
        let outcome = judge_seed(&Program::of::<echo::Server>(), &options, seed);
        assert!(outcome.is_valid(), "seed {seed}: {}", outcome.reason());
    }
}

#[test]
fn a_sweep_with_kills_needs_one_run_that_tests_a_restart() {
    let program = Program::of::<echo::Server>();
    let outcome = |flags: &str, seed| {
        let flags = format!("-w echo --draw --node-count 1 --time-limit 5 --rate 50 {flags}");
        judge_seed(&program, &flags.parse().unwrap(), seed)
    };
    let mut outcomes = (1..=20).map(|seed| outcome("--nemesis kill --nemesis-interval 10", seed));
    let without_kill = outcomes.find(|outcome| outcome.kills == 0).expect("a seed without a kill");

    // A valid run without kills, such as a race, doesn't make up for the others.
    let mut tally = Tally::default();
    tally.add(outcome("", 1));
    for _ in 0..100 {
        tally.add(without_kill.clone());
    }
    assert_eq!(tally.exit_status(), Unknown.exit_status());
    assert_contains(&tally.numbers().in_words(), "no run tested a restart");

    tally.add(outcome("--concurrency 20n --faults kill", 1));
    assert_eq!(tally.exit_status(), 0, "{}", tally.numbers().in_words());
}
