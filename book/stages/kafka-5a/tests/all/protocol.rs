//! The stage's protocol: lines in, lines out.

use stage_kafka_5a::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
    )
}

#[test]
fn a_poll_returns_the_messages_from_its_offset() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":1,"key":"a","msg":7}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":2,"key":"a","msg":8}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":3,"key":"b","msg":9}}"#)
        .send(
            r#"{"src":"c2","dest":"n1","body":{"type":"poll","msg_id":4,"offsets":{"a":1,"b":0}}}"#,
        )
        .send(
            r#"{"src":"c2","dest":"n1","body":{"type":"poll","msg_id":5,"offsets":{"a":2,"c":0}}}"#,
        )
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn committed_offsets_are_listed() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"commit_offsets","msg_id":1,"offsets":{"a":1,"b":0}}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"commit_offsets","msg_id":2,"offsets":{"a":3}}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"list_committed_offsets","msg_id":3,"keys":["a","b","c"]}}"#)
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
