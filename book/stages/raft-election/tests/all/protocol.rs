//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_election::Server;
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

#[test]
fn a_leader_sends_heartbeats_and_generates_ids() {
    let transcript = leader()
        .request("c2", r#"{"type":"generate"}"#)
        .request("c2", r#"{"type":"generate"}"#)
        .advance(Duration::from_millis(100))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_node_votes_once_per_term() {
    let transcript = start()
        .request("n2", r#"{"type":"request_vote","term":1,"candidate_id":"n2"}"#)
        .request("n3", r#"{"type":"request_vote","term":1,"candidate_id":"n3"}"#)
        .request("n3", r#"{"type":"request_vote","term":2,"candidate_id":"n3"}"#)
        .request("n2", r#"{"type":"request_vote","term":1,"candidate_id":"n2"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_later_term_deposes_a_leader() {
    let transcript = leader()
        .reply("n3", r#"{"type":"append_entries_ok","term":2,"success":false}"#)
        .request("c2", r#"{"type":"generate"}"#)
        .advance(Duration::from_millis(200))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn votes_of_an_earlier_term_do_not_elect() {
    let transcript = start()
        .advance(Duration::from_millis(1000))
        .request("n3", r#"{"type":"request_vote","term":2,"candidate_id":"n3"}"#)
        .reply("n2", r#"{"type":"request_vote_ok","term":1,"vote_granted":true}"#)
        .request("c2", r#"{"type":"generate"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_follower_forwards_requests_to_its_leader() {
    let transcript = start()
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2"}"#)
        .request("c2", r#"{"type":"generate"}"#)
        .reply("n2", r#"{"type":"generate_ok","id":[1,1]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

/// A reply to a request from before a restart can have the ID of a new request.
#[test]
fn a_vote_from_an_earlier_term_is_not_counted_whatever_its_message_id() {
    let transcript = start()
        .request("n3", r#"{"type":"request_vote","term":1,"candidate_id":"n3"}"#)
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"request_vote_ok","term":1,"vote_granted":true}"#)
        .finish();
    assert!(transcript.contains(r#""term":2,"candidate_id":"n1""#), "{transcript}");
    assert!(!transcript.contains("leader of term"), "{transcript}");
}
