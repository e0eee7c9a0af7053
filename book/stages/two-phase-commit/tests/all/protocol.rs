//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_two_phase_commit::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn all_keys_are_locked_in_order_before_any_is_updated() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["r",2,null],["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":2,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":3}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":4,"value":{"list":[3],"lock":null,"revision":1}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":6,"value":{"list":[],"lock":{"txn":5,"appends":[7]},"revision":0}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":7}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":8,"value":{"list":[3],"lock":{"txn":5,"appends":[]},"revision":1}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":9}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_transaction_waits_for_a_lock() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":2,"value":{"list":[],"lock":{"txn":4,"appends":[6]},"revision":0}}}"#)
        .advance(Duration::from_millis(20))
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":3,"value":{"list":[],"lock":{"txn":4,"appends":[6]},"revision":0}}}"#)
        .advance(Duration::from_millis(40))
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":4,"value":{"list":[6],"lock":null,"revision":1}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":5,"value":{"list":[6],"lock":null,"revision":1}}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_append_is_applied_once_although_the_reply_is_lost() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":2,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":3}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":4,"value":{"list":[],"lock":{"txn":5,"appends":[7]},"revision":0}}}"#)
        .advance(Duration::from_millis(1020))
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":6,"value":{"list":[7],"lock":{"txn":6,"appends":[8]},"revision":1}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":7}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["w",1,7]]}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":2}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
