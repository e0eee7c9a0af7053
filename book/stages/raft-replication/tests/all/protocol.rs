//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_replication::Server;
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
fn a_transaction_is_answered_once_a_majority_has_it() {
    let transcript = leader()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7],["r",1,null]]}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"append_entries_ok","in_reply_to":3,"term":1,"success":true}}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_deposed_leader_does_not_know_the_outcome() {
    let transcript = leader()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":2,"success":false}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn only_an_up_to_date_candidate_gets_a_vote() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":2,"leader_id":"n2","state":{"term":2,"index":2,"lists":{"1":[7,8]}}}"#)
        .request("n3", r#"{"type":"request_vote","term":3,"candidate_id":"n3","last_log_index":5,"last_log_term":1}"#)
        .request("n3", r#"{"type":"request_vote","term":4,"candidate_id":"n3","last_log_index":1,"last_log_term":2}"#)
        .request("n3", r#"{"type":"request_vote","term":5,"candidate_id":"n3","last_log_index":2,"last_log_term":2}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_delayed_request_does_not_replace_a_later_state() {
    let transcript = start()
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"append_entries","msg_id":2,"term":1,"leader_id":"n2","state":{"term":1,"index":2,"lists":{"1":[7,8]}}}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"append_entries","msg_id":1,"term":1,"leader_id":"n2","state":{"term":1,"index":1,"lists":{"1":[7]}}}}"#)
        .request("n3", r#"{"type":"request_vote","term":2,"candidate_id":"n3","last_log_index":1,"last_log_term":1}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .request("c2", r#"{"type":"txn","txn":[["w",1,7]]}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,null]]}"#)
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
