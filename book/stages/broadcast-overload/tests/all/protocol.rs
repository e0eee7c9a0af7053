//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_broadcast_overload::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_third_value_waits_until_an_earlier_one_is_acknowledged() {
    let transcript = start()
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .request("c2", r#"{"type":"broadcast","message":8}"#)
        .request("c2", r#"{"type":"broadcast","message":9}"#)
        .advance(Duration::from_millis(1100))
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"broadcast_ok","in_reply_to":3}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_value_can_be_read_before_a_peer_acknowledges_it() {
    let transcript = start()
        .request("c2", r#"{"type":"topology","topology":{"n1":["n2"],"n2":["n1"]}}"#)
        .request("c2", r#"{"type":"broadcast","message":7}"#)
        .request("c2", r#"{"type":"read"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
