//! The explanations of broken logs.

use std::io::Cursor;

use serde_json::{Value as Json, json};
use world::record::history::{Failure, Value};
use world::record::outages::Verb;
use world::time::Time;
use world::workload::WorkloadKind::Kafka;

use super::{ROUNDED, nouns, printed, restart, then};
use crate::checks::run::{Run, nemesis, nodes};
use crate::support::assert_contains;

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
fn a_shared_offset_is_explained_by_its_earliest_two_messages_and_not_by_later_kills() {
    let mut run = Run::new();
    send(&mut run, 100, 8, 0);
    send(&mut run, 200, 9, 0);
    for message in 1..=5 {
        restart(&mut run, message * 1_000, "n0");
        send(&mut run, message * 1_000 + 500, message.unsigned_abs(), 0);
    }
    let printed = printed(&run, Kafka);
    assert_contains(
        &printed,
        "Why offset 0 of key 1 has several messages \
         n0 acknowledged message 8 at offset 0, at 0.100 s \
         n0 acknowledged message 9 at offset 0, at 0.200 s Why",
    );
}

#[test]
fn an_apparent_skip_is_explained_by_the_duplicated_message() {
    let mut run = Run::new();
    final_poll(&mut run, 0, json!([[0, 1], [1, 2], [2, 2]]));
    let results = run.check(Kafka);
    let explanation = results.explain(&nodes(), &run.history, Cursor::new("")).unwrap();
    let skip = explanation.paragraphs(&[]).find(|why| why.heading.contains("skipped")).unwrap();
    assert_contains(
        &skip.lines.concat(),
        "message 2 has several offsets, and the checker places it at offset 2",
    );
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
