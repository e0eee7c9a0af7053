//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_leadership::Server;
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
fn a_leader_without_replies_steps_down_and_keeps_its_vote() {
    let transcript = leader()
        .advance(Duration::from_millis(1100))
        .request("n3", r#"{"type":"request_vote","term":1,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn replies_from_a_majority_keep_a_leader_in_office() {
    let transcript = leader()
        .advance(Duration::from_millis(600))
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"append_entries_ok","in_reply_to":5,"term":1,"success":true}}"#)
        .advance(Duration::from_millis(600))
        .request("n3", r#"{"type":"pre_vote","term":2,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .finish();
    assert!(transcript.contains(r#""vote_granted":false"#), "{transcript}");
}

#[test]
fn a_node_without_replies_never_starts_a_term() {
    let transcript = start().advance(Duration::from_secs(3)).finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_pre_vote_is_rejected_while_the_leader_is_live() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .advance(Duration::from_millis(499))
        .request("n3", r#"{"type":"pre_vote","term":2,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .advance(Duration::from_millis(1))
        .request("n3", r#"{"type":"pre_vote","term":2,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn granting_a_pre_vote_changes_neither_term_nor_vote() {
    let transcript = start()
        .request("n2", r#"{"type":"pre_vote","term":5,"candidate_id":"n2","last_log_index":0,"last_log_term":0}"#)
        .request("n3", r#"{"type":"request_vote","term":1,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_pre_vote_is_rejected_if_its_log_is_behind() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[{"term":1,"id":42,"txn":[]}],"leader_commit":0}"#)
        .advance(Duration::from_millis(500))
        .request("n3", r#"{"type":"pre_vote","term":2,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .finish();
    assert!(transcript.contains(r#""vote_granted":false"#), "{transcript}");
}

#[test]
fn a_rejected_pre_candidate_adopts_the_later_term() {
    let transcript = start()
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"pre_vote_ok","term":7,"vote_granted":false}"#)
        .reply("n3", r#"{"type":"pre_vote_ok","term":7,"vote_granted":false}"#)
        .advance(Duration::from_secs(1))
        .finish();
    assert!(transcript.contains(r#""type":"pre_vote","term":8"#), "{transcript}");
}

#[test]
fn a_heartbeat_ends_a_pre_vote() {
    let transcript = start()
        .request("n3", r#"{"type":"append_entries","term":1,"leader_id":"n3","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .advance(Duration::from_secs(1))
        .request("n3", r#"{"type":"append_entries","term":1,"leader_id":"n3","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .reply("n2", r#"{"type":"pre_vote_ok","term":1,"vote_granted":true}"#)
        .finish();
    assert!(transcript.contains(r#""type":"pre_vote""#), "{transcript}");
    assert!(!transcript.contains("request_vote"), "{transcript}");
}

#[test]
fn a_follower_forwards_a_transaction_to_its_leader() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n2", r#"{"type":"txn_ok","txn":[["append",1,7]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
