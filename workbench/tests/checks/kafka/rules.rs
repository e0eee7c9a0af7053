//! The rules for logs, with one test per rule.

use std::io;

use serde_json::{Value as Json, json};
use world::checker::Verdict;
use world::names::NodeNames;
use world::record::history::Kind;
use world::workload::WorkloadResults;

use crate::checks::kafka::histories::Logs;

#[test]
fn a_log_may_start_anywhere_and_have_gaps() {
    let mut logs = Logs::default();
    logs.send(0, "1", 1, 5);
    logs.send(0, "1", 2, 1_700_000_000_000_000_000);
    logs.poll(1, json!({"1": [[5, 1], [1_700_000_000_000_000_000_i64, 2]]}));
    assert_eq!(logs.errors(), "");
    assert_eq!(logs.results().verdict, Verdict::Valid);
}

#[test]
fn two_messages_must_not_share_an_offset() {
    let mut logs = Logs::default();
    logs.send(0, "1", 1, 0);
    logs.send(1, "1", 2, 0);
    logs.poll(0, json!({"1": [[0, 2]]}));
    // A client that read offset 0 should have seen both messages.
    assert_eq!(logs.errors(), "1 inconsistent-offsets, 1 lost-write, 1 unseen");
}

#[test]
fn one_message_has_one_offset() {
    let mut logs = Logs::default();
    logs.send(0, "1", 1, 0);
    logs.poll(0, json!({"1": [[0, 1], [1, 1]]}));
    assert_eq!(logs.errors(), "1 duplicate, 1 int-nonmonotonic-poll");
}

#[test]
fn an_acknowledged_message_must_be_read_by_some_client() {
    let mut logs = Logs::default();
    (0..3).for_each(|offset| logs.send(0, "1", offset + 1, offset as i64));
    logs.poll(0, json!({"1": [[0, 1]]}));
    assert_eq!(logs.errors(), "2 unseen", "nobody has read on");
    logs.poll(1, json!({"1": [[2, 3]]}));
    assert_eq!(logs.errors(), "1 lost-write, 1 unseen");
    logs.poll(2, json!({"1": [[1, 2]]}));
    assert_eq!(logs.errors(), "");
}

#[test]
fn a_node_is_incomplete_only_if_it_never_returns_a_message() {
    let mut logs = Logs::of_final_phase();
    logs.send(0, "1", 1, 1);
    logs.poll(0, json!({"1": [[0, 1]]}));
    logs.assign(1, &["1"]);
    logs.poll(1, json!({"1": []}));
    assert_eq!(logs.results().incomplete.into_keys().collect::<Vec<_>>(), ["n1"]);
}

#[test]
fn a_node_whose_client_was_replaced_is_incomplete_only_if_it_had_no_more_messages() {
    let (first_page, nothing) = (json!({"1": [[0, 1]]}), json!({"1": []}));
    for (reply, is_incomplete) in [(None, false), (Some(first_page), false), (Some(nothing), true)]
    {
        let mut logs = Logs::of_final_phase();
        logs.send(0, "1", 1, 0);
        logs.send(0, "1", 2, 1);
        logs.poll(0, json!({"1": [[0, 1], [1, 2]]}));
        logs.assign(1, &["1"]);
        reply.iter().for_each(|reply| logs.poll(1, reply.clone()));
        let poll = logs.invoke(1, "poll", json!([["poll"]]));
        logs.complete(poll, Err(Kind::Info));
        // Process 3 replaces process 1 at n1, and has no keys to poll.
        logs.poll(3, json!({}));
        assert_eq!(!logs.results().incomplete.is_empty(), is_incomplete, "{reply:?}");
    }
}

#[test]
fn an_unacknowledged_message_may_be_stored_but_a_rejected_one_may_not() {
    let mut logs = Logs::default();
    logs.send_unsuccessfully(0, "1", 1, Kind::Info);
    logs.poll(1, json!({"1": [[0, 1]]}));
    assert_eq!(logs.errors(), "");
    logs.send_unsuccessfully(0, "1", 2, Kind::Fail);
    logs.poll(1, json!({"1": [[1, 2]]}));
    assert_eq!(logs.errors(), "1 G1a");
}

#[test]
fn a_poll_neither_skips_nor_goes_back() {
    for (second, expected) in [
        (json!({"1": [[1, 2], [2, 3]]}), ""),
        (json!({"1": [[2, 3]]}), "1 poll-skip"),
        (json!({"1": [[0, 1], [1, 2]]}), "1 nonmonotonic-poll"),
        (json!({"1": [[1, 2], [3, 4]]}), "1 int-poll-skip"),
        (json!({"1": [[1, 2], [0, 1]]}), "1 int-nonmonotonic-poll"),
        (json!({"1": [[1, 2], [1, 2]]}), "1 int-nonmonotonic-poll"),
    ] {
        let mut logs = Logs::default();
        (0..4).for_each(|offset| logs.send(0, "1", offset + 1, offset as i64));
        logs.poll(0, json!({"1": [[0, 1]]}));
        logs.poll(0, second.clone());
        logs.poll(1, json!({"1": [[0, 1], [1, 2], [2, 3], [3, 4]]}));
        assert_eq!(logs.errors(), expected, "{second}");
    }
}

#[test]
fn unassigning_a_key_resets_the_poll_position() {
    let sent = || {
        let mut logs = Logs::default();
        (0..3).for_each(|offset| logs.send(0, "1", offset + 1, offset as i64));
        logs.poll(1, json!({"1": [[0, 1], [1, 2], [2, 3]]}));
        logs
    };
    let mut logs = sent();
    logs.assign(1, &["1", "2"]);
    logs.poll(1, json!({"1": [[0, 1]]}));
    assert_eq!(logs.errors(), "1 nonmonotonic-poll");
    let mut logs = sent();
    logs.assign(1, &["2"]);
    logs.poll(1, json!({"1": [[0, 1]]}));
    assert_eq!(logs.errors(), "");
}

#[test]
fn an_empty_list_resets_the_poll_position_but_an_omitted_key_does_not() {
    for (between, expected) in [(json!({"1": []}), ""), (json!({}), "1 poll-skip")] {
        let mut logs = Logs::default();
        (0..3).for_each(|offset| logs.send(0, "1", offset + 1, offset as i64));
        logs.poll(0, json!({"1": [[0, 1]]}));
        logs.poll(0, between);
        logs.poll(0, json!({"1": [[2, 3]]}));
        logs.poll(1, json!({"1": [[0, 1], [1, 2], [2, 3]]}));
        assert_eq!(logs.errors(), expected);
    }
}

#[test]
fn the_sends_of_one_process_must_get_increasing_offsets() {
    let mut logs = Logs::default();
    logs.send(0, "1", 1, 5);
    logs.send(0, "1", 2, 3);
    logs.send(1, "1", 3, 1);
    logs.poll(1, json!({"1": [[1, 3], [3, 2], [5, 1]]}));
    assert_eq!(logs.errors(), "1 nonmonotonic-send");
}

#[test]
fn a_message_must_be_sent_before_it_is_read() {
    let mut logs = Logs::default();
    logs.poll(1, json!({"1": [[0, 1]]}));
    assert_eq!(logs.errors(), "1 never-sent");
    logs.send(0, "1", 1, 0);
    assert_eq!(logs.errors(), "1 G1c-realtime");
    let mut logs = Logs::default();
    logs.poll(1, json!({"1": [[0, 1]]}));
    logs.send_unsuccessfully(0, "1", 1, Kind::Fail);
    assert_eq!(logs.errors(), "1 G1a, 1 G1c-realtime", "refused later");
    // Clients distinguish each of these from the integer 1.
    for made_up in [json!("1"), json!(1.0), json!(null), json!([1])] {
        let mut logs = Logs::default();
        logs.send(0, "1", 1, 0);
        logs.poll(1, json!({"1": [[0, 1]]}));
        logs.poll(0, json!({"2": [[0, made_up]]}));
        assert_eq!(logs.errors(), "1 never-sent", "{made_up}");
    }
}

#[test]
fn a_key_without_messages_may_have_an_empty_list() {
    let mut logs = Logs::default();
    assert_eq!(logs.results().verdict, Verdict::Valid, "nothing happened");
    logs.poll(0, json!({"1": [], "2": null}));
    assert_eq!(logs.errors(), "");
}

#[test]
fn lag_is_measured_to_the_last_poll_that_missed_a_known_message() {
    let mut logs = Logs::default();
    logs.assign(1, &["1"]);
    logs.send(0, "1", 1, 0);
    // The message is acknowledged at 4 ms, and the second poll starts at 7 ms.
    logs.poll(1, json!({}));
    logs.poll(1, json!({}));
    logs.poll(1, json!({"1": [[0, 1]]}));
    let lag = logs.results().lag.expect("a poll");
    assert_eq!((lag.key.as_str(), lag.lag.as_millis()), ("1", 3));
}
#[test]
fn results_have_jepsens_fields() {
    let mut logs = Logs::default();
    (0..3).for_each(|offset| logs.send(0, "9", offset + 1, offset as i64));
    logs.poll(1, json!({"9": [[0, 1], [2, 3]]}));
    insta::assert_snapshot!(logs.results().to_edn().pretty());
}

#[test]
fn offset_jumps_have_jepsens_fields() {
    let mut logs = Logs::default();
    (0..3).for_each(|offset| logs.send(0, "9", offset + 1, offset as i64));
    logs.poll(0, json!({"9": [[0, 1], [1, 2], [2, 3]]}));
    logs.poll(1, json!({"9": [[0, 1]]}));
    logs.poll(1, json!({"9": [[2, 3]]}));
    logs.poll(1, json!({"9": [[1, 2]]}));
    let results = logs.results().to_edn().to_string();
    let skip = r#"{:key "9", :delta 2, :skipped (2), :ops ["#;
    let back = r#"{:key "9", :values [3 2], :delta -1, :ops ["#;
    assert!(results.contains(skip) && results.contains(back), "{results}");
}

/// The explanation for message 1, which was acknowledged and never read, after a node sent
/// `request` to `dest` and got `reply`.
fn explain_lost_message(dest: &str, request: Json, reply: Json) -> String {
    let mut logs = Logs::default();
    logs.send(0, "9", 1, 0);
    let mut journal = String::new();
    let mut exchange = |node: &str, dest: &str, mut request: Json, mut reply: Json| {
        (request["msg_id"], reply["in_reply_to"]) = (json!(1), json!(1));
        for (src, dest, body) in [(node, dest, request), (dest, node, reply)] {
            let id = journal.lines().count();
            let line = json!({"id": id, "src": src, "dest": dest, "sent": 5, "delivered": 5, "body": body});
            journal += &format!("{line}\n");
        }
    };
    let write = json!({"type": "write", "key": "log 9", "value": [1]});
    exchange("n0", dest, write, json!({"type": "write_ok"}));
    exchange("n1", dest, request, reply);
    let mut journal = journal.as_bytes();
    let results = logs.results();
    let explanation = results.explain(&NodeNames::numbered(3), &logs.history, &mut journal);
    explanation.unwrap().in_words(&[]).replace("\n   ", "")
}

#[test]
fn a_write_that_overwrote_a_message_is_reported() {
    let (write, done) =
        (json!({"type": "write", "key": "log 9", "value": [2]}), json!({"type": "write_ok"}));
    let named =
        "n1 wrote [2] to \"log 9\" in lin-kv at 0.000 s, overwriting the [1] that n0 had written";
    let words = explain_lost_message("lin-kv", write.clone(), done.clone());
    assert!(words.contains(named), "{words}");
    let rejected = json!({"type": "error", "code": 12, "text": "malformed"});
    let cas = json!({"type": "cas", "key": "log 9", "from": [1], "to": [2]});
    for (dest, request, reply) in [
        ("lin-kv", write.clone(), rejected),
        ("lin-kv", cas, json!({"type": "cas_ok"})),
        // lww-kv has no single state, and n2 is not a service.
        ("lww-kv", write.clone(), done.clone()),
        ("n2", write, done),
    ] {
        let words = explain_lost_message(dest, request, reply);
        assert!(!words.contains("overwriting"), "{dest}: {words}");
    }
}

#[test]
fn each_kind_of_anomaly_has_a_reason() {
    let mut logs = Logs::default();
    (0..3).for_each(|offset| logs.send(offset % 2, "1", offset + 1, offset as i64));
    logs.send(1, "1", 4, 1);
    logs.send_unsuccessfully(2, "1", 5, Kind::Fail);
    logs.poll(2, json!({"1": [[0, 1]]}));
    logs.poll(2, json!({"1": [[2, 3], [3, 5]]}));
    logs.poll(2, json!({"1": [[2, 3]]}));
    logs.poll(2, json!({"2": [[7, 1], [8, 1]]}));
    logs.send(0, "2", 1, 9);
    let nodes = NodeNames::numbered(2);
    let explanation = logs.results().explain(&nodes, &logs.history, &mut io::empty()).unwrap();
    let words = explanation
        .paragraphs(&[])
        .map(|reason| reason.heading + "\n  " + &reason.lines.join("\n  "));
    insta::assert_snapshot!(words.collect::<Vec<_>>().join("\n"));
}

#[test]
fn the_table_of_an_aborted_read_marks_the_aborted_message() {
    let mut logs = Logs::default();
    (0..10).for_each(|offset| logs.send(0, "1", offset, offset as i64));
    logs.send_unsuccessfully(0, "1", 10, Kind::Fail);
    let entries: Vec<_> = (0..=10).map(|offset| (offset, offset)).collect();
    logs.poll(1, json!({"1": entries}));
    let nodes = NodeNames::numbered(2);
    let explanation = logs.results().explain(&nodes, &logs.history, &mut io::empty()).unwrap();
    let words = explanation.in_words(&[]);
    assert!(words.contains("10!"), "{words}");
}

/// A final poll returns every message of the run, and many anomalies may each quote such a poll.
#[test]
fn results_show_only_the_length_of_a_long_poll() {
    let results_of = |messages: u64| {
        let mut logs = Logs::default();
        let never_sent: Vec<_> = (0..messages).map(|offset| (offset, offset)).collect();
        logs.poll(0, json!({"1": never_sent}));
        logs.results().to_edn().to_string()
    };
    let short = results_of(3);
    assert!(short.contains(r#":value [[:poll {"1" [[0 0] [1 1] [2 2]]}]]}"#), "{short}");
    let long = results_of(10_000);
    assert!(long.contains(":f :poll, :value nil, :messages 10000}"), "{long}");
    assert!(long.len() < 10_000, "{} bytes", long.len());
}
