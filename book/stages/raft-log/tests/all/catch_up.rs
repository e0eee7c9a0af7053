//! How a leader finds where a follower's log diverges from its own, and what it then sends.

use std::time::Duration;

use stage_raft_log::Server;
use workbench::Transcript;

/// A follower of n3 whose entries have these terms. None is committed, as after a restart.
fn follower(terms: &[u64]) -> Transcript {
    let entry = |term| format!(r#"{{"term":{term},"txn":[]}}"#);
    let entries = terms.iter().map(entry).collect::<Vec<_>>().join(",");
    let term = terms.last().expect("an entry");
    Transcript::new::<Server>(1)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#)
        .request("n3", &format!(r#"{{"type":"append_entries","term":{term},"leader_id":"n3","prev_log_index":0,"prev_log_term":0,"entries":[{entries}],"leader_commit":0}}"#))
}

/// The request that a new leader sends after a follower has rejected its first. Each is given as the terms of its log.
fn request_after_rejection(leader_log: &[u64], follower_log: &[u64]) -> String {
    let term = leader_log.last().expect("an entry") + 1;
    let leader = || {
        follower(leader_log).advance(Duration::from_secs(1)).reply(
            "n2",
            &format!(r#"{{"type":"request_vote_ok","term":{term},"vote_granted":true}}"#),
        )
    };
    let rejection = last_to_n2(follower(follower_log).send(&last_to_n2(leader())));
    assert!(rejection.contains(r#""success":false"#), "{rejection}");
    last_to_n2(leader().send(&rejection).advance(Duration::from_millis(100)))
}

/// The last message to n2, with its addresses swapped: each node is n1 in its own transcript, and n2 in the other's.
fn last_to_n2(node: Transcript) -> String {
    let transcript = node.finish();
    let rest = |line| str::strip_prefix(line, r#"<- {"src":"n1","dest":"n2","#);
    let rest = transcript.lines().rev().find_map(rest).expect("a message to n2");
    format!(r#"{{"src":"n2","dest":"n1",{rest}"#)
}

#[test]
fn a_follower_that_is_missing_one_entry_is_sent_only_that_entry() {
    let request = request_after_rejection(&[1; 31], &[1; 30]);
    assert!(request.contains(r#""prev_log_index":30,"#), "{request}");
}

#[test]
fn one_rejection_skips_a_term_that_the_leader_does_not_have() {
    let request = request_after_rejection(&[1, 1, 3, 3, 3], &[1, 1, 2, 2, 2, 2]);
    assert!(request.contains(r#""prev_log_index":2,"#), "{request}");
}

#[test]
fn entries_of_the_conflicting_term_that_both_logs_have_are_not_sent_again() {
    let request = request_after_rejection(&[1, 2, 2, 3, 3], &[1, 2, 2, 2, 2]);
    assert!(request.contains(r#""prev_log_index":3,"#), "{request}");
}

#[test]
fn a_long_backlog_is_sent_in_batches() {
    let request = request_after_rejection(&[1; 200], &[1]);
    assert_eq!(request.matches(r#""txn""#).count(), 64, "{request}");
}
