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
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":5,"appends":[7]}}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_old_lock_without_a_record_is_rolled_back() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":4,"appends":[6]}}}"#)
        .advance(Duration::from_millis(400))
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":4,"appends":[6]}}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_old_lock_of_a_committed_transaction_is_rolled_forward() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":4,"appends":[6]}}}"#)
        .advance(Duration::from_millis(400))
        .reply("lin-kv", r#"{"type":"read_ok","value":"committed"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":4,"appends":[6]}}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_aborted_coordinator_retries_with_a_new_id() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":"aborted"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":6,"appends":[8]}}}"#)
        .advance(Duration::from_millis(20))
        .reply("lin-tso", r#"{"type":"ts_ok","ts":9}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[8],"lock":null}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
