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
        .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"versions":[{"commit_ts":4,"appends":[1]},{"commit_ts":6,"appends":[2]}],"lock":{"txn":7,"appends":[3]}}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_read_waits_for_an_earlier_lock() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"versions":[],"lock":{"txn":3,"appends":[1]}}}"#)
        .advance(Duration::from_millis(20))
        .reply("lin-kv", r#"{"type":"read_ok","value":{"versions":[{"commit_ts":4,"appends":[1]}],"lock":null}}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"versions":[{"commit_ts":4,"appends":[1]}],"lock":null}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn only_written_keys_are_locked_and_the_commit_timestamp_comes_afterwards() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["r",2,null],["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":6}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply(
            "lin-kv",
            r#"{"type":"read_ok","value":{"versions":[],"lock":{"txn":5,"appends":[7]}}}"#,
        )
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_write_conflict_causes_a_retry_with_a_new_snapshot() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-tso", r#"{"type":"ts_ok","ts":5}"#)
        .reply("lin-kv", r#"{"type":"error","code":20}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"versions":[{"commit_ts":6,"appends":[1]}],"lock":null}}"#)
        .advance(Duration::from_millis(20))
        .reply("lin-tso", r#"{"type":"ts_ok","ts":8}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
