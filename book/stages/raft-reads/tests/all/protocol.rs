//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_reads::Server;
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
fn a_read_is_answered_after_heartbeats_without_an_entry() {
    let transcript = leader()
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn only_a_heartbeat_sent_after_a_read_confirms_it() {
    let acknowledging = |msg_id| {
        leader()
            .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
            .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
            .send(&format!(r#"{{"src":"n3","dest":"n1","body":{{"type":"append_entries_ok","in_reply_to":{msg_id},"term":1,"success":true}}}}"#))
            .finish()
    };
    assert!(acknowledging(8).contains("txn_ok"));
    assert!(!acknowledging(6).contains("txn_ok"));
}

#[test]
fn a_read_waits_until_the_no_op_entry_is_committed() {
    let transcript = start()
        .request("n3", r#"{"type":"append_entries","term":1,"leader_id":"n3","prev_log_index":0,"prev_log_term":0,"entries":[{"term":1,"id":42,"txn":[["append",1,7]]}],"leader_commit":0}"#)
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"pre_vote_ok","term":1,"vote_granted":true}"#)
        .reply("n2", r#"{"type":"request_vote_ok","term":2,"vote_granted":true}"#)
        .request("c2", r#"{"type":"txn","txn":[["r",1,null]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":2,"success":false,"conflict":{"term":null,"index":1}}"#)
        .advance(Duration::from_millis(100))
        .reply("n2", r#"{"type":"append_entries_ok","term":2,"success":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_deposed_leader_does_not_answer_a_read() {
    let transcript = leader()
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .request("n3", r#"{"type":"submit","id":42,"txn":[["r",1,null]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":2,"success":false}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_transaction_that_also_appends_gets_an_entry() {
    let transcript =
        leader().request("c2", r#"{"type":"txn","txn":[["r",1,null],["append",1,7]]}"#).finish();
    assert!(
        transcript.contains(r#""txn":[["r",1,null],["append",1,7]]}],"leader_commit""#),
        "{transcript}"
    );
}
