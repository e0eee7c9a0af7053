//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_broadcast_restart::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn all_values_are_sent_to_every_peer_every_second() {
    let transcript = start()
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .advance(Duration::from_secs(1))
        .request("c2", r#"{"type":"broadcast","message":8}"#)
        .advance(Duration::from_secs(2))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn values_from_a_peer_are_merged() {
    let transcript = start()
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"gossip","messages":[5,7]}}"#)
        .request("c2", r#"{"type":"read"}"#)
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
        .advance(Duration::from_secs(1))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn gossip_is_acknowledged_only_if_it_has_a_message_id() {
    let transcript = start()
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"gossip","messages":[5]}}"#)
        .request("n2", r#"{"type":"gossip","messages":[7]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
