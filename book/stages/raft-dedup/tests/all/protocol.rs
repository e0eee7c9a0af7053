//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_dedup::Server;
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
        .reply("n2", r#"{"type":"request_vote_ok","term":1,"vote_granted":true}"#)
}

/// A node that has won the election of term 2.
fn leader_of_term_2() -> Transcript {
    start()
        .request("n3", r#"{"type":"request_vote","term":1,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"request_vote_ok","term":2,"vote_granted":true}"#)
}

#[test]
fn a_second_copy_gets_the_result_of_the_first() {
    let transcript = leader()
        .request("n3", r#"{"type":"submit","id":42,"txn":[["append",1,7],["r",1,null]]}"#)
        .request("n3", r#"{"type":"submit","id":42,"txn":[["append",1,7],["r",1,null]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_retry_has_the_same_id() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n2", r#"{"type":"error","code":11}"#)
        .advance(Duration::from_millis(400))
        .request("n3", r#"{"type":"append_entries","term":2,"leader_id":"n3","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .advance(Duration::from_millis(100))
        .reply("n3", r#"{"type":"txn_ok","txn":[["append",1,7]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn the_last_error_is_indefinite() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .advance(Duration::from_millis(1500))
        .finish();
    insta::assert_snapshot!(transcript);
}

/// A reply to a request from before a restart can have the ID of a new request.
#[test]
fn a_vote_from_an_earlier_term_is_not_counted_whatever_its_message_id() {
    let transcript = start()
        .request("n3", r#"{"type":"request_vote","term":1,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"request_vote_ok","term":1,"vote_granted":true}"#)
        .finish();
    assert!(transcript.contains(r#""term":2,"candidate_id":"n1""#), "{transcript}");
    assert!(!transcript.contains("leader of term"), "{transcript}");
}

#[test]
fn an_acknowledgement_from_an_earlier_term_is_not_counted_whatever_its_message_id() {
    let acknowledged_in = |term| {
        leader_of_term_2()
            .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
            .reply("n2", &format!(r#"{{"type":"append_entries_ok","term":{term},"success":true}}"#))
            .finish()
    };
    assert!(acknowledged_in(2).contains("txn_ok"));
    assert!(!acknowledged_in(1).contains("txn_ok"));
}
