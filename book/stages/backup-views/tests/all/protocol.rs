//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_backup_views::Server;
use workbench::Transcript;

/// The primary of the first view.
fn primary() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

/// A backup of the first view.
fn backup() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n2","body":{"type":"init","msg_id":1,"node_id":"n2","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn the_primary_replies_after_both_backups() {
    let transcript = primary()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n2", r#"{"type":"replicate_ok"}"#)
        .reply("n3", r#"{"type":"replicate_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_backup_forwards_only_requests_from_clients() {
    let transcript = backup()
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("n1", r#"{"type":"txn_ok","txn":[["append",1,7]]}"#)
        .request("n3", r#"{"type":"forward","txn":[["r",1,null]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_copy_from_an_earlier_view_is_rejected() {
    let transcript = backup()
        .request("n3", r#"{"type":"replicate","view":{"number":1,"primary":"n3","is_ready":true,"in_sync":["n1","n2","n3"]},"version":1,"lists":{"1":[7]}}"#)
        .request("n1", r#"{"type":"replicate","view":{"number":0,"primary":"n1","is_ready":true,"in_sync":["n1","n2","n3"]},"version":2,"lists":{"1":[7,8]}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_view_is_stored_before_it_is_used() {
    let transcript = backup()
        .advance(Duration::from_millis(850))
        .reply("lin-kv", r#"{"type":"read_ok","value":{"number":4,"primary":"n1","is_ready":true,"in_sync":["n1","n2","n3"]}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .reply("n3", r#"{"type":"replicate_ok"}"#)
        .advance(Duration::from_millis(310))
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .advance(Duration::from_millis(110))
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_node_that_is_not_in_sync_does_not_take_over() {
    let transcript = backup()
        .advance(Duration::from_millis(850))
        .reply("lin-kv", r#"{"type":"read_ok","value":{"number":4,"primary":"n1","is_ready":true,"in_sync":["n1","n3"]}}"#)
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_isolated_node_does_not_serve() {
    let transcript = backup()
        .advance(Duration::from_millis(850))
        .reply("lin-kv", r#"{"type":"read_ok","value":{"number":4,"primary":"n1","is_ready":true,"in_sync":["n1","n2","n3"]}}"#)
        .reply("lin-kv", r#"{"type":"cas_ok"}"#)
        .advance(Duration::from_millis(310))
        .request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
