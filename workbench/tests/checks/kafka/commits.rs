//! The rules for committed offsets.

use std::io;

use serde_json::{Value as Json, json};
use world::names::NodeNames;
use world::record::history::Kind;
use world::workload::WorkloadResults;

use crate::checks::kafka::histories::Logs;

/// A log of four messages. Process 0 commits offset 2 with a poll, and then process 1 commits offset 1.
fn committed() -> Logs {
    let mut logs = Logs::default();
    (0..4).for_each(|offset| logs.send(0, "1", offset + 1, offset as i64));
    logs.poll(0, json!({"1": [[0, 1], [1, 2], [2, 3]]}));
    logs.poll(1, json!({"1": [[0, 1], [1, 2]]}));
    logs
}

/// The anomalies if a node then lists these offsets, ignoring that the newest message was never read.
fn errors(mut logs: Logs, listed: Json) -> String {
    logs.resume(2, &["1"], listed);
    logs.errors().replace("1 unseen", "").trim_end_matches(", ").to_owned()
}

#[test]
fn either_the_last_or_the_highest_commit_may_be_listed() {
    for listed in [1, 2] {
        assert_eq!(errors(committed(), json!({"1": listed})), "", "{listed}");
    }
    for listed in [json!({"1": 0}), json!({"2": 0}), json!({})] {
        assert_eq!(errors(committed(), listed.clone()), "1 forgotten-commit", "{listed}");
    }
    assert_eq!(errors(committed(), json!({"1": 3})), "1 made-up-commit");
}

#[test]
fn a_commit_that_another_client_has_superseded_may_not_be_listed() {
    let superseded = || {
        let mut logs = committed();
        logs.poll(0, json!({"1": [[3, 4]]}));
        logs
    };
    assert_eq!(errors(superseded(), json!({"1": 1})), "1 forgotten-commit");
    assert_eq!(errors(superseded(), json!({"1": 3})), "");
}

#[test]
fn either_of_two_concurrent_commits_may_be_listed() {
    let mut logs = Logs::default();
    (0..2).for_each(|offset| logs.send(0, "1", offset + 1, offset as i64));
    let [lower, higher] = [0, 1].map(|process| logs.invoke(process, "poll", json!([["poll"]])));
    logs.complete(lower, Ok(json!([["poll", {"1": [[0, 1]]}]])));
    logs.complete(higher, Ok(json!([["poll", {"1": [[0, 1], [1, 2]]}]])));
    assert_eq!(errors(logs, json!({"1": 0})), "");
}

#[test]
fn an_unacknowledged_commit_may_take_effect() {
    let mut logs = committed();
    let poll = logs.invoke(1, "poll", json!([["poll"]]));
    logs.complete(poll, Err(Kind::Info));
    assert_eq!(errors(logs, json!({"1": 3})), "");

    // A commit that is still in progress may count too.
    let mut logs = committed();
    let poll = logs.invoke(3, "poll", json!([["poll"]]));
    let listing = logs.invoke(2, "assign", json!(["1"]));
    logs.complete(listing, Ok(json!({"1": 0})));
    logs.complete(poll, Ok(json!([["poll", {"1": [[0, 1]]}]])));
    assert_eq!(logs.errors(), "1 unseen");
}

#[test]
fn a_key_without_commits_may_be_omitted() {
    let mut logs = Logs::default();
    logs.send(0, "1", 1, 0);
    logs.resume(0, &["1"], json!({}));
    logs.resume(1, &["1"], json!({"1": 0}));
    assert_eq!(logs.errors(), "1 unseen");
    logs.resume(2, &["1"], json!({"1": 1}));
    assert_eq!(logs.errors(), "1 made-up-commit, 1 unseen");
}

#[test]
fn the_reason_says_who_forgot_which_commit() {
    let mut logs = committed();
    logs.poll(0, json!({"1": [[3, 4]]}));
    logs.resume(3, &["1"], json!({"1": 0}));
    logs.resume(2, &["1"], json!({"1": 9}));
    let nodes = NodeNames::numbered(2);
    let explanation = logs.results().explain(&nodes, &logs.history, &mut io::empty()).unwrap();
    let words = explanation.paragraphs(&[]).map(|reason| {
        let grid = reason.grid.map(|grid| grid.to_string()).unwrap_or_default();
        format!("{}\n  {}\n{grid}", reason.heading, reason.lines.join("\n  "))
    });
    insta::assert_snapshot!(words.collect::<Vec<_>>().join("\n"), @r"
    n1 missed the latest commit of key 1
      n0 acknowledged the commit of offset 3 at 0.014 s
      n1 listed offset 0 as committed at 0.016 s
      a client that resumes from there processes messages a second time
    offset         0  1  2  3
    committed      ·  ·  ·  ×
    listed by n1  ×!  ·  ·  ·

    n0 listed an offset of key 1 that was never committed
      no client had committed an offset above 3 by then
      n0 listed offset 9 as committed at 0.018 s
      a client that resumes from there skips messages
    offset        3   9
    committed     ×   ·
    listed by n0  ·  ×!
    ");
}

#[test]
fn the_table_shows_the_committed_and_the_listed_offset_even_if_they_are_long() {
    let first = 1_700_000_000_000_i64;
    let entries: Vec<(i64, u64)> = (first..).zip(1..=6).collect();
    let mut logs = Logs::default();
    entries.iter().for_each(|(offset, message)| logs.send(0, "1", *message, *offset));
    logs.poll(0, json!({"1": entries}));
    logs.resume(1, &["1"], json!({"1": first}));
    let nodes = NodeNames::numbered(2);
    let explanation = logs.results().explain(&nodes, &logs.history, &mut io::empty()).unwrap();
    let words = explanation.in_words(&[]);
    assert_eq!(words.matches('×').count(), 2, "{words}");
}
