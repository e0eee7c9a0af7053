//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_kafka_5c::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_send_is_executed_by_the_leader_of_its_key() {
    let transcript = start()
        // n2 leads the key a, and n1 leads b.
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":1,"key":"a","msg":7}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"send_ok","offset":4,"in_reply_to":1}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":2,"key":"b","msg":8}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"send","msg_id":5,"key":"b","msg":9}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_send_times_out_if_the_leader_is_silent() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":1,"key":"a","msg":7}}"#)
        .advance(Duration::from_secs(60))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_poll_merges_the_messages_of_all_leaders() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":1,"key":"b","msg":8}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"poll","msg_id":2,"offsets":{"a":4,"b":0}}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"poll_ok","msgs":{"a":[[4,7]]},"in_reply_to":1}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn committed_offsets_are_listed() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"commit_offsets","msg_id":1,"offsets":{"a":4,"b":0}}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"commit_offsets_ok","in_reply_to":1}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"list_committed_offsets","msg_id":2,"keys":["a","b"]}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"list_committed_offsets_ok","offsets":{"a":4},"in_reply_to":2}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"sned","msg_id":1,"key":"a","msg":7}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":2,"key":"a"}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"poll","msg_id":3,"offsets":{"a":-1}}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
