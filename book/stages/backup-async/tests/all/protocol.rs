//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_backup_async::Server;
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
fn the_primary_replies_without_waiting() {
    let transcript = primary().request("c2", r#"{"type":"txn","txn":[["append",1,7]]}"#).finish();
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
        .request("n3", r#"{"type":"replicate","view":{"number":1,"primary":"n3"},"version":1,"lists":{"1":[7]}}"#)
        .request("n1", r#"{"type":"replicate","view":{"number":0,"primary":"n1"},"version":2,"lists":{"1":[7,8]}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_backup_takes_over_with_its_newest_copy() {
    let transcript = backup()
        .send(r#"{"src":"n1","dest":"n2","body":{"type":"replicate","msg_id":2,"view":{"number":0,"primary":"n1"},"version":2,"lists":{"1":[7,8]}}}"#)
        .send(r#"{"src":"n1","dest":"n2","body":{"type":"replicate","msg_id":1,"view":{"number":0,"primary":"n1"},"version":1,"lists":{"1":[7]}}}"#)
        .advance(Duration::from_millis(1750))
        .finish();
    insta::assert_snapshot!(transcript);
}
