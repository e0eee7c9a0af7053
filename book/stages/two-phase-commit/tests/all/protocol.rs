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
        .request("c2", r#"{"type":"txn","txn":[["r",2,null],["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[3],"lock":null,"revision":1}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply(
            "lin-kv",
            r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":5,"appends":[7]},"revision":0}}"#,
        )
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply(
            "lin-kv",
            r#"{"type":"read_ok","value":{"list":[3],"lock":{"txn":5,"appends":[]},"revision":1}}"#,
        )
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_transaction_waits_for_a_lock() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply(
            "lin-kv",
            r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":4,"appends":[6]},"revision":0}}"#,
        )
        .advance(Duration::from_millis(20))
        .reply(
            "lin-kv",
            r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":4,"appends":[6]},"revision":0}}"#,
        )
        .advance(Duration::from_millis(40))
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[6],"lock":null,"revision":1}}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[6],"lock":null,"revision":1}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_append_is_applied_once_although_the_reply_is_lost() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[],"lock":{"txn":5,"appends":[7]},"revision":0}}"#)
        .advance(Duration::from_millis(1020))
        .reply("lin-kv", r#"{"type":"read_ok","value":{"list":[7],"lock":{"txn":6,"appends":[8]},"revision":1}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["w",1,7]]}"#)
        .request("c2", r#"{"type":"txn"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
