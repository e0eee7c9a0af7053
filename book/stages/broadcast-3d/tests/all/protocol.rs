//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_broadcast_3d::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn a_new_value_is_forwarded_at_once_except_to_its_sender() {
    let transcript = start()
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"gossip","msg_id":5,"messages":[7,8]}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"gossip","msg_id":6,"messages":[8]}}"#)
        .request("c2", r#"{"type":"read"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_leaf_forwards_only_to_the_root_and_retries_until_it_is_acknowledged() {
    let transcript = Transcript::new::<Server>(1)
        .send(r#"{"src":"c1","dest":"n2","body":{"type":"init","msg_id":1,"node_id":"n2","node_ids":["n1","n2","n3"]}}"#)
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .advance(Duration::from_millis(1100))
        .reply("n1", r#"{"type":"gossip_ok"}"#)
        .advance(Duration::from_secs(60))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .request("c2", r#"{"type":"broadcats","message":7}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"gossip","msg_id":2,"messages":7}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"read","msg_id":3}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn the_topology_is_acknowledged_but_ignored() {
    let transcript = start()
        .request(
            "c2",
            r#"{"type":"topology","topology":{"n1":["n2"],"n2":["n1","n3"],"n3":["n2"]}}"#,
        )
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
