//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_counter::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn the_first_add_creates_the_sum() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"add","msg_id":1,"delta":5}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"error","code":20,"text":"no such key","in_reply_to":1}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":2}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_add_is_retried_after_a_conflict() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"add","msg_id":1,"delta":5}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"read_ok","value":10,"in_reply_to":1}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"error","code":22,"text":"it is 12","in_reply_to":2}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"read_ok","value":12,"in_reply_to":3}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":4}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_add_is_not_retried_after_a_timeout() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"add","msg_id":1,"delta":5}}"#)
        .send(
            r#"{"src":"seq-kv","dest":"n1","body":{"type":"read_ok","value":10,"in_reply_to":1}}"#,
        )
        .advance(Duration::from_secs(60))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn each_read_first_writes_a_new_value() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":1}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"write_ok","in_reply_to":1}}"#)
        .send(
            r#"{"src":"seq-kv","dest":"n1","body":{"type":"read_ok","value":10,"in_reply_to":2}}"#,
        )
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":2}}"#)
        .send(r#"{"src":"seq-kv","dest":"n1","body":{"type":"write_ok","in_reply_to":3}}"#)
        .send(
            r#"{"src":"seq-kv","dest":"n1","body":{"type":"read_ok","value":12,"in_reply_to":4}}"#,
        )
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"subtract","msg_id":1,"delta":5}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"add","msg_id":2,"delta":-5}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
