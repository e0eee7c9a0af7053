//! The stage's protocol: lines in, lines out.

use stage_ids_restart::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn an_id_has_the_node_its_incarnation_and_a_count() {
    let transcript = start()
        .request("c2", r#"{"type":"generate"}"#)
        .request("c2", r#"{"type":"generate"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .request("c2", r#"{"type":"genreate"}"#)
        .request("c2", r#"{"type":"generate"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
