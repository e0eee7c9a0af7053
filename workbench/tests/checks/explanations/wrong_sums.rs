//! Tests the explanations of wrong sums.

use std::io::Cursor;
use std::ops::Range;

use serde_json::{Value as Json, json};
use world::time::Time;
use world::workload::WorkloadKind::GCounter;
use world::workload::counter::WrongRead;
use world::workload::explanation::Reason;

use crate::checks::counter::{add, add_in_doubt, final_read};
use crate::checks::run::{Run, nodes};

/// Processes add these deltas concurrently, and are acknowledged at the end of `ms`.
fn add_together(run: &mut Run, ms: Range<i64>, deltas: &[(u64, i64)]) {
    let invoke_json =
        |&(process, delta): &(u64, i64)| run.invoke_json(ms.start, process, "add", json!(delta));
    let adds: Vec<_> = deltas.iter().map(invoke_json).collect();
    for (add, (_, delta)) in adds.into_iter().zip(deltas) {
        run.ok(ms.end, add, json!(delta));
    }
}

fn line(id: u64, src: &str, dest: &str, ms: u64, body: Json) -> String {
    let time = ms * 1_000_000;
    let line =
        json!({"id": id, "src": src, "dest": dest, "sent": time, "delivered": time, "body": body});
    format!("{line}\n")
}

fn explanation_text(run: &Run, journal: &str) -> String {
    let explanation = run.check(GCounter).explain(&nodes(), &run.history, Cursor::new(journal));
    let explanation = explanation.unwrap();
    explanation.in_words(&[])
}

/// A request to `seq-kv` and its immediate reply.
fn service_call(id: u64, node: &str, ms: u64, mut request: Json, mut reply: Json) -> String {
    request["msg_id"] = id.into();
    reply["in_reply_to"] = id.into();
    line(id, node, "seq-kv", ms, request) + &line(id + 1, "seq-kv", node, ms, reply)
}

fn read_sum() -> Json {
    json!({"type": "read", "key": "sum"})
}

/// The reply to a read of a missing key.
fn none() -> Json {
    json!({"type": "error", "code": 20})
}

fn write(key: &str, value: i64) -> Json {
    json!({"type": "write", "key": key, "value": value})
}

fn done() -> Json {
    json!({"type": "write_ok"})
}

fn holds(value: i64) -> Json {
    json!({"type": "read_ok", "value": value})
}

/// A read of the sum that finds `value`.
fn finds(value: i64) -> (Json, Json) {
    (read_sum(), holds(value))
}

/// A successful write of the sum.
fn sets(value: i64) -> (Json, Json) {
    (write("sum", value), done())
}

/// Requests to `seq-kv` and their replies, one per millisecond from 11 ms on.
fn exchanges(steps: &[(&str, (Json, Json))]) -> String {
    let exchange = |(position, (node, (request, reply))): (u64, &(&str, (Json, Json)))| {
        service_call(2 * position, node, 11 + position, request.clone(), reply.clone())
    };
    (0..).zip(steps).map(exchange).collect()
}

/// A run in which n0 stores two adds, and n1 returns `sum`. The journal has only the two writes.
fn stores_2_and_then_3(sum: i64) -> (Run, String) {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 0, 1);
    final_read(&mut run, 1, sum);
    let journal = service_call(1, "n0", 11, write("sum", 2), done())
        + &service_call(3, "n0", 21, write("sum", 3), done());
    (run, journal)
}

#[test]
fn a_lost_update_is_reported() {
    let mut run = Run::new();
    add_together(&mut run, 10..15, &[(0, 2), (1, 3)]);
    final_read(&mut run, 1, 3);
    final_read(&mut run, 0, 3);
    let (read, write) = (read_sum(), |value| write("sum", value));
    let journal = [
        service_call(1, "n0", 11, read.clone(), none()),
        service_call(3, "n1", 12, read, none()),
        service_call(5, "n0", 13, write(2), done()),
        service_call(7, "n1", 14, write(3), done()),
    ];
    insta::assert_snapshot!(explanation_text(&run, &journal.concat()).replace("seq-kv", "lin-kv"));
}

#[test]
fn an_add_that_is_counted_twice_is_named() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    final_read(&mut run, 1, 4);
    let count = json!({"type": "count", "delta": 2});
    let journal = line(1, "n0", "n1", 11, count.clone()) + &line(2, "n0", "n1", 900, count);
    insta::assert_snapshot!(explanation_text(&run, &journal));
}

#[test]
fn an_add_that_never_reached_a_node_is_named() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 0, 1);
    final_read(&mut run, 1, 2);
    let journal = line(1, "n0", "n1", 11, json!({"type": "count", "delta": 2}));
    insta::assert_snapshot!(explanation_text(&run, &journal));
}

#[test]
fn a_stale_read_from_a_service_is_reported() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 0, 1);
    final_read(&mut run, 1, 2);
    let cas = |from, to, number| json!({"type": "cas", "key": "sum", "from": from, "to": to, "msg_id": number});
    let done = |number| json!({"type": "cas_ok", "in_reply_to": number});
    let journal = [
        line(1, "n0", "seq-kv", 11, cas(0, 2, 1)),
        line(2, "seq-kv", "n0", 11, done(1)),
        line(3, "n0", "seq-kv", 21, cas(2, 3, 2)),
        line(4, "seq-kv", "n0", 21, done(2)),
        line(5, "n1", "seq-kv", 30_000, json!({"type": "read", "key": "sum", "msg_id": 9})),
        line(6, "seq-kv", "n1", 30_000, json!({"type": "read_ok", "value": 2, "in_reply_to": 9})),
    ];
    insta::assert_snapshot!(explanation_text(&run, &journal.concat()));
}

#[test]
fn only_the_first_reply_to_a_duplicated_read_counts() {
    let (run, stored) = stores_2_and_then_3(2);
    let read = line(5, "n1", "seq-kv", 30_000, json!({"type": "read", "key": "sum", "msg_id": 9}));
    let reply = |id, value| {
        line(
            id,
            "seq-kv",
            "n1",
            30_000,
            json!({"type": "read_ok", "value": value, "in_reply_to": 9}),
        )
    };
    let journal = [stored, read.repeat(2), reply(6, 2), reply(7, 3)];
    let text = explanation_text(&run, &journal.concat());
    assert!(text.contains("n1's read of") && !text.contains("but returned"), "{text}");
}

#[test]
fn a_late_reply_to_an_earlier_read_is_not_the_last_read() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 0, 1);
    add(&mut run, 40, 0, 4);
    final_read(&mut run, 1, 3);
    let late = json!({"id": 4, "src": "seq-kv", "dest": "n1", "sent": 15_000_000, "delivered": 35_000_000,
        "body": {"type": "read_ok", "value": 2, "in_reply_to": 3}});
    let journal = [
        service_call(1, "n0", 11, write("sum", 2), done()),
        line(3, "n1", "seq-kv", 15, json!({"type": "read", "key": "sum", "msg_id": 3})),
        format!("{late}\n"),
        service_call(5, "n0", 21, write("sum", 3), done()),
        service_call(7, "n1", 30, read_sum(), holds(3)),
        service_call(9, "n0", 41, write("sum", 7), done()),
    ];
    let text = explanation_text(&run, &journal.concat());
    assert!(text.contains("at 0.030 s, was 3") && !text.contains("but returned"), "{text}");
}

#[test]
fn a_read_that_is_executed_after_its_retry_is_not_the_last_read() {
    let (run, stored) = stores_2_and_then_3(2);
    let delayed = json!({"id": 5, "src": "n1", "dest": "seq-kv", "sent": 25_000_000, "delivered": 35_000_000,
        "body": {"type": "read", "key": "sum", "msg_id": 5}});
    let journal = [
        stored,
        format!("{delayed}\n"),
        service_call(6, "n1", 30, read_sum(), holds(2)),
        line(8, "seq-kv", "n1", 35, json!({"type": "read_ok", "value": 3, "in_reply_to": 5})),
    ];
    let text = explanation_text(&run, &journal.concat());
    assert!(text.contains("at 0.030 s, was 2") && !text.contains("but returned"), "{text}");
}

#[test]
fn no_read_is_blamed_if_the_node_has_read_several_values() {
    let (run, stored) = stores_2_and_then_3(1);
    let reads = service_call(5, "n1", 30_000, read_sum(), holds(2))
        + &service_call(7, "n1", 30_001, read_sum(), holds(3));
    let text = explanation_text(&run, &(stored + &reads));
    assert!(text.contains("final read") && !text.contains("had read"), "{text}");
}

#[test]
fn no_key_is_blamed_for_not_being_read() {
    let (run, stored) = stores_2_and_then_3(0);
    let others = service_call(5, "n0", 22, write("sync-n0", 77), done())
        + &service_call(7, "n1", 30_000, json!({"type": "read", "key": "n1"}), none());
    let text = explanation_text(&run, &(stored + &others));
    assert!(text.contains("final read") && !text.contains("sync-n0"), "{text}");
}

/// n0 and n1 both add 1. n1 then overwrites n0's add, or ignores that its `cas` failed.
#[test]
fn a_sync_key_that_is_written_before_an_add_is_stored_is_not_blamed() {
    let mut run = Run::new();
    add_together(&mut run, 10..20, &[(0, 1), (1, 1)]);
    final_read(&mut run, 0, 1);
    let cas = json!({"type": "cas", "key": "sum", "from": 0, "to": 1});
    let fails = |code: u32| (cas.clone(), json!({"type": "error", "code": code}));
    for update in [sets(1), fails(22), fails(20)] {
        let sync = (write("sync", 1), done());
        let steps =
            [("n1", sync), ("n1", finds(0)), ("n0", finds(0)), ("n0", sets(1)), ("n1", update)];
        let journal = exchanges(&steps) + &service_call(20, "n0", 30_000, read_sum(), holds(1));
        let text = explanation_text(&run, &journal);
        assert!(text.contains("Why n0 returned"), "{text}");
        assert!(!text.contains("never read"), "{text}\n{journal}");
    }
}

/// n0 returns its own 2, and the 1 that it reads. n1's write of 3 has overtaken its earlier write of 1.
#[test]
fn a_node_that_knows_its_own_total_is_not_blamed_for_not_reading_it() {
    let mut run = Run::new();
    add_together(&mut run, 10..20, &[(0, 2), (1, 1), (4, 2)]);
    final_read(&mut run, 0, 3);
    let steps = [("n0", (write("n0", 2), done())), ("n1", sets(3)), ("n1", sets(1))];
    // n0 reads either for the client, or earlier in the background.
    for ms in [30_000, 100] {
        let journal = exchanges(&steps) + &service_call(20, "n0", ms, read_sum(), holds(1));
        let text = explanation_text(&run, &journal);
        assert!(text.contains("Why n0 returned") && !text.contains("never read"), "{text}");
    }
}

#[test]
fn a_lost_update_is_blamed_rather_than_a_sync_key_that_ends_an_add() {
    let mut run = Run::new();
    add_together(&mut run, 10..20, &[(0, 1), (1, 1)]);
    final_read(&mut run, 0, 1);
    let sync = (write("sync", 1), done());
    let steps =
        [("n1", finds(0)), ("n0", finds(0)), ("n0", sets(1)), ("n1", sets(1)), ("n1", sync)];
    let journal = exchanges(&steps) + &service_call(20, "n0", 30_000, read_sum(), holds(1));
    let text = explanation_text(&run, &journal).replace("\n    ", " ");
    assert!(text.contains("+1 was lost") && !text.contains("never read"), "{text}");
}

/// n1 ignores that its `cas` failed. It writes its sync key either at the end of that add, or later for a read.
/// Another write of that key is lost.
#[test]
fn a_sync_key_does_not_hide_that_a_node_ignored_a_failed_cas() {
    let mut run = Run::new();
    add_together(&mut run, 10..20, &[(0, 1), (1, 1)]);
    final_read(&mut run, 0, 1);
    let cas = json!({"type": "cas", "key": "sum", "from": 0, "to": 1});
    let stored = exchanges(&[
        ("n0", (cas.clone(), json!({"type": "cas_ok"}))),
        ("n1", (cas, json!({"type": "error", "code": 22}))),
    ]);
    let lost = json!({"id": 8, "src": "n1", "dest": "seq-kv", "sent": 13_000_000, "lost": 13_000_000,
        "body": {"type": "write", "key": "sync", "value": 7, "msg_id": 8}});
    for (ms, clue) in [(15, "but n1 added 0 at seq-kv"), (100, "seq-kv had rejected its cas")] {
        let sync = service_call(10, "n1", ms, write("sync", 1), done());
        let read = service_call(20, "n0", 30_000, read_sum(), holds(1));
        let journal = format!("{stored}{lost}\n{sync}{read}");
        let text = explanation_text(&run, &journal).replace("\n    ", " ");
        assert!(text.contains(clue) && !text.contains("never read"), "{text}");
    }
}

#[test]
fn an_unread_key_is_not_blamed_just_because_it_equals_the_shortfall() {
    let mut run = Run::new();
    add_together(&mut run, 10..15, &[(0, 1), (3, 1)]);
    // This add never ends, but n1's later write is no part of it.
    add_in_doubt(&mut run, 20, 1, 100);
    final_read(&mut run, 0, 1);
    let journal =
        exchanges(&[("n0", finds(0)), ("n0", finds(0)), ("n0", sets(1)), ("n0", sets(1))])
            + &service_call(20, "n1", 30_000, write("sync", 1), done())
            + &service_call(22, "n0", 30_000, read_sum(), holds(1));
    let text = explanation_text(&run, &journal).replace("\n    ", " ");
    assert!(text.contains("+1 was lost") && !text.contains("never read"), "{text}");
}

#[test]
fn the_unexplained_reads_of_one_node_share_a_paragraph() {
    let (mut run, _) = stores_2_and_then_3(7);
    final_read(&mut run, 4, 7);
    let text = explanation_text(&run, "");
    assert_eq!(text.matches("Why n1 returned").count(), 1, "{text}");
}

#[test]
fn a_node_may_lose_an_update_to_itself() {
    let mut run = Run::new();
    add_together(&mut run, 10..15, &[(0, 2), (3, 3)]);
    final_read(&mut run, 0, 3);
    let journal = [
        service_call(1, "n0", 11, read_sum(), none()),
        service_call(3, "n0", 12, read_sum(), none()),
        service_call(5, "n0", 13, write("sum", 2), done()),
        service_call(7, "n0", 14, write("sum", 3), done()),
    ];
    let words = explanation_text(&run, &journal.concat());
    assert!(
        words
            .replace("\n   ", "")
            .contains("overwriting the 2 that n0 had written at 0.013 s: +2 was lost"),
        "{words}"
    );
}

/// n0 and n1 both read 5, so n1's write of 8 overwrites n0's add of 2. n0 never stores its add of 1.
#[test]
fn a_writes_delta_is_relative_to_the_nodes_last_read() {
    let mut run = Run::new();
    add_together(&mut run, 10..12, &[(0, 5)]);
    add_together(&mut run, 12..17, &[(0, 2), (1, 3)]);
    add(&mut run, 30, 0, 1);
    final_read(&mut run, 1, 8);
    let journal = exchanges(&[
        ("n0", finds(0)),
        ("n0", sets(5)),
        ("n0", finds(5)),
        ("n1", finds(5)),
        ("n0", sets(7)),
        ("n1", sets(8)),
    ]);
    let words = explanation_text(&run, &journal).replace("\n    ", " ");
    assert!(
        words.contains("overwriting the 7 that n0 had written at 0.015 s: +2 was lost"),
        "{words}"
    );
    let unstored = "n0 acknowledged an add of 1 at 0.031 s, but had written nothing to seq-kv since the \
                    request at 0.030 s";
    assert!(words.contains(unstored), "{words}");
}

/// The last write adds 0 to the 4 that n0 has just read. It must not be matched with n0's earlier read of 2.
#[test]
fn a_write_that_adds_zero_overwrites_nothing() {
    let mut run = Run::new();
    add(&mut run, 10, 1, 2);
    add(&mut run, 20, 0, 2);
    add(&mut run, 30, 0, 0);
    final_read(&mut run, 1, 3);
    let journal = exchanges(&[
        ("n1", finds(0)),
        ("n1", sets(2)),
        ("n0", finds(2)),
        ("n0", finds(2)),
        ("n0", sets(4)),
        ("n0", finds(4)),
        ("n0", sets(4)),
    ]);
    let words = explanation_text(&run, &journal);
    assert!(!words.contains("was lost"), "{words}");
}

/// A node that writes its own total doesn't need to read first, and overwrites nobody's add.
#[test]
fn a_node_that_writes_its_own_total_loses_no_update() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 0, 3);
    final_read(&mut run, 1, 0);
    let stale = holds(0);
    let journal = [
        service_call(1, "n0", 9, json!({"type": "read", "key": "n0"}), stale.clone()),
        service_call(3, "n0", 11, write("n0", 2), done()),
        service_call(5, "n0", 21, write("n0", 5), done()),
        service_call(7, "n1", 29_000, json!({"type": "read", "key": "n0"}), stale.clone()),
    ];
    let words = explanation_text(&run, &journal.concat());
    assert!(!words.contains("was lost"), "{words}");
    assert!(words.contains("n1's read of \"n0\" in seq-kv"), "{words}");
    let fresh = holds(5);
    let fresh = service_call(9, "n1", 29_500, json!({"type": "read", "key": "n0"}), fresh);
    let words = explanation_text(&run, &(journal.concat() + &fresh));
    assert!(!words.contains("n1's read of"), "it has read again since: {words}");
}

#[test]
fn a_node_that_sends_sums_has_not_forgotten_its_adds() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 1);
    add(&mut run, 20, 0, 2);
    final_read(&mut run, 1, 0);
    let journal = line(1, "n0", "n1", 30, json!({"type": "count", "delta": 3}));
    let words = explanation_text(&run, &journal);
    assert!(words.contains("other nodes sent it 3, but it returned 0"), "{words}");
    let dropped = journal.replace("delivered", "lost");
    let words = explanation_text(&run, &dropped);
    assert!(
        words.contains("n0 sent n1 an add of 3 at 0.030 s, but the network lost it"),
        "{words}"
    );
    let late = journal.replace("\"delivered\":30000000", "\"delivered\":40000000000");
    let words = explanation_text(&run, &late);
    assert!(words.contains("but it arrived only at 40.000 s"), "{words}");
}

#[test]
fn no_node_is_blamed_if_two_could_be_the_cause() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 2, 2);
    final_read(&mut run, 1, 2);
    let words = explanation_text(&run, "");
    assert!(
        words.contains("final read") && !words.contains("n0") && !words.contains("n2"),
        "{words}"
    );
}

#[test]
fn the_reads_alone_can_explain_a_wrong_sum() {
    let mut run = Run::new();
    add(&mut run, 5, 1, 0);
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 0, 1);
    add(&mut run, 30, 2, 4);
    final_read(&mut run, 1, 6);
    insta::assert_snapshot!(explanation_text(&run, ""));

    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    let read = run.invoke_json(15, 1, "read", Json::Null);
    run.ok(16, read, json!(2));
    final_read(&mut run, 1, 0);
    insta::assert_snapshot!(explanation_text(&run, ""));

    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    final_read(&mut run, 1, 3);
    insta::assert_snapshot!(explanation_text(&run, ""));
}

/// n0 delivers its add of 2 to n1 repeatedly (`times`), and the message with its add of 1 is lost.
fn counted_often(times: u64, value: i64) -> (Run, String) {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 1_000, 0, 1);
    final_read(&mut run, 1, value);
    let count = |delta: i64| json!({"type": "count", "delta": delta});
    let journal = (0..times).map(|time| line(time, "n0", "n1", 100 * (time + 1), count(2)));
    let lost = line(times, "n0", "n1", 1_000, count(1)).replace("delivered", "lost");
    (run, journal.collect::<String>() + &lost)
}

#[test]
fn the_reasons_account_for_exactly_the_error_in_the_sum() {
    let (once, journal) = counted_often(1, 2);
    let words = explanation_text(&once, &journal);
    assert!(
        words.contains("n0 sent n1 an add of 1 at 1.000 s, but the network lost it"),
        "{words}"
    );

    let (both, journal) = counted_often(2, 4);
    let words = explanation_text(&both, &journal);
    assert!(words.contains("clients added a total of 3 at n0, but n0 added 4 at n1"), "{words}");

    let (neither, journal) = counted_often(2, 9);
    let words = explanation_text(&neither, &journal);
    assert!(words.contains("other nodes sent it 4, but it returned 9"), "{words}");
}

#[test]
fn clues_after_the_third_are_only_counted() {
    let more = |times: u64| {
        let mut run = Run::new();
        add(&mut run, 10, 0, 2);
        final_read(&mut run, 1, 2 * times as i64);
        let count = json!({"type": "count", "delta": 2});
        let journal =
            (0..times).map(|time| line(time, "n0", "n1", 100 * (time + 1), count.clone()));
        let words = explanation_text(&run, &journal.collect::<String>());
        let more = words
            .lines()
            .find(|line| line.contains("more like"))
            .map(|line| line.trim().to_owned());
        (words.matches("and again at").count(), more)
    };
    assert_eq!(more(4), (3, None));
    assert_eq!(more(5), (3, Some("and 1 more like these".into())));
    assert_eq!(more(7), (3, Some("and 3 more like these".into())));
}

/// n0's final read returns 4 although the service holds 5. n0 had reported its only rejected cas to the client.
#[test]
fn a_node_that_returns_less_than_it_read_is_not_said_to_have_lost_an_add() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add_in_doubt(&mut run, 12, 0, 2);
    add(&mut run, 20, 1, 3);
    final_read(&mut run, 0, 4);
    let cas = |from: i64, to: i64| json!({"type": "cas", "key": "sum", "from": from, "to": to, "create_if_not_exists": true});
    let rejected = json!({"type": "error", "code": 22});
    let cas_ok = || json!({"type": "cas_ok"});
    let journal = exchanges(&[
        ("n0", (cas(0, 2), cas_ok())),
        ("n0", (cas(0, 2), rejected)),
        ("n1", (cas(2, 5), cas_ok())),
    ]);
    let (read, found) = finds(5);
    let words = explanation_text(&run, &(journal + &service_call(90, "n0", 30_000, read, found)));
    assert!(words.contains("n0 had read 5 from seq-kv by 30.000 s, but returned 4"), "{words}");
    assert_eq!(words.lines().count(), 4, "{words}");
}

/// Earlier, n2 returned a higher sum, but n1 returned the same sum as in its final read.
#[test]
fn a_decrease_is_reported_only_if_the_same_node_had_returned_more() {
    let mut run = Run::new();
    add(&mut run, 10, 0, 2);
    add(&mut run, 20, 2, 1);
    for (process, value) in [(2, 2), (1, 1)] {
        let read = run.invoke_json(25, process, "read", Json::Null);
        run.ok(26, read, json!(value));
    }
    final_read(&mut run, 1, 1);
    let words = explanation_text(&run, "");
    assert!(!words.contains("had returned"), "{words}");
    assert!(words.contains("nothing that n0 sent ever reached n1"), "{words}");
}

#[test]
fn nodes_share_an_explanation_if_their_sums_and_their_clues_are_the_same() {
    let readers = |reads: &[(u64, i64)], journal: &str| -> Vec<String> {
        let mut run = Run::new();
        add(&mut run, 10, 0, 2);
        for (node, value) in reads {
            final_read(&mut run, *node, *value);
        }
        let explanation = run.check(GCounter).explain(&nodes(), &run.history, Cursor::new(journal));
        let explanation = explanation.unwrap();
        let reads = explanation.of::<WrongRead>().into_iter();
        reads
            .map(|read| read.nodes.iter().map(|(node, _)| &**node).collect::<Vec<_>>().join(" "))
            .collect()
    };
    assert_eq!(readers(&[(2, 0), (1, 0)], ""), ["n1 n2"], "both lack the add");
    assert_eq!(readers(&[(1, 3), (2, 3)], ""), ["n1", "n2"], "they may have no cause in common");
    let count = json!({"type": "count", "delta": 2});
    let to =
        |node| line(1, "n0", node, 100, count.clone()) + &line(2, "n0", node, 200, count.clone());
    let twice = to("n1") + &to("n2");
    assert_eq!(readers(&[(1, 4), (2, 4)], &twice), ["n1", "n2"], "each counted for itself");
    let mut stale = String::new();
    for (id, node, value) in [(1, "n1", 0), (3, "n2", 0)] {
        let nothing = json!({"type": "read_ok", "value": value});
        stale += &service_call(id, node, 200, read_sum(), nothing);
    }
    let written = service_call(5, "n0", 11, write("sum", 2), done());
    assert_eq!(readers(&[(1, 0), (2, 0)], &(written + &stale)), ["n1 n2"], "both read what was");
}

#[test]
fn an_explanation_points_to_its_first_clue_or_else_to_the_read() {
    let moment = |value: i64| {
        let mut run = Run::new();
        add(&mut run, 10, 0, 2);
        final_read(&mut run, 1, value);
        let explanation =
            run.check(GCounter).explain(&nodes(), &run.history, std::io::empty()).unwrap();
        let json: Json = serde_json::from_str(&explanation.to_json().to_string()).unwrap();
        assert_eq!(json["reasons"][0]["value"], json!(value));
        explanation.paragraphs(&[]).next().unwrap().at
    };
    assert_eq!(moment(0), Time::from_millis(11), "n0 acknowledged what n1 lacks");
    assert_eq!(moment(3), Time::from_millis(30_001), "nothing points at a cause");
}

/// Checks only the wording. Simulated runs check that the sentences are true.
#[test]
fn every_clue_has_its_sentence() {
    let (ms, node) = (|ms: i64| ms * 1_000_000, "n1");
    let clues = [
        json!({"clue": "altered", "service": "seq-kv", "read": 5, "at": ms(30), "returned": 4}),
        json!({"clue": "disregarded", "asked": "3 to 4", "told": 5, "returned": 4, "off": -4}),
        json!({"clue": "overwritten", "node": node, "service": "lin-kv", "read": 1, "read-at": ms(1),
            "wrote": 2, "at": ms(3), "value": 4, "by": "n2", "by-at": ms(2)}),
        json!({"clue": "unstored", "node": node, "service": "seq-kv", "delta": 2, "asked": ms(1), "at": ms(3)}),
        json!({"clue": "unstored", "node": node, "service": "seq-kv", "delta": 2, "asked": ms(1), "at": ms(3),
            "refused": ms(2)}),
        json!({"clue": "miscounted", "node": node, "to": "seq-kv", "asked": "7", "added": 5, "off": -2}),
        json!({"clue": "dropped", "node": node, "delta": 2, "sent": ms(1), "fate": "dropped", "at": ms(2),
            "partition": 0}),
        json!({"clue": "dropped", "node": node, "delta": 2, "sent": ms(1), "fate": "lost", "at": ms(2)}),
        json!({"clue": "dropped", "node": node, "delta": 2, "sent": ms(1), "fate": "under-way"}),
        json!({"clue": "untold", "node": node, "to": "n0", "delta": 2, "at": ms(3)}),
        json!({"clue": "told-twice", "node": node, "to": "n0", "delta": 2, "at": ms(3), "first": ms(1)}),
        json!({"clue": "stale", "service": "seq-kv", "key": "\"sum\"", "value": 1, "at": ms(1), "newest": 2,
            "since": ms(2)}),
        json!({"clue": "stale", "service": "seq-kv", "key": "\"sum\"", "value": 1, "at": ms(1), "wrote": true,
            "newest": 2, "since": ms(2)}),
        json!({"clue": "went-back", "value": 9, "at": ms(2)}),
        json!({"clue": "cut-off", "node": node, "last": ms(1), "sum": 3, "at": ms(2)}),
        json!({"clue": "cut-off", "node": node, "sum": 3, "at": ms(2)}),
    ];
    let read = json!({"nodes": [["n0", ms(31)]], "value": 4, "acceptable": "8", "off-by": -4, "clues": clues,
        "more-clues": 0});
    let read: WrongRead = serde_json::from_value(read).unwrap();
    insta::assert_snapshot!(read.in_words(&[]).lines.join("\n"));
}

#[test]
fn a_write_that_resets_the_counter_is_named_only_if_it_explains_the_sum() {
    for service in ["seq-kv", "lin-kv"] {
        let explain = |last_write: i64, returned: i64| {
            let mut run = Run::new();
            add_together(&mut run, 10..13, &[(1, 7)]);
            final_read(&mut run, 0, returned);
            let writes = [("n1", 0), ("n1", 7), ("n0", 0), ("n0", last_write)];
            let journal = exchanges(&writes.map(|(node, value)| (node, sets(value))));
            explanation_text(&run, &journal.replace("seq-kv", service))
        };
        let reset =
            format!("n0 wrote 0 to \"sum\" in {service} at 0.013 s, overwriting the 7 that n1");
        let words = explain(0, 0);
        assert!(words.contains(&reset) && !words.contains("added -7"), "{words}");
        let repaired = explain(7, 5);
        assert!(!repaired.contains(&reset), "{repaired}");
    }
}

#[test]
fn a_subtraction_that_reaches_zero_is_not_taken_for_a_reset() {
    let mut run = Run::new();
    add_together(&mut run, 10..20, &[(0, 3), (1, -3), (2, 6)]);
    final_read(&mut run, 2, 3);
    let updates = [("n0", 0, 3), ("n1", 3, 0), ("n2", 0, 3)];
    let steps = updates.map(|(node, old, new)| [(node, finds(old)), (node, sets(new))]);
    let journal = exchanges(&steps.concat());
    let words = explanation_text(&run, &journal);
    assert!(words.contains("n2 added 3") && !words.contains("n1 wrote 0"), "{words}");
}
