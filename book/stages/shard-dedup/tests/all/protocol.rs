//! The stage's protocol: lines in, lines out.

use stage_shard_dedup::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn an_append_is_applied_once_and_its_id_moves_with_the_shard() {
    let transcript = start()
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .request("c2", r#"{"type":"move","shard":0,"to":"n2"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_append_that_the_previous_owner_applied_is_not_applied_again() {
    let transcript = start()
        .request("c2", r#"{"type":"move","shard":0,"to":"n2"}"#)
        .request(
            "n2",
            r#"{"type":"install","shard":0,"epoch":2,"data":{"lists":{"0":[7]},"applied":[1]}}"#,
        )
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_retry_after_a_move_is_redirected_to_the_new_owner() {
    let transcript = start()
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c3", r#"{"type":"move","shard":0,"to":"n2"}"#)
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
