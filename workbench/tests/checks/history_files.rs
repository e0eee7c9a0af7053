//! `history.txt` and `history.json`.

use insta::assert_snapshot;
use serde_json::{Value as Json, json};
use workbench::output::reread::read_history;
use world::history_files::{write_json, write_text};
use world::record::faults::{InjectedFault, MembershipEvent};
use world::record::history::{Failure, History, Value};
use world::record::measurements::{ClockReads, ServerBytes, SteadyStateStart};
use world::record::outages::Verb;
use world::time::Time;
use world::workload::WorkloadKind;

use crate::checks::examples;
use crate::checks::run::{Run, nodes, partition};

fn text(history: &History) -> String {
    let mut out = vec![];
    write_text(history, WorkloadKind::Broadcast.into(), &mut out).unwrap();
    String::from_utf8(out).unwrap()
}

fn json_text(history: &History) -> String {
    let mut out = vec![];
    write_json(history, &nodes(), &mut out).unwrap();
    String::from_utf8(out).unwrap()
}

#[test]
fn a_history_as_text_matches_the_snapshot() {
    assert_snapshot!(text(&examples::every_event().history));
}

#[test]
fn a_history_as_json_matches_the_snapshot() {
    let written = json_text(&examples::every_event().history);
    assert_snapshot!(written);
    let read: Vec<Json> = serde_json::from_str(&written).unwrap();
    assert_eq!(read.len(), written.lines().count());
    assert_eq!(read.len(), examples::every_event().history.events().len());
}

#[test]
fn an_empty_history_is_an_empty_array() {
    assert_eq!(text(&History::new()), "");
    assert_eq!(json_text(&History::new()), "[]\n");
}

/// Errors that the protocol defines are written by name.
#[test]
fn an_unnamed_error_is_written_as_its_code() {
    let mut run = Run::new();
    let read = run.read(0, 0);
    let text = "no".to_owned();
    run.fail(1, read, Failure::Reply { code: json!(1_001), text });
    assert_eq!(text_lines(&run.history)[1], "0\t:fail\t:read\tnil\t[1001 \"no\"]");
}

fn text_lines(history: &History) -> Vec<String> {
    text(history).lines().map(String::from).collect()
}

/// Covers reads of values that were never broadcast, `null`, and every kind of error.
#[test]
fn a_history_is_read_back_as_it_was_written() {
    let mut odd = Run::new();
    let wide: Json = serde_json::from_str("1267650600228229401496703205376").unwrap();
    for answer in [json!(null), json!(1.5e300), json!([{"a": []}]), json!(u64::MAX), wide.clone()] {
        let echo = odd.invoke_json(0, 0, "echo", json!("a"));
        odd.ok(1, echo, answer);
    }
    for (process, code) in (1..).zip([0, 11, 13, 30, 99, 1_001, -5]) {
        let generate = odd.invoke(2, process, "generate", Value::None);
        odd.info(3, generate, Failure::Reply { code: code.into(), text: "no\n".to_owned() });
    }
    assert!(text(&odd.history).contains(&format!("\t:ok\t:echo\t{wide}\n")));
    let runs = [
        odd,
        Run::new(),
        examples::every_event(),
        examples::invalid_echo(),
        examples::invalid_unique_ids(),
        examples::invalid_broadcast(),
    ];
    for run in runs {
        let written = json_text(&run.history);
        let read =
            read_history(written.as_bytes(), &nodes(), WorkloadKind::Broadcast.into()).unwrap();
        assert_eq!(json_text(&read), written);
        assert_eq!(text(&read), text(&run.history));
        assert_eq!(read.operations(), run.history.operations());
    }
}

#[test]
fn faults_and_measurements_are_read_back_as_the_same_values() {
    let names = |names: &[&str]| names.iter().map(|name| name.to_string()).collect::<Vec<_>>();
    let hit = [("n1".to_owned(), None), ("n2".to_owned(), Some("tore a write".to_owned()))].into();
    let at = Time::from_millis(1);
    let mut history = History::new();
    history.record(at, partition());
    history.record(at, InjectedFault::Heal);
    history.record(at, InjectedFault::Nodes { verb: Verb::Kill, targets: None, hit });
    history.record(at, InjectedFault::Destruction { nodes: names(&["n2", "n10"]) });
    history.record(at, InjectedFault::Clock { node: "n0".into(), offset: -1.5, drift: 0.0 });
    history.record(
        at,
        InjectedFault::Hold { from: "n0".into(), to: "n1".into(), until: at, sent_before: None },
    );
    history.record(
        at,
        InjectedFault::Membership(MembershipEvent::Initial { members: names(&["n0"]) }),
    );
    history.record(at, SteadyStateStart);
    history.record(at, ClockReads::Never);
    history.record(at, ServerBytes { delivered: 328, max_per_op: 5000 });

    let written = json_text(&history);
    let read = read_history(written.as_bytes(), &nodes(), WorkloadKind::Broadcast.into()).unwrap();
    assert_eq!(read, history);
    let events = text(&history).replace(":nemesis\t:info\t", "").replace('\t', " ");
    assert_eq!(
        events.lines().skip(4).collect::<Vec<_>>(),
        [
            ":kill :all",
            r#":kill {"n1" :killed, "n2" ["killed" "tore a write"]}"#,
            r#":kill ["n2" "n10"]"#,
            r#":kill {"n10" ["killed" "was destroyed"], "n2" ["killed" "was destroyed"]}"#,
            r#":clock {"drift" 0.0, "node" :n0, "offset" -1.5}"#,
            r#":hold {"from" :n0, "to" :n1, "until" 1000000}"#,
            r#":membership {"event" :initial, "members" ["n0"]}"#,
            ":steady-state nil",
            r#":clock "never read""#,
            r#":server-bytes {"delivered" 328, "max-per-op" 5000}"#,
        ]
    );
}

#[test]
fn malformed_histories_are_rejected() {
    let event = |fields: &str| format!("[{{\"index\":0,\"time\":1,{fields}}}]\n");
    for fields in [
        r#""type":"invoke","process":0,"f":"dance","node":"n0""#,
        r#""type":"invoke","process":0,"f":"read","node":"n99""#,
        r#""type":"invoke","process":0,"f":"read""#,
        r#""type":"info","process":"nemesis","f":"dance""#,
        r#""type":"info","process":"nemesis","f":"disk-sizes","value":7"#,
        r#""type":"ok","process":0,"f":"read","value":[1],"node":"n0""#,
    ] {
        let refused =
            read_history(event(fields).as_bytes(), &nodes(), WorkloadKind::Broadcast.into())
                .unwrap_err();
        assert!(refused.to_string().contains("no event of a history"), "{refused}");
    }
}
