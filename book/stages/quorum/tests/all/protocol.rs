//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_quorum::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn a_write_gets_a_later_timestamp_than_a_majority_has() {
    let transcript = start()
        .request("c2", r#"{"type":"write","key":0,"value":7}"#)
        .reply(
            "n2",
            r#"{"type":"query_ok","accepted":{"ballot":{"counter":4,"node":"n3"},"value":5}}"#,
        )
        .reply("n3", r#"{"type":"update_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_read_writes_its_value_back_before_it_answers() {
    let transcript = start()
        .request("c2", r#"{"type":"read","key":0}"#)
        .reply(
            "n2",
            r#"{"type":"query_ok","accepted":{"ballot":{"counter":4,"node":"n3"},"value":5}}"#,
        )
        .reply("n3", r#"{"type":"update_ok"}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn an_earlier_write_does_not_replace_a_later_one() {
    let transcript = start()
        .request("n2", r#"{"type":"update","key":0,"proposal":{"ballot":{"counter":2,"node":"n2"},"value":7}}"#)
        .request("n3", r#"{"type":"update","key":0,"proposal":{"ballot":{"counter":1,"node":"n3"},"value":8}}"#)
        .request("n3", r#"{"type":"query","key":0}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_write_fails_definitely_in_phase_1_and_indefinitely_in_phase_2() {
    let transcript = start()
        .request("c2", r#"{"type":"write","key":0,"value":7}"#)
        .request("c3", r#"{"type":"write","key":1,"value":8}"#)
        .reply(
            "n2",
            r#"{"type":"query_ok","accepted":{"ballot":{"counter":0,"node":""},"value":null}}"#,
        )
        .advance(Duration::from_millis(500))
        .finish();
    insta::assert_snapshot!(transcript);
}
