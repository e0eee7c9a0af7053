//! Explanations start with the root cause, stay short, mark omissions, and keep the decisive evidence.

use std::time::Duration;

use serde_json::{Value as Json, json};
use world::checker::{Availability, Finding, Verdict};
use world::clock::ClockError;
use world::record::history::{Failure, Value};
use world::record::outages::Verb;
use world::record::{clocks, liveness};
use world::time::Time;
use world::workload::WorkloadKind::{
    self, Broadcast, Echo, Kafka, LinKv, TxnListAppend, TxnRwRegister, UniqueIds,
};
use world::workload::lin_kv::LinKvResults;
use world::workload::{DuplicatedId, Explanation};

use crate::checks::causes::{assert_contains, nemesis, printed};
use crate::checks::run::{Run, nodes};

/// The time of the next operation, in milliseconds.
fn next(run: &Run) -> i64 {
    run.history.events().last().map_or(0, |event| event.time.millis() + 9)
}

/// Adds an operation that starts after all others have ended.
fn then(run: &mut Run, process: u64, f: &'static str, request: Json, reply: Json) {
    let ms = next(run);
    let operation = run.invoke_json(ms, process, f, request);
    run.ok(ms + 1, operation, reply);
}

fn write(run: &mut Run, value: i64) {
    then(run, 0, "write", json!([0, value]), json!([0, value]));
}

fn rejected(run: &mut Run, f: &'static str, argument: Json, code: u32) {
    let ms = next(run);
    let operation = run.invoke_json(ms, 0, f, json!([0, argument]));
    run.fail(ms + 1, operation, Failure::Reply { code: code.into(), text: String::new() });
}

/// Adds a transaction whose request matches this reply.
fn transaction(run: &mut Run, process: u64, reply: Json) {
    let mut request = reply.as_array().unwrap().clone();
    request.iter_mut().filter(|step| step[0] == "r").for_each(|step| step[2] = Json::Null);
    then(run, process, "txn", request.into(), reply);
}

fn explain(run: &Run, workload: WorkloadKind) -> Explanation {
    run.check(workload).explain(&nodes(), &run.history, &b""[..]).unwrap()
}

fn nouns(run: &Run, workload: WorkloadKind) -> Vec<&'static str> {
    explain(run, workload).reasons.iter().map(|reason| reason.noun()).collect()
}

#[test]
fn a_reply_for_another_client_is_reported_as_the_root_cause() {
    let mut run = Run::new();
    let reply = json!([["r", 0, null], ["append", 0, 6]]);
    transaction(&mut run, 2, reply.clone());
    then(&mut run, 0, "txn", json!([["append", 3, 22]]), reply);
    let findings = run.check(TxnListAppend).findings();
    assert_eq!(findings[..2], ["altered-reply", "lost-update"].map(Finding));
    assert_eq!(nouns(&run, TxnListAppend), ["altered reply"]);
    let text = printed(&run, TxnListAppend);
    assert!(text.starts_with("Wrong replies 1 altered reply"), "{text}");
    assert_contains(
        &text,
        r#"was [["append",3,22]] but its reply was [["r",0,null], ["append",0,6]]"#,
    );
    assert_contains(&text, "matches another request, sent to n2 at 0.000 s");
}

#[test]
fn a_thousand_violations_of_one_kind_do_not_crowd_out_another() {
    let mut run = Run::new();
    (0..1_001).for_each(|key| transaction(&mut run, 0, json!([["r", key, 7]])));
    transaction(&mut run, 0, json!([["w", 2_000, 1], ["r", 2_000, 2]]));
    assert_eq!(nouns(&run, TxnRwRegister)[..2], ["unwritten value", "inconsistent read"]);
    let mut run = Run::new();
    (0..5).for_each(|value| run.broadcast_ok(value..value, 0));
    run.final_read_ok(10..11, 1, &[]);
    run.final_read_ok(12..13, 0, &[4]);
    assert_eq!(nouns(&run, Broadcast)[..3], ["lost value", "incomplete value", "lost value"]);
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

#[test]
fn long_lists_and_values_show_where_they_differ() {
    let mut run = Run::new();
    (1..=30).for_each(|element| transaction(&mut run, 0, json!([["append", 0, element]])));
    for missing in [15, 16] {
        let list: Vec<i64> = (1..=30).filter(|element| *element != missing).collect();
        transaction(&mut run, 0, json!([["r", 0, list]]));
    }
    let text = printed(&run, TxnListAppend);
    assert_contains(&text, "[1, 2, 3, … 11 more …, 15, … 11 more …, 28, 29, 30]");
    assert_contains(&text, "[1, 2, 3, … 11 more …, 16, … 11 more …, 28, 29, 30]");
    let long = |end: &str| json!("x".repeat(60) + end);
    let mut run = Run::new();
    then(&mut run, 0, "echo", long("ping"), long("pong"));
    ["xping", "xpong"].iter().for_each(|end| assert_contains(&printed(&run, Echo), end));
    let mut run = Run::new();
    for id in ["-1", "-1", "-2", "-2"] {
        then(&mut run, 0, "generate", Json::Null, long(id));
    }
    ["x-1", "x-2"].iter().for_each(|end| assert_contains(&printed(&run, UniqueIds), end));
}

#[test]
fn a_model_that_cannot_be_checked_is_not_reported_as_satisfied() {
    let mut run = Run::new();
    transaction(&mut run, 0, json!([["w", 0, 1]]));
    transaction(&mut run, 1, json!([["r", 0, 1], ["w", 1, 1]]));
    transaction(&mut run, 2, json!([["r", 1, 1], ["r", 0, null]]));
    for (model, words) in [
        ("causal", "causal is not checked at all"),
        ("linearizable", "linearizable is not checked at all"),
        ("causal-cerone", "causality is not checked"),
        ("read-atomic", "atomic visibility is not checked"),
        ("read-committed", "no anomalies found"),
    ] {
        run.options = serde_json::from_value(json!({"consistency-models": [model]})).unwrap();
        assert_eq!(run.check(TxnRwRegister).verdict, Verdict::Valid, "as in Maelstrom");
        let text = printed(&run, TxnRwRegister);
        assert_contains(&text, words);
        assert_eq!(text.contains("no anomalies found"), model == "read-committed", "{text}");
    }
}

#[test]
fn reasons_keep_their_type_when_they_mention_a_clock() {
    let mut run = Run::new();
    clocks::record(&mut run.history, Time::ZERO, "n0", ClockError::in_seconds(-1.0, 0.0));
    (0..2).for_each(|_| then(&mut run, 0, "generate", Json::Null, json!(7)));
    assert_contains(&printed(&run, UniqueIds), "n0's wall clock was");
    assert_eq!(explain(&run, UniqueIds).of::<DuplicatedId>().len(), 1);
}

#[test]
fn a_liveness_check_does_not_hide_the_broadcast_values() {
    let mut run = Run::new();
    liveness::record(&mut run.history, Time::ZERO, &["n0", "n1"], Duration::from_secs(5));
    run.broadcast_ok(1..2, 0);
    let results = run.check(Broadcast).workload;
    assert!(results.more_edn().iter().any(|(key, _)| *key == "liveness"));
    assert!(results.values().is_some());
    assert!(results.operation().is_some());
}

#[test]
fn failed_requests_are_explained_before_a_second_anomaly() {
    let mut run = Run::new();
    run.availability = Some(Availability::Total);
    for steps in [json!([["w", 1, 1]]), json!([["r", 1, null]]), json!([["w", 2, 1], ["r", 2, 7]])]
    {
        then(&mut run, 0, "txn", steps.clone(), steps);
    }
    let unanswered = run.invoke_json(100, 0, "txn", json!([["w", 3, 1]]));
    run.info(200, unanswered, Failure::Timeout);
    assert_eq!(
        nouns(&run, TxnRwRegister)[..3],
        ["unwritten value", "failed request", "inconsistent read"]
    );
}

#[test]
fn an_unanswered_final_poll_comes_first_unless_another_node_missed_the_message_too() {
    let mut run = Run::new();
    then(&mut run, 0, "send", json!([["send", "a", 1]]), json!([["send", "a", [0, 1]]]));
    let poll = |run: &mut Run, ms, node: usize| {
        let request = Value::Json(json!([["poll"]]));
        run.history.invoke(Time::from_millis(ms), node as u64, node, "poll", request, true)
    };
    let unanswered = poll(&mut run, 100, 0);
    run.info(200, unanswered, Failure::Timeout);
    assert_eq!(nouns(&run, Kafka), ["failed final request", "unseen message"]);
    let answered = poll(&mut run, 300, 1);
    run.ok(301, answered, json!([["poll", {}]]));
    assert_eq!(nouns(&run, Kafka), ["unseen message", "failed final request"]);
}

#[test]
fn a_violation_does_not_hide_a_node_that_has_stopped() {
    let mut run = Run::new();
    then(&mut run, 0, "txn", json!([["r", 1, null]]), json!([["r", 1, 7]]));
    then(
        &mut run,
        0,
        "txn",
        json!([["w", 2, 1], ["r", 2, null]]),
        json!([["w", 2, 1], ["r", 2, 7]]),
    );
    for ms in [100, 200, 300] {
        let unanswered = run.invoke_json(ms, 0, "txn", json!([["w", 3, ms]]));
        run.info(ms + 50, unanswered, Failure::Timeout);
    }
    assert_eq!(nouns(&run, TxnRwRegister)[1], "liveness violation");
}
