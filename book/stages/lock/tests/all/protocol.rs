//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_lock::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn a_held_lock_is_taken_over_after_the_lease() {
    let transcript = start()
        .request("c2", r#"{"type":"acquire"}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"token":4,"is_held":true}}"#)
        .advance(Duration::from_millis(500))
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_old_token_does_not_release_the_lock() {
    let transcript = start()
        .request("c2", r#"{"type":"release","token":3}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"token":4,"is_held":true}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn the_current_token_releases_the_lock() {
    let transcript = start()
        .request("c2", r#"{"type":"release","token":4}"#)
        .reply("lin-kv", r#"{"type":"read_ok","value":{"token":4,"is_held":true}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
