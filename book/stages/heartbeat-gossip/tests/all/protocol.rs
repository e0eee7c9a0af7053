//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_heartbeat_gossip::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn only_a_higher_counter_ends_a_suspicion() {
    let transcript = start()
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"heartbeat","counters":{"n2":1,"n3":1},"pull":false}}"#)
        .advance(Duration::from_millis(4050))
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"heartbeat","counters":{"n2":41,"n3":1},"pull":false}}"#)
        .request("c2", r#"{"type":"suspects"}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"heartbeat","counters":{"n2":42,"n3":2},"pull":false}}"#)
        .request("c2", r#"{"type":"suspects"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_restarted_node_continues_from_the_counter_that_a_peer_remembers() {
    let transcript = start()
        .advance(Duration::from_millis(150))
        .request("n2", r#"{"type":"heartbeat","counters":{"n1":70,"n2":90},"pull":true}"#)
        .advance(Duration::from_millis(100))
        .finish();
    insta::assert_snapshot!(transcript);
}
