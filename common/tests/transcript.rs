//! How a transcript numbers requests, and answers the node's own.

use std::time::Duration;

use common::Transcript;

use crate::server::Server;

/// Makes the node ask n2 for its sum.
const ASK: &str = r#"{"type":"ask"}"#;

const SUM: &str = r#"{"type":"read_ok","sum":7}"#;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

/// The lines that the node received after `init`.
fn received(transcript: Transcript) -> Vec<String> {
    let text = transcript.finish();
    text.lines().filter_map(|line| line.strip_prefix("-> ")).skip(1).map(str::to_owned).collect()
}

#[test]
fn requests_and_replies_need_no_ids() {
    let transcript = start()
        .request("c2", r#"{"type":"ask"}"#)
        .reply("n2", r#"{"type":"read_ok","sum":7}"#)
        .finish();
    assert!(transcript.contains(r#""type":"ask_ok","sum":7"#), "{transcript}");
}

#[test]
fn each_sender_continues_from_its_last_id() {
    let transcript = start()
        .request("c1", r#"{"type":"add","amount":1}"#)
        .request("c2", r#"{"type":"read"}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":8}}"#)
        .request("c2", r#"{"type":"read"}"#);
    assert_eq!(
        received(transcript),
        [
            r#"{"src":"c1","dest":"n1","body":{"type":"add","msg_id":2,"amount":1}}"#,
            r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":1}}"#,
            r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":8}}"#,
            r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":9}}"#,
        ]
    );
}

#[test]
fn a_body_may_have_any_layout() {
    let transcript = start()
        .request("c2", r#"{"amount":1,"type":"add"}"#)
        .request("c2", "\n{\"type\":\"add\",\n  \"amount\":2}\n")
        .request("c2", "{}");
    assert_eq!(
        received(transcript),
        [
            r#"{"src":"c2","dest":"n1","body":{"msg_id":1,"amount":1,"type":"add"}}"#,
            r#"{"src":"c2","dest":"n1","body":{"type":"add","msg_id":2,"amount":2}}"#,
            r#"{"src":"c2","dest":"n1","body":{"msg_id":3}}"#,
        ]
    );
}

#[test]
fn the_latest_open_request_is_answered_first() {
    let transcript =
        start().request("c2", ASK).request("c3", ASK).reply("n2", SUM).reply("n2", SUM);
    assert_eq!(
        received(transcript)[2..],
        [
            r#"{"src":"n2","dest":"n1","body":{"type":"read_ok","in_reply_to":2,"sum":7}}"#,
            r#"{"src":"n2","dest":"n1","body":{"type":"read_ok","in_reply_to":1,"sum":7}}"#,
        ]
    );
}

#[test]
fn a_reply_can_arrive_after_the_timeout() {
    let transcript =
        start().request("c2", ASK).advance(Duration::from_secs(2)).reply("n2", SUM).finish();
    assert!(transcript.contains(r#""type":"read_ok","in_reply_to":1"#), "{transcript}");
    assert!(!transcript.contains("ask_ok"), "{transcript}");
}

#[test]
#[should_panic(expected = "the node has no open request to n3")]
fn a_peer_that_was_not_asked_cannot_reply() {
    start().request("c2", ASK).reply("n3", SUM);
}

#[test]
#[should_panic(expected = "the node has no open request to n2")]
fn a_request_that_was_answered_with_a_raw_line_is_closed() {
    start()
        .request("c2", ASK)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"read_ok","in_reply_to":1,"sum":7}}"#)
        .reply("n2", SUM);
}

#[test]
#[should_panic(expected = "first give it an `init` line")]
fn a_request_cannot_precede_init() {
    Transcript::new::<Server>(1).request("c2", ASK);
}

#[test]
#[should_panic(expected = "to choose the `msg_id` yourself, use `send`")]
fn a_body_cannot_bring_its_own_id() {
    start().request("c2", r#"{"type":"read","msg_id":5}"#);
}

#[test]
#[should_panic(expected = "this body is not a JSON object")]
fn a_body_must_be_an_object() {
    start().request("c2", "[]");
}
