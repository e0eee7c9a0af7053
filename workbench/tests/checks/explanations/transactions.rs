//! The explanations of transactions' anomalies.

use serde_json::{Value as Json, json};
use world::checker::{Availability, Finding, Verdict};
use world::record::history::{Failure, Value};
use world::time::Time;
use world::workload::WorkloadKind::{TxnListAppend, TxnRwRegister};

use super::{nouns, printed, then, transaction};
use crate::checks::run::{Run, nodes};
use crate::support::assert_contains;

/// Reads key 5 at every node, after a write of 1 that got no reply. n0 returns `first`, and the other nodes return 1.
fn final_reads_after_a_timeout(first: Option<Json>) -> String {
    let mut run = Run::new();
    run.options = serde_json::from_value(json!({"final-reads": true})).unwrap();
    run.invoke_json(0, 20, "txn", json!([["w", 5, 1]]));
    for node in 0..nodes().count() {
        let (ms, read) = (10 + node as i64, Value::Json(json!([["r", 5, null]])));
        let read = run.history.invoke(Time::from_millis(ms), node as u64, node, "txn", read, true);
        if let Some(value) = if node == 0 { first.clone() } else { Some(json!(1)) } {
            run.ok(ms, read, json!([["r", 5, value]]));
        }
    }
    printed(&run, TxnRwRegister)
}

#[test]
fn final_reads_are_called_the_same_only_if_they_are() {
    for (first, words) in [
        (Some(json!(1)), "1 key, the same at every node"),
        (Some(json!(null)), "1 key; 1 may have changed between the reads"),
        (None, "1 key; 1 could not be read at every node"),
    ] {
        assert_contains(&final_reads_after_a_timeout(first), words);
    }
}

#[test]
fn divergence_is_reported_as_disagreement_on_a_key() {
    let mut run = Run::new();
    run.options = serde_json::from_value(json!({"final-reads": true})).unwrap();
    let write = run.invoke_json(0, 0, "txn", json!([["w", 5, 1]]));
    run.acknowledge(1, write);
    for (node, value) in [(0, json!(1)), (1, json!(null))] {
        let (at, read) = (Time::from_millis(10), Value::Json(json!([["r", 5, null]])));
        let read = run.history.invoke(at, node as u64, node, "txn", read, true);
        run.ok(10, read, json!([["r", 5, value]]));
    }
    let printed = printed(&run, TxnRwRegister);
    assert_contains(&printed, "Nodes disagree on key 5 (not checked by Maelstrom)");
    assert!(printed.contains("1 diverged key") && !printed.contains("(diverged)"), "{printed}");
    let tile = &run.check(TxnRwRegister).workload.tiles()[0];
    assert_eq!((&*tile.number, &*tile.words), ("2", "that strict-serializable or a flag forbids"));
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
