//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_percolator::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_read_ignores_later_versions_and_later_locks() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["r",1,null]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":2,"value":{"versions":[{"commit_ts":4,"appends":[1]},{"commit_ts":6,"appends":[2]}],"lock":{"txn":7,"appends":[3]}}}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_read_waits_for_an_earlier_lock() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["r",1,null]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":2,"value":{"versions":[],"lock":{"txn":3,"appends":[1]}}}}"#)
        .advance(Duration::from_millis(20))
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":3,"value":{"versions":[{"commit_ts":4,"appends":[1]}],"lock":null}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":4,"value":{"versions":[{"commit_ts":4,"appends":[1]}],"lock":null}}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn only_written_keys_are_locked_and_the_commit_timestamp_comes_afterwards() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["r",2,null],["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":2,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":3,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":4,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":5}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":6,"ts":6}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":7,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":8}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":9,"value":{"versions":[],"lock":{"txn":5,"appends":[7]}}}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"cas_ok","in_reply_to":10}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_write_conflict_causes_a_retry_with_a_new_snapshot() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":1,"ts":5}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"error","in_reply_to":2,"code":20}}"#)
        .send(r#"{"src":"lin-kv","dest":"n1","body":{"type":"read_ok","in_reply_to":3,"value":{"versions":[{"commit_ts":6,"appends":[1]}],"lock":null}}}"#)
        .advance(Duration::from_millis(20))
        .send(r#"{"src":"lin-tso","dest":"n1","body":{"type":"ts_ok","in_reply_to":4,"ts":8}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
