//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_raft_snapshots::Server;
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

/// A request from n2, the leader of term 2, with entries of these terms after the index and term `prev`.
fn append_entries(prev: (usize, u64), terms: &[u64], leader_commit: usize) -> String {
    let id = r#"{"client":"","sequence":[0,0],"first_pending":[0,0]}"#;
    let entry = |term| format!(r#"{{"term":{term},"id":{id},"txn":[]}}"#);
    let entries = terms.iter().map(entry).collect::<Vec<_>>().join(",");
    let (index, term) = prev;
    format!(
        r#"{{"type":"append_entries","term":2,"leader_id":"n2","prev_log_index":{index},"prev_log_term":{term},"entries":[{entries}],"leader_commit":{leader_commit}}}"#
    )
}

/// A snapshot from n2 that ends at this index and term. It includes a transaction of n3.
fn install_snapshot(index: usize, term: u64) -> String {
    let state_machine = r#"{"lists":{"1":[7]},"clients":{"n3":{"first_pending":[1,1],"results":[[[1,1],[["append",1,7]]]]}}}"#;
    format!(
        r#"{{"type":"install_snapshot","term":2,"leader_id":"n2","snapshot":{{"last_included_index":{index},"last_included_term":{term},"state_machine":{state_machine}}}}}"#
    )
}

/// Asserts the index and term of a follower's last entry, which its next pre-vote reveals.
#[track_caller]
fn assert_log_ends_at(follower: Transcript, index: usize, term: u64) {
    let transcript = follower.advance(Duration::from_secs(1)).finish();
    let end = format!(r#""last_log_index":{index},"last_log_term":{term},"#);
    assert!(transcript.contains(&end), "{transcript}");
}

#[test]
fn a_follower_that_needs_compacted_entries_is_sent_the_snapshot() {
    let transcript = leader()
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,8]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,9]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":1,"success":true}"#)
        .advance(Duration::from_millis(100))
        .reply("n3", r#"{"type":"install_snapshot_ok","term":1,"success":true}"#)
        .advance(Duration::from_millis(100))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_snapshot_includes_the_deduplication_table() {
    let transcript = start()
        .request("n2", &install_snapshot(4, 1))
        .advance(Duration::from_secs(1))
        .reply("n2", r#"{"type":"pre_vote_ok","term":2,"vote_granted":true}"#)
        .reply("n2", r#"{"type":"request_vote_ok","term":3,"vote_granted":true}"#)
        .request("n3", r#"{"type":"submit","id":{"client":"n3","sequence":[1,1],"first_pending":[1,1]},"txn":[["append",1,7]]}"#)
        .request("n3", r#"{"type":"submit","id":{"client":"n3","sequence":[1,2],"first_pending":[1,2]},"txn":[["r",1,null]]}"#)
        .reply("n2", r#"{"type":"append_entries_ok","term":3,"success":true}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn compaction_keeps_uncommitted_entries() {
    assert_log_ends_at(start().request("n2", &append_entries((0, 0), &[1, 1, 1, 1, 2], 4)), 5, 2);
}

#[test]
fn entries_that_a_snapshot_includes_are_skipped() {
    let follower = start().request("n2", &install_snapshot(4, 1));
    assert_log_ends_at(follower.request("n2", &append_entries((2, 1), &[1, 1, 2], 0)), 5, 2);
}

#[test]
fn a_snapshot_keeps_the_entries_that_follow_it() {
    let follower = start().request("n2", &append_entries((0, 0), &[1; 6], 0));
    assert_log_ends_at(follower.request("n2", &install_snapshot(4, 1)), 6, 1);
}

#[test]
fn a_snapshot_replaces_a_log_that_has_diverged() {
    let follower = start().request("n2", &append_entries((0, 0), &[1; 6], 0));
    assert_log_ends_at(follower.request("n2", &install_snapshot(4, 2)), 4, 2);
}

#[test]
fn a_snapshot_from_an_earlier_term_is_rejected() {
    let transcript = start()
        .request("n3", r#"{"type":"request_vote","term":3,"candidate_id":"n3","last_log_index":0,"last_log_term":0}"#)
        .request("n2", &install_snapshot(4, 1))
        .finish();
    let rejection = r#""type":"install_snapshot_ok","term":3,"success":false"#;
    assert!(transcript.contains(rejection), "{transcript}");
}

#[test]
fn a_delayed_snapshot_is_ignored() {
    let follower = start().request("n2", &install_snapshot(8, 2));
    assert_log_ends_at(follower.request("n2", &install_snapshot(4, 1)), 8, 2);
}
