//! A scenario is invalid only if a correct server would do better, even if it is very small.

use std::collections::BTreeMap;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use workbench::options::Options;
use workbench::shrink::{Effort, FailureKind, shrink};
use workbench::simulation::{JudgedRun, judge_run};
use world::checker::Verdict::{Invalid, Unknown, Valid};
use world::checker::{Availability, Finding};
use world::record::faults::InjectedFault;
use world::record::history::Failure;
use world::record::outages::Verb;
use world::time::Time;
use world::workload::WorkloadKind::{self, Broadcast, Echo, LinKv, TxnListAppend, TxnRwRegister};

use crate::checks::run::{Run, nemesis, partition};
use crate::support::scenario_options;

const CORRECT: u8 = 0;
const APPLIES_REJECTED_CAS: u8 = 1;
const REJECTS_EVERY_CAS: u8 = 2;
const NEVER_READY: u8 = 3;

/// A key-value store for one node.
struct Store<const BUG: u8>(Mutex<BTreeMap<String, Json>>);

impl<const BUG: u8> Handler for Store<BUG> {
    type Request = Json;
    type Response = Json;

    fn init(_node: Node) -> Self {
        Store(Mutex::default())
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let (mut values, key) = (self.0.lock(), request["key"].to_string());
        let reject = |code| Err(Error::new(code, "rejected"));
        match (request["type"].as_str().unwrap(), values.get_mut(&key)) {
            _ if BUG == NEVER_READY => reject(ErrorCode::TemporarilyUnavailable),
            ("write", _) => {
                values.insert(key, request["value"].clone());
                Ok(json!({"type": "write_ok"}))
            }
            (_, None) => reject(ErrorCode::KeyDoesNotExist),
            ("read", Some(value)) => Ok(json!({"type": "read_ok", "value": value})),
            (_, Some(value)) => {
                let is_applied = *value == request["from"] && BUG != REJECTS_EVERY_CAS;
                if is_applied || BUG == APPLIES_REJECTED_CAS {
                    *value = request["to"].clone();
                }
                if is_applied {
                    Ok(json!({"type": "cas_ok"}))
                } else {
                    reject(ErrorCode::PreconditionFailed)
                }
            }
        }
    }
}

fn run<const BUG: u8>(options: &Options, seed: u64) -> JudgedRun {
    let run = judge_run(Program::of::<Store<BUG>>(), options, seed).unwrap();
    assert_eq!(run.info.check(&run.recording.history), run.results, "a stored run has to agree");
    run
}

fn assert_regression_test<const BUG: u8>(finding: Finding, max_operations: usize) {
    let flags = "-w lin-kv --node-count 1 --concurrency 2n --time-limit 7 --rate 20 --strict=false";
    let options: Options = flags.parse().unwrap();
    for seed in 1..=5 {
        let shrunk =
            shrink(Effort::Full, &Program::of::<Store<BUG>>(), &options, seed, |_| true).unwrap();
        assert_eq!(shrunk.failure, FailureKind::Found(finding));
        assert!(shrunk.case.operations().len() <= max_operations, "{}", shrunk.case.size());
        let (small, seed) = (shrunk.options(&options, seed).unwrap(), shrunk.case.seed);
        let [wrong, correct] = [run::<BUG>(&small, seed), run::<CORRECT>(&small, seed)];
        assert_eq!([wrong.results.verdict, correct.results.verdict], [Invalid, Valid]);
        let has_never_ok = wrong.results.findings().contains(&Finding::NEVER_OK);
        assert_eq!(has_never_ok, finding == Finding::NEVER_OK, "{}", wrong.printed());
    }
}

#[test]
fn a_shrunk_scenario_passes_with_a_correct_server() {
    assert_regression_test::<APPLIES_REJECTED_CAS>(Finding("not-linearizable"), 3);
}

#[test]
fn a_server_that_never_succeeds_shrinks_to_an_operation_that_must_succeed() {
    assert_regression_test::<REJECTS_EVERY_CAS>(Finding::NEVER_OK, 2);
    assert_regression_test::<NEVER_READY>(Finding::NEVER_OK, 1);
}

#[test]
fn the_scenario_of_a_whole_run_keeps_its_verdict() {
    let flags = "-w lin-kv --node-count 1 --concurrency 2n --time-limit 2 --rate 20";
    let options: Options = flags.parse().unwrap();
    let text = options.render_scenario(&options.whole_plan(1).unwrap(), 1);
    let written = scenario_options(text);
    let verdicts =
        [options, written].map(|options| run::<NEVER_READY>(&options, 1).results.verdict);
    assert_eq!(verdicts, [Invalid; 2]);
}

/// Extends the run `before` with an operation that is invoked at `ms` and times out.
fn timeout(mut before: Run, ms: i64, f: &'static str) -> Run {
    let operation = before.invoke_json(ms, 0, f, json!([0, 1]));
    before.info(ms + 100, operation, Failure::Timeout);
    before
}

/// A run in which the servers exchange messages.
fn cluster() -> Run {
    Run::new().traffic(10, 2)
}

#[test]
fn a_cluster_has_five_seconds_to_elect_a_leader() {
    let verdict = |before, ms| timeout(before, ms, "write").check_scenario(LinKv).verdict;
    assert_eq!([verdict(cluster(), 4_999), verdict(cluster(), 5_000)], [Valid, Invalid]);
    assert_eq!(verdict(Run::new(), 0), Invalid, "these nodes hold no election");
    let mut elected = cluster();
    let read = elected.invoke_json(0, 0, "read", json!([0, null]));
    elected.ok(1, read, json!([0, null]));
    assert_eq!(verdict(elected, 2), Invalid, "this node has a leader");
    let mut alone = Run::new();
    let write = alone.invoke_json(0, 0, "write", json!([0, 1]));
    alone.fail(1, write, Failure::Reply { code: 11.into(), text: "no leader".into() });
    assert_eq!(alone.check_scenario(LinKv).verdict, Valid, "its election has not started yet");
    assert_eq!(timeout(cluster(), 0, "echo").check_scenario(Echo).verdict, Invalid);
    assert_eq!(timeout(cluster(), 0, "write").check(LinKv).verdict, Invalid, "as in Maelstrom");
}

#[test]
fn a_hold_excuses_a_failure_as_a_partition_does() {
    let verdict_at = |ms| {
        let mut run = cluster();
        let (from, to, until) = ("n0".into(), "n1".into(), Time::from_millis(8_000));
        run.history.record(Time::ZERO, InjectedFault::Hold { from, to, until, sent_before: None });
        run.strict = true;
        timeout(run, ms, "write").check_scenario(LinKv).stats.verdict
    };
    assert_eq!([verdict_at(7_000), verdict_at(20_000)], [Valid, Invalid]);
}

#[test]
fn a_fault_excuses_only_the_operations_that_it_can_affect() {
    let killed = |mut run: Run, node| {
        nemesis(&mut run, 0, Verb::Kill, &[node]);
        timeout(run, 10, "echo").check_scenario(Echo).verdict
    };
    let verdicts = [killed(Run::new(), "n0"), killed(Run::new(), "n1"), killed(cluster(), "n1")];
    assert_eq!(verdicts, [Valid, Invalid, Valid]);
    let after_partition = |ms| {
        let mut run = cluster();
        run.history.record(Time::ZERO, partition());
        run.history.record(Time::from_millis(8_000), InjectedFault::Heal);
        run.availability = Some(Availability::Fraction(0.9));
        let results = timeout(run, ms, "write").check_scenario(LinKv);
        [results.stats.verdict, results.availability.verdict]
    };
    assert_eq!([after_partition(9_000), after_partition(14_000)], [[Valid; 2], [Invalid; 2]]);
}

#[test]
fn a_scenario_with_little_to_check_is_valid() {
    let verdicts = |run: &Run, workload: WorkloadKind| {
        [run.check(workload).verdict, run.check_scenario(workload).verdict]
    };
    let mut run = Run::new();
    run.targets.max_latency = Some(100);
    run.final_read_ok(0..1, 0, &[]);
    assert_eq!(verdicts(&run, Broadcast), [Unknown, Valid]);
    let mut run = Run::new();
    run.options = serde_json::from_value(json!({"consistency-models": ["serializable"]})).unwrap();
    let read = run.invoke_json(0, 0, "txn", json!([["r", 0, null]]));
    run.ok(1, read, json!([["r", 0, null]]));
    assert_eq!(verdicts(&run, TxnRwRegister), [Invalid, Valid]);
    assert_eq!(verdicts(&run, TxnListAppend), [Unknown, Valid]);
}
