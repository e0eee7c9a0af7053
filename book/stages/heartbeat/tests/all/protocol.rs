//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_heartbeat::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn a_silent_peer_is_suspected_until_its_next_heartbeat() {
    let transcript = start()
        .request("c2", r#"{"type":"suspects"}"#)
        .advance(Duration::from_millis(2100))
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"heartbeat"}}"#)
        .advance(Duration::from_millis(2100))
        .request("c2", r#"{"type":"suspects"}"#)
        .send(r#"{"src":"n3","dest":"n1","body":{"type":"heartbeat"}}"#)
        .request("c2", r#"{"type":"suspects"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_heartbeat_is_acknowledged_only_if_it_has_a_msg_id() {
    let transcript = start()
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"heartbeat"}}"#)
        .request("n2", r#"{"type":"heartbeat"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
