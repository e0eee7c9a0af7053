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
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("c2", r#"{"type":"move","shard":0,"to":"n2"}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .advance(Duration::from_millis(700))
        .reply("n2", r#"{"type":"install_ok"}"#)
        .advance(Duration::from_millis(2000))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_install_of_the_current_epoch_is_acknowledged_and_ignored() {
    let transcript = start()
        .request("c2", r#"{"type":"move","shard":0,"to":"n2"}"#)
        .request("n2", r#"{"type":"install","shard":0,"epoch":2,"data":{"lists":{"0":[5]}}}"#)
        .request("c2", r#"{"type":"append","key":0,"value":7,"id":1}"#)
        .request("n2", r#"{"type":"install","shard":0,"epoch":2,"data":{"lists":{"0":[5]}}}"#)
        .request("c2", r#"{"type":"get","key":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
