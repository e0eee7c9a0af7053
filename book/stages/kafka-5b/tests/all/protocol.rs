//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_kafka_5b::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_send_takes_the_next_offset_after_a_conflict() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":1,"key":"a","msg":7}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","code":20,"text":"no such key","in_reply_to":1}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","code":22,"text":"it is [5]","in_reply_to":2}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","value":[5],"in_reply_to":3}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":4}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_send_is_not_retried_after_a_timeout() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"send","msg_id":1,"key":"a","msg":7}}"#)
        .send(
            r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","value":[5],"in_reply_to":1}}"#,
        )
        .advance(Duration::from_secs(60))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_poll_returns_the_messages_from_its_offset() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"poll","msg_id":1,"offsets":{"a":1,"c":0}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","value":[7,8],"in_reply_to":1}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","code":20,"text":"no such key","in_reply_to":2}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn committed_offsets_are_listed() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"commit_offsets","msg_id":1,"offsets":{"a":1}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"write_ok","in_reply_to":1}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"list_committed_offsets","msg_id":2,"keys":["a","c"]}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","value":1,"in_reply_to":2}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","code":20,"text":"no such key","in_reply_to":3}}"#)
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
