//! The stage's protocol: lines in, lines out.

use stage_shard_routing::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_moved_shard_is_sent_to_its_owner_and_clients_are_redirected() {
    let transcript = start()
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .request("c2", r#"{"type":"get","key":1}"#)
        .request("c2", r#"{"type":"move","shard":0,"to":"n2"}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_move_to_an_unknown_node_or_of_an_unknown_shard_is_rejected() {
    let transcript = start()
        .request("c2", r#"{"type":"move","shard":0,"to":"n9"}"#)
        .request("c2", r#"{"type":"move","shard":2,"to":"n2"}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_installed_shard_is_served() {
    let transcript = start()
        .request("n2", r#"{"type":"install","shard":1,"data":{"lists":{"1":[7]}}}"#)
        .request("c2", r#"{"type":"get","key":1}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
