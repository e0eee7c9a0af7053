//! The stage's protocol: lines in, lines out.

use unique_ids::Server;
use workbench::Transcript;

#[test]
fn two_nodes_never_generate_the_same_id() {
    let n1 = Transcript::new::<Server>(1)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2"]}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"generate","msg_id":2}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"generate","msg_id":3}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"generate","msg_id":4}}"#)
        .finish();
    let n2 = Transcript::new::<Server>(1)
        .send(r#"{"src":"c1","dest":"n2","body":{"type":"init","msg_id":1,"node_id":"n2","node_ids":["n1","n2"]}}"#)
        .send(r#"{"src":"c1","dest":"n2","body":{"type":"generate","msg_id":2}}"#)
        .send(r#"{"src":"c1","dest":"n2","body":{"type":"generate","msg_id":3}}"#)
        .send(r#"{"src":"c1","dest":"n2","body":{"type":"generate","msg_id":4}}"#)
        .finish();
    insta::assert_snapshot!(format!("{n1}\n{n2}"));
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = Transcript::new::<Server>(1)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"generate","msg_id":1}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":2,"node_id":"n1","node_ids":["n1","n2"]}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"degenerate","msg_id":3}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"generate","msg_id":4}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
