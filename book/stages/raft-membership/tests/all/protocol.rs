//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_membership::Server;
use workbench::Transcript;

const HEARTBEAT: Duration = Duration::from_millis(100);

/// A node that has answered `init`, in a cluster of three nodes with these members.
fn start(members: &str) -> Transcript {
    Transcript::new::<Server>(1).send(&format!(
        r#"{{"src":"c1","dest":"n1","body":{{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"],"initial_members":{members}}}}}"#
    ))
}

/// A node that is the only member, and has won the election of term 1.
fn leader() -> Transcript {
    start(r#"["n1"]"#).advance(Duration::from_secs(1))
}

fn reconfigure(version: u64, members: &str) -> String {
    format!(r#"{{"type":"reconfigure","version":{version},"members":{members}}}"#)
}

/// A request from n2 with one entry at index 1, which has this term and this configuration.
fn first_entry(term: u64, configuration: &str, leader_commit: usize) -> String {
    let id = r#"{"client":"","sequence":[0,0],"first_pending":[0,0]}"#;
    let entry = format!(r#"{{"term":{term},"id":{id},"txn":[],"configuration":{configuration}}}"#);
    format!(
        r#"{{"type":"append_entries","term":{term},"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[{entry}],"leader_commit":{leader_commit}}}"#
    )
}

fn starts_an_election(node: Transcript) -> bool {
    node.advance(Duration::from_secs(2)).finish().contains("pre_vote")
}

#[test]
fn a_leader_hands_the_cluster_to_a_new_node_and_steps_down() {
    let mut leader = leader().request("c2", &reconfigure(1, r#"["n2"]"#));
    for _ in 0..3 {
        leader = leader
            .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
            .advance(HEARTBEAT);
    }
    insta::assert_snapshot!(leader.advance(Duration::from_secs(2)).finish());
}

#[test]
fn a_delayed_request_does_not_undo_a_later_change() {
    let transcript = leader()
        .request("c2", &reconfigure(2, r#"["n1"]"#))
        .advance(3 * HEARTBEAT)
        .request("c2", &reconfigure(1, r#"["n2"]"#))
        .advance(Duration::from_secs(2))
        .finish();
    assert!(
        transcript.contains("reconfigure_ok") && !transcript.contains("append_entries"),
        "{transcript}"
    );
}

#[test]
fn unknown_members_are_rejected() {
    for members in ["[]", r#"["n1","n9"]"#] {
        let transcript = leader().request("c2", &reconfigure(1, members)).finish();
        assert!(transcript.contains("one or more known nodes"), "{transcript}");
    }
}

#[test]
fn a_spare_node_never_starts_an_election() {
    assert!(!starts_an_election(start(r#"["n2","n3"]"#)));
}

#[test]
fn an_overwritten_configuration_no_longer_applies() {
    let added = || {
        let configuration = r#"{"version":1,"members":["n1","n2"],"old_members":["n2"]}"#;
        start(r#"["n2"]"#).request("n2", &first_entry(1, configuration, 0))
    };
    assert!(starts_an_election(added()));
    assert!(!starts_an_election(added().request("n2", &first_entry(2, "null", 0))));
}

#[test]
fn a_removed_node_starts_elections_until_its_removal_is_committed() {
    let removed = |leader_commit| {
        let configuration = r#"{"version":1,"members":["n2"]}"#;
        start(r#"["n1","n2"]"#).request("n2", &first_entry(1, configuration, leader_commit))
    };
    assert!(starts_an_election(removed(0)));
    assert!(!starts_an_election(removed(1)));
}

#[test]
fn a_follower_forwards_a_transaction_to_its_leader() {
    let transcript = start(r#"["n1","n2"]"#)
        .request("n2", r#"{"type":"append_entries","term":1,"leader_id":"n2","prev_log_index":0,"prev_log_term":0,"entries":[],"leader_commit":0}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n2", r#"{"type":"txn_ok","txn":[["append",1,7]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_snapshot_makes_a_spare_node_a_member_that_can_be_elected() {
    let transcript = start(r#"["n2"]"#)
        .request("n2", r#"{"type":"install_snapshot","term":1,"leader_id":"n2","snapshot":{"last_included_index":4,"last_included_term":1,"state_machine":{"lists":{"1":[7]},"clients":{}},"configuration":{"version":1,"members":["n1","n2"]}}}"#)
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"pre_vote_ok","term":1,"vote_granted":true}"#)
        .reply("n2", r#"{"type":"request_vote_ok","term":2,"vote_granted":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
