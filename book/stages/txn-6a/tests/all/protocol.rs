//! The stage's protocol: lines in, lines out.

use stage_txn_6a::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
    )
}

#[test]
fn a_transaction_reads_earlier_writes_and_its_own() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["r",1,null],["w",1,7],["r",1,null]]}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":2,"txn":[["r",1,null],["r",2,null]]}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":1,"txn":[["append",1,7]]}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":2,"txn":[["w",1]]}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"txn","msg_id":3,"txn":[["r",1,null]]}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
