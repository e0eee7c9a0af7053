//! Tests the checks of final reads on small histories.

use serde_json::Value as Json;

use super::written::micro_operation;
use crate::record::history::{Failure, History, Kind, Value};
use crate::time::Time;
use crate::workload::txn::check::final_state;
use crate::workload::txn::check::transaction::Transactions;
use crate::workload::txn::objects::Objects;

/// Parses a run such as `5 n1 w x 1, r y - ; end n0 r x 1`: a transaction sent to n1 at 5 ms, then
/// a final read at n0. Each completes at once, and is ok unless `(fail)` or `(info)` follows it.
fn history(text: &str) -> History {
    let mut history = History::new();
    for (process, transaction) in (0..).zip(text.split(" ; ")) {
        let mut words = transaction.splitn(3, ' ');
        let at = words.next().expect("a time");
        let node = words.next().and_then(|node| node[1..].parse().ok()).expect("a node");
        let steps = words.next().expect("a transaction");
        let (steps, kind) = match steps.rsplit_once(" (") {
            Some((steps, "fail)")) => (steps, Kind::Fail),
            Some((steps, _)) => (steps, Kind::Info),
            None => (steps, Kind::Ok),
        };
        let steps = Value::Json(steps.split(", ").map(micro_operation).collect::<Json>());
        let time = Time::from_millis(at.parse().unwrap_or(20_000));
        let id = history.invoke(time, process, node, "txn", steps.clone(), at == "end");
        let outcome = if kind == Kind::Ok { Ok(steps) } else { Err((kind, Failure::Timeout)) };
        history.complete(id, time, outcome);
    }
    history
}

/// The names of the anomalies found in a run of two nodes.
fn found(objects: Objects, text: &str) -> String {
    let history = history(text);
    let transactions = Transactions::of(&history, objects == Objects::Lists);
    let endings = final_state::check(&history, &transactions, objects, 2);
    let found = endings.anomalies.into_iter().filter(|(_, evidence)| !evidence.is_empty());
    found.map(|(anomaly, _)| anomaly.name()).collect::<Vec<_>>().join(" ")
}

#[test]
fn final_reads_reveal_diverged_registers_and_lost_writes() {
    for (main_phase, n0, n1, expected) in [
        ("1 n0 w x 1 ; 2 n1 w x 2", "r x 2", "r x 2", ""),
        ("1 n0 w x 1 ; 2 n1 w x 2", "r x 2", "r x 1", "diverged"),
        ("1 n0 w x 1", "r x 1", "r x -", "diverged"),
        // n1 could not know of the first write.
        ("1 n0 w x 1 ; 2 n1 w x 2", "r x 1", "r x 1", ""),
        ("1 n0 w x 1 ; 2 n0 w x 2", "r x 1", "r x 1", "lost-write"),
        ("1 n0 w x 1 ; 2 n1 r x 1 ; 3 n1 w x 2", "r x 1", "r x 1", "lost-write"),
        ("1 n0 w x 1 ; 2 n1 r x 1 ; 2 n1 w x 2", "r x 1", "r x 1", ""),
        ("1 n0 w x 1 ; 2 n1 w x 2 ; 3 n1 r x 1", "r x 1", "r x 1", ""),
        ("1 n0 w x 1, w x 2", "r x 1", "r x 1", "lost-write"),
        ("1 n0 w x 1", "r x -", "r x -", "lost-write"),
        ("1 n0 w x 1 (info)", "r x -", "r x -", ""),
        ("1 n0 w x 1 (fail)", "r x 1", "r x 1", ""),
        ("1 n0 w x 1 (fail) ; 2 n0 r x 1 ; 3 n0 w x 2", "r x 1", "r x 1", ""),
        // We can't tell which of two equal writes survived.
        ("1 n0 w x 1 ; 2 n0 w x 2 ; 3 n0 w x 1", "r x 1", "r x 1", ""),
        // The indeterminate write may have executed between the two reads.
        ("1 n0 w x 1 ; 2 n0 w x 2 (info)", "r x 1", "r x 2", ""),
        ("1 n0 w x 1 ; 2 n0 w x 2 (info) ; 3 n0 r x 2", "r x 1", "r x 2", "diverged"),
    ] {
        let text = format!("{main_phase} ; end n0 {n0} ; end n1 {n1}");
        assert_eq!(found(Objects::Registers, &text), expected, "{text}");
    }
}

#[test]
fn interleaved_writes_form_a_cycle() {
    let two = "1 n0 w x 1, w y 1 ; 1 n1 w x 2, w y 2";
    let three = "1 n0 w x 1, w y 1 ; 1 n1 w y 2, w z 2 ; 1 n0 w z 3, w x 3";
    for (main_phase, end, expected) in [
        (two, "r x 1, r y 1", ""),
        (two, "r x 1, r y 2", "G0"),
        (three, "r x 1, r y 2, r z 3", "G0"),
        (three, "r x 3, r y 2, r z 3", ""),
        ("1 n0 w x 1, w y 1 (info) ; 1 n1 w x 2, w y 2", "r x 1, r y 2", "G0"),
        ("1 n0 w x 1, w y 1 (fail) ; 1 n1 w x 2, w y 2", "r x 1, r y 2", ""),
        ("1 n0 w x 1, w y 1 (info) ; 1 n1 w x 2, w y 2", "r x 2, r y 2", ""),
    ] {
        let text = format!("{main_phase} ; end n0 {end} ; end n1 {end}");
        assert_eq!(found(Objects::Registers, &text), expected, "{text}");
        let of_one_node = format!("{main_phase} ; end n0 {end}");
        assert_eq!(found(Objects::Registers, &of_one_node), "", "n1 has not answered");
    }
}

#[test]
fn final_reads_reveal_diverged_lists_and_lost_appends() {
    let appended = "1 n0 a x 1 ; 2 n1 a x 2";
    for (n0, n1, expected) in [
        ("r x [1 2]", "r x [1 2]", ""),
        ("r x [1 2]", "r x [1]", "diverged"),
        ("r x [1]", "r x [1]", "lost-write"),
        ("r x -", "r x []", "lost-write"),
    ] {
        let text = format!("{appended} ; end n0 {n0} ; end n1 {n1}");
        assert_eq!(found(Objects::Lists, &text), expected, "{text}");
    }
}

#[test]
fn without_final_reads_nothing_is_found() {
    assert_eq!(found(Objects::Registers, "1 n0 w x 1 ; 9 n0 r x - ; 9 n1 r x 1"), "");
}
