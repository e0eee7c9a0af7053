//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_sessions::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

/// A node that has won the election of term 1.
fn leader() -> Transcript {
    start()
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"pre_vote_ok","term":0,"vote_granted":true}"#)
        .reply("n2", r#"{"type":"request_vote_ok","term":1,"vote_granted":true}"#)
}

#[test]
fn a_copy_whose_result_is_forgotten_is_not_executed() {
    let transcript = leader()
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .request("n3", r#"{"type":"submit","id":{"client":"n3","sequence":[1,1],"first_pending":[1,1]},"txn":[["append",1,7]]}"#)
        .request("n3", r#"{"type":"submit","id":{"client":"n3","sequence":[1,2],"first_pending":[1,2]},"txn":[["append",1,8]]}"#)
        .request("n3", r#"{"type":"submit","id":{"client":"n3","sequence":[1,1],"first_pending":[1,1]},"txn":[["append",1,7]]}"#)
        .request("n3", r#"{"type":"submit","id":{"client":"n3","sequence":[1,3],"first_pending":[1,3]},"txn":[["r",1,null]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_transaction_is_pending_until_it_has_finished() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .request("c3", r#"{"type":"txn","txn":[["append",1,8]]}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"txn_ok","in_reply_to":1,"txn":[["append",1,7]]}}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,9]]}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"txn_ok","in_reply_to":2,"txn":[["append",1,8]]}}"#)
        .reply("n2", r#"{"type":"txn_ok","txn":[["append",1,9]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
