//! The explanations of keys that aren't linearizable, and of false errors.

use serde_json::{Value as Json, json};
use world::checker::{Finding, Verdict};
use world::record::history::Failure;
use world::record::outages::Verb;
use world::workload::WorkloadKind::LinKv;
use world::workload::lin_kv::LinKvResults;

use super::{next, printed, then};
use crate::checks::run::{Run, nemesis};
use crate::support::assert_contains;

fn write(run: &mut Run, value: i64) {
    then(run, 0, "write", json!([0, value]), json!([0, value]));
}

fn rejected(run: &mut Run, f: &'static str, argument: Json, code: u32) {
    let ms = next(run);
    let operation = run.invoke_json(ms, 0, f, json!([0, argument]));
    run.fail(ms + 1, operation, Failure::Reply { code: code.into(), text: String::new() });
}

#[test]
fn a_stale_read_after_many_writes_is_explained_by_three_operations() {
    let mut run = Run::new();
    (0..40).for_each(|turn| write(&mut run, turn % 2));
    then(&mut run, 1, "read", json!([0, null]), json!([0, 0]));
    let text = printed(&run, LinKv);
    assert_contains(
        &text,
        "true: write 0 at n0 (0.380 s to 0.381 s), write 1 at n0 (0.390 s to 0.391 s) and read 0 at n1",
    );
    assert_contains(&text, "not shown: any other write of 0");
}

#[test]
fn any_long_contradiction_is_explained_by_a_few_operations() {
    let mut run = Run::new();
    // This write can explain one stale read, but not two.
    let unknown = run.invoke_json(0, 2, "write", json!([0, 0]));
    run.info(1, unknown, Failure::Timeout);
    (0..20).for_each(|_| write(&mut run, 0));
    for _ in 0..2 {
        write(&mut run, 1);
        then(&mut run, 1, "read", json!([0, null]), json!([0, 0]));
    }
    let text = printed(&run, LinKv);
    assert_contains(&text, "no order of the operations explains read 0 at n1 (0.240 s");
    assert_contains(&text, "results.json lists all 24 operations");
    assert_eq!(text.matches(" at n").count(), 5, "{text}");
}

#[test]
fn errors_that_contradict_the_history_cause_a_warning_only() {
    let mut run = Run::new();
    rejected(&mut run, "read", Json::Null, 20);
    write(&mut run, 1);
    rejected(&mut run, "cas", json!([2, 3]), 22);
    then(&mut run, 0, "cas", json!([0, [1, 0]]), json!([0, [1, 0]]));
    then(&mut run, 0, "read", json!([0, null]), json!([0, 0]));
    assert_eq!(run.check(LinKv).findings(), [Finding::FAILURES]);
    rejected(&mut run, "read", Json::Null, 20);
    rejected(&mut run, "cas", json!([0, 3]), 22);
    let results = run.check(LinKv);
    assert_eq!((results.verdict, results.findings()[0]), (Verdict::Valid, Finding("false-errors")));
    assert!(results.workload.downcast::<LinKvResults>().is_some());
    // A write that timed out may take effect at any time.
    let ms = next(&run);
    let unknown = run.invoke_json(ms, 1, "write", json!([0, 4]));
    run.info(ms + 1, unknown, Failure::Timeout);
    write(&mut run, 0);
    rejected(&mut run, "cas", json!([0, 3]), 22);
    assert_contains(&printed(&run, LinKv), "Warning 2 errors that the history contradicts");
}

#[test]
fn the_kill_of_the_failing_node_is_shown_and_omitted_kills_are_counted() {
    let mut run = Run::new();
    write(&mut run, 1);
    write(&mut run, 2);
    for (ms, node) in (100..).step_by(100).zip(["n0", "n2", "n0", "n0", "n2", "n0", "n1"]) {
        nemesis(&mut run, ms, Verb::Kill, &[node]);
        nemesis(&mut run, ms + 50, Verb::Start, &[node]);
    }
    then(&mut run, 1, "read", json!([0, null]), json!([0, 1]));
    let text = printed(&run, LinKv);
    assert_contains(&text, "n1 was killed at 0.700 s");
    assert_contains(&text, "not shown: 4 kills from 0.200 s to 0.600 s, of n0 (2), n2 (2)");
}

#[test]
fn a_pause_long_before_a_violation_is_not_offered_as_a_cause() {
    for (ms, is_mentioned) in [(1_000, true), (9_000, false)] {
        let mut run = Run::new();
        nemesis(&mut run, 0, Verb::Pause, &["n0"]);
        nemesis(&mut run, 100, Verb::Resume, &["n0"]);
        let read = run.invoke_json(ms, 0, "read", json!([0, null]));
        run.ok(ms + 1, read, json!([0, 3]));
        assert_eq!(printed(&run, LinKv).contains("n0 was paused"), is_mentioned);
    }
}
