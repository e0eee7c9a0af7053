//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_txn_6c::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_transaction_reads_earlier_writes_and_its_own() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["r",1,null],["w",1,7],["r",1,null]]}"#)
        .request("c2", r#"{"type":"txn","txn":[["r",1,null],["r",2,null]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn all_writes_are_retried_together_until_they_are_acknowledged() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["w",1,7],["w",2,8]]}"#)
        .advance(Duration::from_millis(1500))
        .reply("n2", r#"{"type":"replicate_ok"}"#)
        .advance(Duration::from_secs(60))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn the_write_with_the_higher_timestamp_wins() {
    let transcript = start()
        .request("n2", r#"{"type":"replicate","writes":[{"timestamp":5,"node":"n2","index":0,"key":1,"value":7}]}"#)
        .request("n2", r#"{"type":"replicate","writes":[{"timestamp":4,"node":"n2","index":0,"key":1,"value":8}]}"#)
        .request("c2", r#"{"type":"txn","txn":[["r",1,null],["w",1,9],["r",1,null]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .request("c2", r#"{"type":"txn","txn":[["w",1]]}"#)
        .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
