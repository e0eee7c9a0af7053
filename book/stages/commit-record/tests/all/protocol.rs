//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_commit_record::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn the_record_is_written_between_the_two_phases() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":2,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":3}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":4,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":6,"value":{"list":[],"lock":{"txn":5,"appends":[7]}}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":7}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_old_lock_without_a_record_is_rolled_back() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":2,"value":{"list":[],"lock":{"txn":4,"appends":[6]}}}}"#)
        .advance(Duration::from_millis(400))
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":4,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":6,"value":{"list":[],"lock":{"txn":4,"appends":[6]}}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":7}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_old_lock_of_a_committed_transaction_is_rolled_forward() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":2,"value":{"list":[],"lock":{"txn":4,"appends":[6]}}}}"#)
        .advance(Duration::from_millis(400))
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":4,"value":"committed"}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":5,"value":{"list":[],"lock":{"txn":4,"appends":[6]}}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":6}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_aborted_coordinator_retries_with_a_new_id() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["r",1,null]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":2,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":3}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":4,"value":"aborted"}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":5,"value":{"list":[],"lock":{"txn":6,"appends":[8]}}}}"#)
        .advance(Duration::from_millis(20))
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":6,"ts":9}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":7,"value":{"list":[8],"lock":null}}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
