//! The explanations of failed requests, which are the same in every workload.

use serde_json::json;
use workbench::output::summary::outage_entry;
use world::checker::Availability;
use world::record::history::{Failure, Value};
use world::record::outages::{self, Verb};
use world::workload::WorkloadKind::{LinKv, UniqueIds};

use super::{printed, printed_with};
use crate::checks::run::{Run, nemesis};
use crate::support::{assert_contains, unwrapped};

/// n0 is killed and never restarted. A request to n0 times out, and then a request to n1.
fn two_timeouts() -> Run {
    let mut run = Run::new();
    let served = run.invoke(0, 2, "generate", Value::None);
    run.ok(1, served, json!(1));
    nemesis(&mut run, 500, Verb::Kill, &["n0"]);
    let to_n0 = run.invoke(1_000, 0, "generate", Value::None);
    let to_n1 = run.invoke(2_000, 1, "generate", Value::None);
    run.info(6_000, to_n0, Failure::Timeout);
    run.info(7_000, to_n1, Failure::Timeout);
    run
}

#[test]
fn the_first_unexcused_failure_is_explained() {
    let mut run = two_timeouts();
    assert!(!printed(&run, UniqueIds).contains("How a request"), "failures are allowed");
    run.availability = Some(Availability::Total);
    assert_contains(&printed(&run, UniqueIds), "request to n0 failed generate was sent at 1.000 s");
    assert_contains(&printed(&run, UniqueIds), "killed at 0.500 s not shown: 1 later failure");
    run.targets.excuse_outages = true;
    assert_contains(&printed(&run, UniqueIds), "request to n1 failed generate was sent at 2.000 s");
}

#[test]
fn an_error_that_may_be_correct_is_explained_only_if_nothing_else_has_failed() {
    let mut run = Run::new();
    run.availability = Some(Availability::Total);
    let write = run.invoke_json(0, 0, "write", json!([0, 1]));
    run.ok(1, write, json!([0, 1]));
    let cas = run.invoke_json(1_000, 0, "cas", json!([0, [2, 3]]));
    run.fail(1_001, cas, Failure::Reply { code: 22.into(), text: String::new() });
    assert_contains(&printed(&run, LinKv), "request to n0 failed cas");

    let read = run.invoke_json(2_000, 1, "read", json!([1, null]));
    run.fail(2_001, read, Failure::Reply { code: 22.into(), text: String::new() });
    assert_contains(&printed(&run, LinKv), "request to n1 failed read");
}

#[test]
fn a_failed_request_mentions_the_outage_of_a_peer_only_if_its_node_sent_something() {
    let mut run = two_timeouts();
    (run.targets.max_failures, run.targets.excuse_outages) = (Some(0), true);
    let with_read_at = |seconds: u64| {
        let (at, body) = (seconds * 1_000_000_000, json!({"type": "read"}));
        let read = format!(
            r#"{{"id":0,"src":"n1","dest":"lin-kv","sent":{at},"delivered":{at},"body":{body}}}"#
        );
        printed_with(&run, UniqueIds, &read)
    };
    let failure = "it failed at 7.000 s: no answer in time";
    assert_contains(
        &with_read_at(3),
        &format!("n1 sent read (1 message to lin-kv) {failure} n0 was killed"),
    );
    for outside in [1, 7] {
        assert!(with_read_at(outside).ends_with(&format!("sent at 2.000 s {failure}")));
    }
}

#[test]
fn messages_after_the_answer_do_not_count_for_a_failed_request() {
    let line = |id: u64, seconds: u64, src: &str, dest: &str, kind: &str| {
        let (at, body) = (seconds * 1_000_000_000, json!({"type": kind}));
        json!({"id": id, "src": src, "dest": dest, "sent": at, "delivered": at, "body": body})
            .to_string()
    };
    let error = Failure::Reply { code: json!(11), text: "no leader".into() };
    let body = json!({"type": "generate_ok"}).to_string();
    let malformed = Failure::Malformed { text: "no id".into(), kind: "no id".into(), body };

    for (failure, answer) in [(error, "error"), (malformed, "generate_ok")] {
        let mut run = Run::new();
        run.availability = Some(Availability::Total);
        let request = run.invoke(1_000, 1, "generate", Value::None);
        run.fail(2_000, request, failure);
        let journal = [
            line(0, 1, "c1", "n1", "generate"),
            line(1, 2, "n1", "c2", "error"),
            // An operation may consist of several requests, such as a poll and a commit.
            line(2, 2, "n1", "c1", "earlier_request_ok"),
            line(3, 2, "n1", "n0", "ask"),
            line(4, 2, "n1", "c1", answer),
            line(5, 2, "n1", "n0", "ask"),
        ];
        assert_contains(
            &printed_with(&run, UniqueIds, &journal.join("\n")),
            "n1 sent ask (1 message to n0)",
        );
    }
}

#[test]
fn only_delivered_replies_count_as_a_polling_loop() {
    let mut run = two_timeouts();
    (run.targets.max_failures, run.targets.excuse_outages) = (Some(0), true);
    let with_replies = |fate: &str| {
        let (at, mut journal) = (3_000_000_000_u64, String::new());
        for id in 0..5 {
            let (read, ok) = (json!({"type": "read", "msg_id": id}), json!({"in_reply_to": id}));
            let read = json!({"id": 2 * id, "src": "n1", "dest": "lin-kv", "sent": at, "delivered": at, "body": read});
            let ok = json!({"id": 2 * id + 1, "src": "lin-kv", "dest": "n1", "sent": at, fate: at, "body": ok});
            journal += &format!("{read}\n{ok}\n");
        }
        printed_with(&run, UniqueIds, &journal)
    };
    assert_contains(&with_replies("delivered"), ", 5 times");
    assert!(!with_replies("lost").contains(", 5 times"));
}

#[test]
fn the_outages_row_names_each_node_once_in_natural_order() {
    let mut run = Run::new();
    for nodes in [&["n2"][..], &["n19", "n2", "n20"]] {
        nemesis(&mut run, 100, Verb::Pause, nodes);
        nemesis(&mut run, 100, Verb::Resume, nodes);
    }
    let row = outage_entry(&outages::outages(&run.history));
    assert_eq!(unwrapped(&row), "Outages 0.100 s to 0.100 s, paused: n2, n19 and n20");
}
