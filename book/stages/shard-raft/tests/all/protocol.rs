//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_shard_raft::Server;
use workbench::Transcript;

const ACKNOWLEDGEMENT: &str = r#"{"type":"append_entries_ok","term":1,"success":true}"#;

/// A node that has answered `init`. `nodes` is a JSON array.
fn start(nodes: &str) -> Transcript {
    Transcript::new::<Server>(1).send(&format!(
        r#"{{"src":"c1","dest":"n0a","body":{{"type":"init","msg_id":1,"node_id":"n0a","node_ids":{nodes}}}}}"#,
    ))
}

/// A follower in a group of three.
fn follower() -> Transcript {
    start(r#"["n0a","n0b","n0c","n1a","n1b","n1c"]"#)
}

/// The leader of term 1 in a group of three.
fn leader() -> Transcript {
    follower()
        .advance(Duration::from_secs(1))
        .reply("n0b", r#"{"type":"request_vote_ok","term":1,"vote_granted":true}"#)
}

/// The leader of a group of one, which commits every command at once.
fn only_member() -> Transcript {
    start(r#"["n0a","n1a","n1b"]"#).advance(Duration::from_secs(1))
}

#[test]
fn a_leader_is_elected_by_its_own_group_and_commits_a_no_op() {
    insta::assert_snapshot!(leader().reply("n0b", ACKNOWLEDGEMENT).finish());
}

#[test]
fn an_append_behind_a_move_in_the_log_is_redirected() {
    let transcript = leader()
        .request("c2", r#"{"type":"move","shard":0,"to":"n1a"}"#)
        .request("c3", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .reply("n0b", ACKNOWLEDGEMENT)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_follower_redirects_without_a_leader() {
    insta::assert_snapshot!(follower().request("c2", r#"{"type":"get","key":1}"#).finish());
}

#[test]
fn a_shard_is_sent_to_each_member_until_one_acknowledges_it() {
    let transcript = only_member()
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"move","shard":0,"to":"n1a"}"#)
        .advance(Duration::from_millis(50))
        .reply("n1a", r#"{"type":"error","code":11}"#)
        .reply("n1b", r#"{"type":"install_ok"}"#)
        .advance(Duration::from_secs(3))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_second_copy_of_a_move_gets_the_result_of_the_first() {
    let submit =
        r#"{"type":"submit","command_id":42,"command":{"type":"move","shard":0,"to":"n1a"}}"#;
    insta::assert_snapshot!(only_member().request("n1a", submit).request("n1a", submit).finish());
}

#[test]
fn an_installed_shard_survives_a_retry_a_second_install_and_a_late_delete() {
    let install = |id: u64| {
        format!(
            r#"{{"type":"submit","command_id":{id},"command":{{"type":"install","shard":1,"epoch":1,"data":{{"lists":{{"1":[7]}},"applied":[1]}}}}}}"#
        )
    };
    let transcript = only_member()
        .request("n1a", &install(42))
        .request("c2", r#"{"type":"append","key":1,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"append","key":1,"value":8,"id":2}"#)
        .request("n1a", &install(43))
        .request(
            "n1a",
            r#"{"type":"submit","command_id":44,"command":{"type":"delete","shard":1,"epoch":0}}"#,
        )
        .request("c2", r#"{"type":"get","key":1}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_delete_with_another_epoch_does_not_end_a_handover() {
    let is_sent_after_delete = |epoch: u64| {
        let delete = format!(
            r#"{{"type":"submit","command_id":42,"command":{{"type":"delete","shard":0,"epoch":{epoch}}}}}"#
        );
        let transcript = only_member()
            .request("c2", r#"{"type":"move","shard":0,"to":"n1a"}"#)
            .request("n1a", &delete)
            .advance(Duration::from_millis(100))
            .finish();
        transcript.contains(r#""type":"install""#)
    };
    assert!(is_sent_after_delete(0));
    assert!(!is_sent_after_delete(1));
}

#[test]
fn a_move_of_an_unknown_shard_or_to_an_unknown_node_is_rejected() {
    let transcript = only_member()
        .request("c2", r#"{"type":"move","shard":2,"to":"n1a"}"#)
        .request("c2", r#"{"type":"move","shard":0,"to":"n2a"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
