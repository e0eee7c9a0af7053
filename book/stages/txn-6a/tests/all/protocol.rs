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
        .request("c2", r#"{"type":"txn","txn":[["r",1,null],["w",1,7],["r",1,null]]}"#)
        .request("c2", r#"{"type":"txn","txn":[["r",1,null],["r",2,null]]}"#)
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
