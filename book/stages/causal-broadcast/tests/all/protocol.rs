//! The stage's protocol: lines in, lines out.

use stage_causal_broadcast::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn a_value_waits_for_its_dependencies() {
    let transcript = start()
        .request("n3", r#"{"type":"replicate","message":8,"origin":"n3","dependencies":{"n2":1}}"#)
        .request("c2", r#"{"type":"read"}"#)
        .request("n2", r#"{"type":"replicate","message":7,"origin":"n2","dependencies":{}}"#)
        .request("c2", r#"{"type":"read"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_duplicate_is_counted_once() {
    let transcript = start()
        .request("n2", r#"{"type":"replicate","message":7,"origin":"n2","dependencies":{}}"#)
        .request("n2", r#"{"type":"replicate","message":7,"origin":"n2","dependencies":{}}"#)
        .request("c2", r#"{"type":"broadcast","message":8}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
