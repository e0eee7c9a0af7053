//! With `--strict`, a wrong reply makes a run invalid, although a failed request doesn't.

use serde_json::json;
use world::checker::{Finding, Verdict};
use world::record::history::Failure;
use world::workload::WorkloadKind::{self, LinKv, UniqueIds};

use crate::checks::run::Run;

/// The verdict without `--strict`, and the finding that makes the run invalid with it.
fn judge_both_ways(mut run: Run, workload: WorkloadKind) -> (Verdict, Option<Finding>) {
    let lenient = run.check(workload).verdict;
    run.strict = true;
    (lenient, run.check(workload).deciding_finding())
}

fn ids_with_one(failure: Failure) -> Run {
    let mut run = Run::new();
    let first = run.invoke_json(0, 0, "generate", json!(null));
    run.ok(1, first, json!(1));
    let second = run.invoke_json(2, 1, "generate", json!(null));
    run.info(3, second, failure);
    run
}

#[test]
fn a_malformed_reply_fails_a_strict_run_but_a_timeout_does_not() {
    let (text, kind) = ("no id".to_owned(), "no id".to_owned());
    let malformed = ids_with_one(Failure::Malformed { text, kind, body: "{}".to_owned() });
    let expected = (Verdict::Valid, Some(Finding::MALFORMED_REPLIES));
    assert_eq!(judge_both_ways(malformed, UniqueIds), expected);
    assert_eq!(judge_both_ways(ids_with_one(Failure::Timeout), UniqueIds), (Verdict::Valid, None));
}

#[test]
fn a_false_error_fails_a_strict_run() {
    let mut run = Run::new();
    let write = run.invoke_json(0, 0, "write", json!([0, 1]));
    run.ok(1, write, json!([0, 1]));
    let cas = run.invoke_json(2, 0, "cas", json!([0, [1, 2]]));
    run.ok(3, cas, json!([0, [1, 2]]));
    let rejected = run.invoke_json(4, 0, "cas", json!([0, [2, 3]]));
    run.fail(5, rejected, Failure::Reply { code: 22.into(), text: String::new() });
    assert_eq!(judge_both_ways(run, LinKv), (Verdict::Valid, Some(Finding("false-errors"))));
}
