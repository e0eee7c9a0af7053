//! Summaries and explanations of hand-made runs name only the causes that the record supports.

use serde_json::{Value as Json, json};
use workbench::output::seed_outcome::{PartitionOutcome, SeedOutcome};
use workbench::output::summary::{outage_entry, summary};
use workbench::output::tally::Tally;
use world::checker::{Availability, Verdict};
use world::network::partition::PartitionShape;
use world::record::history::{Failure, Value};
use world::record::outages::{self, Verb};
use world::time::Time;
use world::workload::WorkloadKind::{
    self, Broadcast, Echo, GCounter, GSet, Kafka, TxnRwRegister, UniqueIds,
};

use crate::checks::counter::final_read;
use crate::checks::run::{Run, nodes};

/// The summary and the explanation of a run without messages, on one line.
pub fn printed(run: &Run, workload: WorkloadKind) -> String {
    printed_with(run, workload, "")
}

fn printed_with(run: &Run, workload: WorkloadKind, journal: &str) -> String {
    let results = run.check(workload);
    let journal: String = journal.lines().map(|line| format!("{line}\n")).collect();
    let explanation = results.explain(&nodes(), &run.history, journal.as_bytes()).unwrap();
    unwrapped(&(summary(&results, &[]) + &explanation.in_words(&[])))
}

fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub fn assert_contains(text: &str, words: &str) {
    assert!(text.contains(words), "no `{words}` in: {text}");
}

pub fn nemesis(run: &mut Run, ms: i64, verb: Verb, nodes: &[&str]) {
    let hit: Vec<_> = nodes.iter().map(|node| (*node, None)).collect();
    outages::record(&mut run.history, Time::from_millis(ms), verb, json!(nodes), &hit);
}

/// Kills a node, and restarts it 100 ms later.
fn restart(run: &mut Run, ms: i64, node: &str) {
    nemesis(run, ms, Verb::Kill, &[node]);
    nemesis(run, ms + 100, Verb::Start, &[node]);
}

/// n0 acknowledges a message for key 1.
fn send(run: &mut Run, ms: i64, message: u64, offset: i64) {
    let send = run.invoke_json(ms, 0, "send", json!([["send", "1", message]]));
    run.ok(ms, send, json!([["send", "1", [offset, message]]]));
}

fn final_poll(run: &mut Run, node: usize, messages: Json) {
    let (at, poll) = (Time::from_millis(9_000), Value::Json(json!([["poll"]])));
    let assign =
        run.history.invoke(at, node as u64, node, "assign", Value::Json(json!(["1"])), true);
    run.acknowledge(9_000, assign);
    let poll = run.history.invoke(at, node as u64, node, "poll", poll, true);
    run.ok(9_000, poll, json!([["poll", {"1": messages}]]));
}

/// A run in which n0 is paused, and then acknowledges a message.
fn paused_before_a_send() -> Run {
    let mut run = Run::new();
    nemesis(&mut run, 100, Verb::Pause, &["n0"]);
    nemesis(&mut run, 200, Verb::Resume, &["n0"]);
    send(&mut run, 500, 1, 0);
    run
}

#[test]
fn an_unseen_message_is_explained_by_a_kill_after_its_send() {
    // The second node may be the leader, to which n0 had forwarded the message.
    for killed in ["n0", "n1"] {
        let mut run = paused_before_a_send();
        restart(&mut run, 1_000, killed);
        final_poll(&mut run, 0, json!([]));
        let printed = printed(&run, Kafka);
        assert_contains(
            &printed,
            &format!("{killed} was killed at 1.000 s and restarted at 1.100 s"),
        );
        assert!(!printed.contains("paused"), "{printed}");
    }
}

#[test]
fn a_message_missing_from_one_node_is_explained_by_that_nodes_kill() {
    let mut run = paused_before_a_send();
    for ms in [1_000, 2_000, 3_000] {
        restart(&mut run, ms, "n0");
    }
    restart(&mut run, 4_000, "n1");
    final_poll(&mut run, 0, json!([[0, 1]]));
    final_poll(&mut run, 1, json!([]));
    assert_contains(&printed(&run, Kafka), "n1 was killed at 4.000 s");
}

#[test]
fn a_later_kill_of_the_reader_is_shown_if_a_value_may_have_arrived_encoded() {
    let mut run = Run::new();
    run.broadcast_ok(0..1, 0);
    restart(&mut run, 1_000, "n1");
    run.final_read_ok(9_000..9_001, 1, &[]);
    let journal =
        r#"{"id":0,"src":"n0","dest":"n1","sent":5,"delivered":5,"body":{"data":"WzBd"}}"#;
    assert_contains(&printed_with(&run, Broadcast, journal), "n1 was killed at 1.000 s");
}

#[test]
fn an_unreplicated_add_is_explained_by_the_kill_of_its_node() {
    let mut run = Run::new();
    let add = run.invoke_json(0, 0, "add", json!(2));
    run.acknowledge(1, add);
    restart(&mut run, 1_000, "n0");
    final_read(&mut run, 1, 0);
    assert_contains(&printed(&run, GCounter), "n0 was killed at 1.000 s");
}

#[test]
fn an_apparent_skip_is_explained_by_the_duplicated_message() {
    let mut run = Run::new();
    final_poll(&mut run, 0, json!([[0, 1], [1, 2], [2, 2]]));
    let results = run.check(Kafka);
    let explanation = results.explain(&nodes(), &run.history, "".as_bytes()).unwrap();
    let skip = explanation.paragraphs(&[]).find(|why| why.heading.contains("skipped")).unwrap();
    assert_contains(
        &skip.lines.concat(),
        "message 2 has several offsets, and the checker places it at offset 2",
    );
}

#[test]
fn a_node_with_two_wrong_final_reads_is_named_once() {
    let mut run = Run::new();
    let add = run.invoke_json(0, 0, "add", json!(2));
    run.acknowledge(1, add);
    final_read(&mut run, 1, 0);
    final_read(&mut run, 4, 0);
    assert_contains(&printed(&run, GCounter), "Why n1 returned a final sum of 0, not 2");
}

fn generated(ids: impl IntoIterator<Item = Json>) -> String {
    let mut run = Run::new();
    for (ms, id) in (0..).zip(ids) {
        let generate = run.invoke_json(ms, 0, "generate", json!(null));
        run.ok(ms, generate, id);
    }
    printed(&run, UniqueIds)
}

/// 1790000000123456789 after a conversion to a float.
const ROUNDED: i64 = 1_790_000_000_123_456_800;

#[test]
fn duplicated_ids_that_look_rounded_get_a_hint() {
    let advice = "above 2^53 and look rounded to 64-bit floats: send them as strings";
    assert_contains(&generated([ROUNDED; 2].map(Json::from)), advice);
    assert_contains(&generated([ROUNDED; 2].map(|id| json!(["n0", id]))), advice);
    for ids in [[ROUNDED, ROUNDED, ROUNDED + 1], [7, 7, ROUNDED]] {
        assert!(!generated(ids.map(Json::from)).contains("rounded"), "{ids:?}");
    }
}

#[test]
fn shared_offsets_that_look_rounded_get_a_hint() {
    for (offset, is_rounded) in [(ROUNDED, true), (ROUNDED + 1, false), (7, false)] {
        let mut run = Run::new();
        send(&mut run, 1, 1, offset);
        send(&mut run, 2, 2, offset);
        assert_eq!(printed(&run, Kafka).contains("look rounded"), is_rounded, "{offset}");
    }
}

#[test]
fn a_rounded_echo_gets_a_hint() {
    for (returned, is_rounded) in [(ROUNDED, true), (ROUNDED / 2, false)] {
        let mut run = Run::new();
        let echo = run.invoke_json(0, 0, "echo", json!(ROUNDED - 11));
        run.ok(1, echo, json!(returned));
        assert_eq!(printed(&run, Echo).contains("was rounded"), is_rounded, "{returned}");
    }
}

#[test]
fn only_numeric_ids_have_a_range() {
    assert_contains(&generated((1..=100).map(Json::from)), "from 1 to 100");
    let strings = generated((1..=100).map(|count| json!(format!("n0-{count}"))));
    assert_contains(&strings, r#"such as "n0-1" and "n0-99""#);
}

#[test]
fn values_read_too_early_are_distinguished_from_values_never_sent() {
    for (workload, f, done) in [(Broadcast, "broadcast", "broadcast"), (GSet, "add", "added")] {
        let mut run = Run::new();
        let read = run.read(0, 0);
        run.returned(1, read, [json!(0), json!(1)]);
        let add = run.invoke_json(2, 0, f, json!(0));
        run.acknowledge(3, add);
        let printed = printed(&run, workload);
        assert_contains(&printed, &format!("n0 returned values before they were {done}: 0 n0"));
        assert_contains(&printed, &format!("n0 returned values that were never {done}: 1 "));
    }
}

#[test]
fn the_summary_says_why_fewer_values_are_lost_than_missing() {
    let mut run = Run::new();
    (0..3).for_each(|ms| run.broadcast_ok(ms..ms, 0));
    run.final_read_ok(10..11, 1, &[]);
    run.final_read_ok(12..13, 2, &[0, 1]);
    let words = "3 values are missing from some node; Maelstrom counts as lost only the 1 missing from the \
                 run's last read";
    assert_contains(&printed(&run, Broadcast), words);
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

#[test]
fn a_skip_after_a_rejected_commit_is_explained() {
    let mut run = Run::new();
    (1..=3).for_each(|message| send(&mut run, message, message as u64, message - 1));
    for offset in 0..3 {
        let poll = run.invoke_json(10 + offset, 1, "poll", json!([["poll"]]));
        match offset {
            1 => run.fail(10 + offset, poll, Failure::Reply { code: json!(11), text: "".into() }),
            _ => run.ok(10 + offset, poll, json!([["poll", {"1": [[offset, offset + 1]]}]])),
        }
    }
    assert_contains(&printed(&run, Kafka), "the client's poll failed at 0.011 s");
}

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
fn a_route_around_a_partition_is_credited_only_if_partitions_explain_the_failures() {
    let outcome = |verdict, lost, kills, dropped| SeedOutcome {
        verdict: Some(verdict),
        lost,
        kills,
        partitions: vec![PartitionOutcome {
            shape: PartitionShape::MajoritiesRing,
            sides: String::new(),
            from: Time::ZERO,
            until: None,
            dropped,
            delivered_before_heal: dropped,
        }],
        ..SeedOutcome::default()
    };
    for (lost, kills, dropped, is_credited) in
        [(1, 0, 5, true), (1, 1, 5, false), (0, 0, 5, false), (1, 0, 0, false)]
    {
        let mut tally = Tally::default();
        tally.add(outcome(Verdict::Invalid, lost, kills, dropped));
        tally.add(outcome(Verdict::Valid, 0, kills, 5));
        let summary = unwrapped(&tally.summary(|_| String::new()));
        assert_eq!(summary.contains("around the partition"), is_credited, "{summary}");
    }
}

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
