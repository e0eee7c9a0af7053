//! The stage's protocol: lines in, lines out.

use std::time::Duration;

use stage_paxos::Server;
use workbench::Transcript;

/// A node that has answered `init`.
fn start() -> Transcript {
    Transcript::new::<Server>(1).send(
        r#"{"src":"c1","dest":"n1","body":{"type":"init","msg_id":1,"node_id":"n1","node_ids":["n1","n2","n3"]}}"#,
    )
}

#[test]
fn a_cas_changes_the_latest_accepted_value() {
    let transcript = start()
        .request("c2", r#"{"type":"cas","key":0,"from":5,"to":7}"#)
        .reply("n2", r#"{"type":"prepare_ok","key":0,"ballot":{"counter":1,"node":"n1"},"accepted":{"ballot":{"counter":1,"node":"n0"},"value":5}}"#)
        .reply("n3", r#"{"type":"accept_ok","key":0,"ballot":{"counter":1,"node":"n1"}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_mismatch_is_written_back_before_it_is_reported() {
    let transcript = start()
        .request("c2", r#"{"type":"cas","key":0,"from":6,"to":7}"#)
        .reply("n2", r#"{"type":"prepare_ok","key":0,"ballot":{"counter":1,"node":"n1"},"accepted":{"ballot":{"counter":1,"node":"n0"},"value":5}}"#)
        .reply("n3", r#"{"type":"accept_ok","key":0,"ballot":{"counter":1,"node":"n1"}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn ballots_below_a_promise_are_rejected() {
    let transcript = start()
        .request("n2", r#"{"type":"prepare","key":0,"ballot":{"counter":2,"node":"n2"}}"#)
        .request("n3", r#"{"type":"prepare","key":0,"ballot":{"counter":1,"node":"n3"}}"#)
        .request("n3", r#"{"type":"accept","key":0,"proposal":{"ballot":{"counter":1,"node":"n3"},"value":8}}"#)
        .request("n2", r#"{"type":"accept","key":0,"proposal":{"ballot":{"counter":2,"node":"n2"},"value":7}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn accepting_a_ballot_also_promises_it() {
    let transcript = start()
        .request("n2", r#"{"type":"accept","key":0,"proposal":{"ballot":{"counter":2,"node":"n2"},"value":7}}"#)
        .request("n3", r#"{"type":"accept","key":0,"proposal":{"ballot":{"counter":1,"node":"n3"},"value":8}}"#)
        .request("n3", r#"{"type":"prepare","key":0,"ballot":{"counter":3,"node":"n3"}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}

#[test]
fn a_write_fails_definitely_in_phase_1_and_indefinitely_in_phase_2() {
    let transcript = start()
        .request("c2", r#"{"type":"write","key":0,"value":7}"#)
        .request("c3", r#"{"type":"write","key":1,"value":8}"#)
        .reply("n2", r#"{"type":"prepare_ok","key":1,"ballot":{"counter":1,"node":"n1"},"accepted":{"ballot":{"counter":0,"node":""},"value":null}}"#)
        .advance(Duration::from_millis(500))
        .finish();
    insta::assert_snapshot!(transcript);
}

/// A reply to a request from before a restart can have the ID of a new request.
#[test]
fn a_promise_for_another_key_or_ballot_is_not_counted() {
    for (key, counter, is_counted) in [(7, 1, true), (1, 1, false), (7, 2, false)] {
        let transcript = start()
            .request("c2", r#"{"type":"read","key":7}"#)
            .reply("n2", &format!(r#"{{"type":"prepare_ok","key":{key},"ballot":{{"counter":{counter},"node":"n1"}},"accepted":{{"ballot":{{"counter":1,"node":"n0"}},"value":5}}}}"#))
            .finish();
        assert_eq!(transcript.contains(r#""type":"accept""#), is_counted, "{transcript}");
    }
}

#[test]
fn an_acceptance_for_another_key_or_ballot_is_not_counted() {
    for (key, counter, is_counted) in [(7, 1, true), (1, 1, false), (7, 2, false)] {
        let transcript = start()
            .request("c2", r#"{"type":"write","key":7,"value":3}"#)
            .reply("n2", r#"{"type":"prepare_ok","key":7,"ballot":{"counter":1,"node":"n1"},"accepted":{"ballot":{"counter":0,"node":""},"value":null}}"#)
            .reply("n2", &format!(r#"{{"type":"accept_ok","key":{key},"ballot":{{"counter":{counter},"node":"n1"}}}}"#))
            .finish();
        assert_eq!(transcript.contains("write_ok"), is_counted, "{transcript}");
    }
}

#[test]
fn after_a_rejection_the_next_ballot_is_higher_than_the_promised_one() {
    let transcript = start()
        .request("c2", r#"{"type":"read","key":0}"#)
        .reply("n2", r#"{"type":"rejected","promised":{"counter":40,"node":"n3"}}"#)
        .advance(Duration::from_millis(500))
        .request("c2", r#"{"type":"read","key":0}"#)
        .finish();
    assert!(transcript.contains(r#""ballot":{"counter":41,"node":"n1"}"#), "{transcript}");
}

#[test]
fn a_read_through_another_majority_returns_the_written_value() {
    let transcript = start()
        .request("c2", r#"{"type":"write","key":0,"value":7}"#)
        .reply("n2", r#"{"type":"prepare_ok","key":0,"ballot":{"counter":1,"node":"n1"},"accepted":{"ballot":{"counter":0,"node":""},"value":null}}"#)
        .reply("n2", r#"{"type":"accept_ok","key":0,"ballot":{"counter":1,"node":"n1"}}"#)
        .request("c2", r#"{"type":"read","key":0}"#)
        .reply("n3", r#"{"type":"prepare_ok","key":0,"ballot":{"counter":2,"node":"n1"},"accepted":{"ballot":{"counter":0,"node":""},"value":null}}"#)
        .reply("n3", r#"{"type":"accept_ok","key":0,"ballot":{"counter":2,"node":"n1"}}"#)
        .finish();
    insta::assert_snapshot!(transcript);
}
