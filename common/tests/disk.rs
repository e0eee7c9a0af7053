//! The disk of a node that is not a process. `stdio.rs` tests the file of a real one.

use common::Transcript;

use crate::server::keeper::Keeper;

#[test]
fn a_load_returns_what_was_last_saved_or_written() {
    let transcript = Transcript::new::<Keeper>(1)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#)
        .request("c1", r#"{"type":"load"}"#)
        .request("c1", r#"{"type":"save","value":1}"#)
        .request("c1", r#"{"type":"write","value":2}"#)
        .request("c1", r#"{"type":"save_or_exit","value":3}"#)
        .request("c1", r#"{"type":"save","value":"not a number"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_read_returns_what_was_appended_and_not_truncated() {
    let transcript = Transcript::new::<Keeper>(1)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#)
        .request("c1", r#"{"type":"truncate","value":0}"#)
        .request("c1", r#"{"type":"append","value":"abc","as_log":true}"#)
        .request("c1", r#"{"type":"truncate","value":2,"as_log":true}"#)
        .request("c1", r#"{"type":"append","value":"d","as_log":true}"#)
        .request("c1", r#"{"type":"save","value":7,"as_log":true}"#)
        .request("c1", r#"{"type":"append","value":"e","as_log":true}"#)
        .request("c1", r#"{"type":"load"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_disk_without_bytes_has_no_value() {
    let transcript = Transcript::new::<Keeper>(1)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#)
        .request("c1", r#"{"type":"append","value":""}"#)
        .request("c1", r#"{"type":"replace","value":"abc","as_log":true}"#)
        .request("c1", r#"{"type":"truncate","value":0}"#)
        .request("c1", r#"{"type":"replace","value":"12"}"#)
        .request("c1", r#"{"type":"replace","value":""}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
