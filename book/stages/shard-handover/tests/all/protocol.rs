//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_shard_handover::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#,
    )
}

#[test]
fn a_leaving_shard_is_resent_until_it_is_acknowledged() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"append","msg_id":1,"key":0,"value":7,"id":1}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"move","msg_id":2,"shard":0,"to":"n2"}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"get","msg_id":3,"key":0}}"#)
        .advance(Duration::from_millis(700))
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"install_ok","in_reply_to":2}}"#)
        .advance(Duration::from_millis(2000))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_install_of_the_current_epoch_is_acknowledged_and_ignored() {
    let transcript = start()
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"move","msg_id":1,"shard":0,"to":"n2"}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"install","msg_id":1,"shard":0,"epoch":2,"data":{"lists":{"0":[5]}}}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"append","msg_id":2,"key":0,"value":7,"id":1}}"#)
        .send(r#"{"src":"n2","dest":"n1","body":{"type":"install","msg_id":2,"shard":0,"epoch":2,"data":{"lists":{"0":[5]}}}}"#)
        .send(r#"{"src":"c2","dest":"n1","body":{"type":"get","msg_id":3,"key":0}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
