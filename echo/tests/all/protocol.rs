//! The stage's protocol: lines in, lines out.

use echo::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1"]}}"#,
    )
}

#[test]
fn any_value_is_echoed_unchanged() {
    let transcript = start()
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":2,"echo":"Please echo 35"}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":3,"echo":null}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":4,"echo":{"list":[true,[],{"deep":[[[{}]]]}],"text":"\u00e9\n\"é\""}}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":5,"echo":[0.1,-0.0,1e-7,2.5e300,5e-324,0.30000000000000004]}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":6,"echo":[9007199254740993,-9223372036854775808,18446744073709551615]}}"#)
        .send(r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":7,"echo":[1.10,1E2,123456789012345678901234567890,-18446744073709551617]}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn floats_are_echoed_exactly() {
    // A thousand floats of every magnitude. An imprecise parser gets the last digit of some wrong.
    let step = u64::MAX / 1000;
    let floats: Vec<f64> = (0..1000)
        .map(|index| f64::from_bits(index * step))
        .filter(|float| float.is_finite())
        .collect();
    let mut node = start();
    for float in &floats {
        let body = format!(r#"{{"type":"echo","msg_id":2,"echo":{float:e}}}"#);
        node = node.send(&format!(r#"{{"src":"c1","dest":"n1","body":{body}}}"#));
    }
    let transcript = node.finish();
    let before = r#"<- {"src":"n1","dest":"c1","body":{"type":"echo_ok","echo":"#;
    let after = r#","in_reply_to":2}}"#;
    let echoes: Vec<f64> = transcript
        .lines()
        .filter_map(|line| line.strip_prefix(before)?.strip_suffix(after)?.parse().ok())
        .collect();
    assert_eq!(echoes, floats);
}

#[test]
fn invalid_requests_get_error_replies() {
    let transcript = start()
        .send(
            r#"{"src":"c1","dest":"n1","body":{"type":"ehco","msg_id":2,"echo":"Please echo 35"}}"#,
        )
        .send(
            r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":3,"text":"Please echo 35"}}"#,
        )
        .send(
            r#"{"src":"c1","dest":"n1","body":{"type":"echo","msg_id":4,"echo":"Please echo 35"}}"#,
        )
        .finish();
    insta::assert_snapshot!(transcript);
}
