//! An explanation as text, as JSON and as a count, in any workload.

use std::io::Cursor;

use insta::assert_snapshot;
use serde_json::json;
use world::workload::WorkloadKind::{Broadcast, Echo, GCounter, UniqueIds};

use super::missing_values::{TOLD_N2, copy, forgotten_by_n1, missing_from_n1};
use super::{explain, explain_with};
use crate::checks::examples;
use crate::checks::run::{Run, nodes};

#[test]
fn a_valid_run_needs_neither_explanation_nor_journal() {
    for (run, workload) in [
        (examples::valid_echo(), Echo),
        (examples::valid_unique_ids(), UniqueIds),
        (examples::valid_broadcast(), Broadcast),
    ] {
        let explanation = explain_with(&run, workload, "no journal at all");
        assert!(explanation.is_empty());
        assert_eq!(explanation.in_words(&[]), "");
    }
}

#[test]
fn a_broken_journal_is_an_error() {
    let run = missing_from_n1();
    let results = run.check(Broadcast);
    assert!(results.explain(&nodes(), &run.history, Cursor::new("{\"id\":0}\n")).is_err());
}

/// A journal in which each node received the values of its final read.
fn what_was_read(run: &Run) -> String {
    let reads = run
        .history
        .pairs()
        .filter(|(_, invocation, _)| invocation.f == "read" && invocation.is_final);
    let told = reads.filter_map(|(operation, invocation, answered)| {
        let (node, at) = (&nodes()[operation.node], invocation.time.nanos());
        let values = &answered?.value;
        Some(format!(
            r#"{{"id":0,"src":"n9","dest":"{node}","sent":{at},"delivered":{at},"body":{{"values":{values}}}}}"#
        ))
    });
    told.collect::<Vec<_>>().join("\n")
}

#[test]
fn explanations_as_text_match_the_snapshot() {
    let ids = explain(&examples::invalid_unique_ids(), UniqueIds).in_words(&[]);
    let echo = explain(&examples::invalid_echo(), Echo).in_words(&[]);
    let run = examples::invalid_broadcast();
    let broadcast = explain_with(&run, Broadcast, &what_was_read(&run)).in_words(&[]);
    assert_snapshot!(format!("{ids}{echo}{broadcast}"));
}

#[test]
fn explanations_as_json_match_the_snapshot() {
    let dropped = copy(7, "n0", 4_000, r#","dropped":4062000000,"partition":0"#);
    let late = copy(8, "n2", 29_000, r#","duplicate":true"#);
    let ids = explain(&examples::invalid_unique_ids(), UniqueIds);
    let echo = explain(&examples::invalid_echo(), Echo);
    let broadcast = TOLD_N2.to_owned() + &dropped + &late;
    let broadcast = explain_with(&missing_from_n1(), Broadcast, &broadcast);
    let forgotten = explain(&forgotten_by_n1(), Broadcast);
    let all = json!([ids, echo, broadcast, forgotten].map(|explanation| explanation.to_json()));
    assert_snapshot!(serde_json::to_string_pretty(&all).unwrap());
}

#[test]
fn explanations_are_counted_with_the_nouns_of_their_workload() {
    for (run, workload, counts) in [
        (examples::invalid_echo(), Echo, "2 wrong echoes"),
        (examples::invalid_unique_ids(), UniqueIds, "2 duplicated ids and 1 failed request"),
        (examples::invalid_counter(), GCounter, "1 wrong sum"),
    ] {
        let explanation = explain(&run, workload);
        assert!(!explanation.is_empty());
        assert_eq!(explanation.counts(0..usize::MAX), counts);
    }
}
