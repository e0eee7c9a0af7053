//! The notations in which a history may arrive.

use std::fs;
use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;

use super::{assert_check, check, check_with, in_turn};
use crate::command::workbench;

/// A stale read of key 7, as columns: process, type, name and value.
const STALE_READ: [(u8, &str, &str, &str); 6] = [
    (0, "invoke", "write", "[7, 1]"),
    (0, "ok", "write", "[7, 1]"),
    (0, "invoke", "write", "[7, 2]"),
    (0, "ok", "write", "[7, 2]"),
    (1, "invoke", "read", "[7, nil]"),
    (1, "ok", "read", "[7, 1]"),
];

/// The events of `STALE_READ` as EDN, as columns and as JSON.
fn notations() -> [[String; 6]; 3] {
    let json = |(p, t, f, v): (u8, &str, &str, &str)| {
        let v = v.replace("nil", "null");
        format!(r#"{{"process": {p}, "type": "{t}", "f": "{f}", "value": {v}}}"#)
    };
    [
        STALE_READ.map(|(p, t, f, v)| format!("{{:process {p} :type :{t} :f :{f} :value {v}}}")),
        STALE_READ.map(|(p, t, f, v)| format!("{p}\t:{t}\t:{f}\t{v}")),
        STALE_READ.map(json),
    ]
}

#[test]
fn every_notation_gives_the_same_output() {
    let [edn, text, json] = notations();
    let expected = check(edn.join("\n"), "");
    assert!(expected.0 == 1 && expected.1.contains("key 7"), "{}", expected.1);
    for history in [
        format!("({})", edn.join(",\n")),
        format!("\u{feff}{}\r\n\r\n", edn.join("\r\n")),
        edn.map(|event| format!("#jepsen.history.Op{event}\n")).concat(),
        text.join("\r\n"),
        text.join("\r"),
        json.join("\n"),
        json.join("\n").replace("value", "Value"),
        format!("[{}]", json.join(",\n")),
    ] {
        assert_eq!(check(&history, ""), expected, "{history}");
    }
    assert_eq!(check_with(text.join("\n"), "-"), expected);
}

#[test]
fn a_gzip_file_is_decompressed() {
    let mut encoder = GzEncoder::new(vec![], Compression::fast());
    encoder.write_all(notations()[0].join("\n").as_bytes()).unwrap();
    let compressed = encoder.finish().unwrap();
    assert_check(&compressed, "", 1, "read 1 at p1 (line 5 to line 6)");
    assert_check(&compressed[..40], "", 254, "the gzip file is damaged or truncated");
}

#[test]
fn events_that_share_a_line_are_cited_by_their_numbers() {
    let history = format!("[{}]", notations()[2].join(","));
    assert_check(history, "", 1, "read 1 at p1 (event 5 to event 6)");
}

#[test]
fn events_are_found_in_a_log() {
    for events in notations() {
        let lines = events.map(|event| format!("[12:00:01] INFO worker 3 - {event}\n"));
        let log = format!("[12:00:00] INFO starting 2 workers\n{}done\n", lines.concat());
        assert_check(&log, "", 1, "read 1 at p1 (line 6 to line 7)");
        assert_check(&log, "", 1, "Skipped 2 lines without an event, starting at line 1");
    }
}

#[test]
fn an_event_in_a_log_may_have_text_or_events_after_it() {
    for events in &notations()[..] {
        if !events[0].starts_with('{') {
            continue;
        }
        for separator in ["\n", " ", " took 3 ms\n{worker 3} "] {
            let history = format!("(def history\n[{}])", events.join(separator));
            assert_check(history, "", 1, "not linearizable");
        }
    }
}

#[test]
fn an_unreadable_event_in_a_log_is_rejected() {
    let columns = "INFO 0 :invoke :write 1\nINFO 0 :ok :write 1\nINFO 0 :invoke :read nil\n";
    let maps = "INFO {:process 0 :type :invoke :f :write :value 1}\nINFO {:process 0 :type :ok :f :write}\n\
        INFO {:process 0 :type :invoke :f :read}\n";
    for last in [
        "0 :okay :read 2",
        "p0 :ok :read 2",
        "0 ok read 2",
        "{:process 0 :type :ok :f :read",
        "{:process 0 :type :okay :f :read :value 2}",
        r#"{"msg": "{\"process\": 0, \"type\": \"ok\", \"value\": 2}"}"#,
    ] {
        for log in [columns, maps] {
            assert_check(format!("{log}INFO {last}"), "", 254, "looks like an event");
        }
    }
    let joined = "0 :invoke :write 1\n0 :ok :write 1 0 :invoke :read nil";
    assert_check(joined, "", 254, "line 2: `0 :invoke :read nil` looks like an event");
    let analysis =
        "INFO 0 :ok :read 1\nINFO jepsen.core - {:op {:process 0 :type :ok :f :read :value 1}}";
    assert_check(format!("{columns}{analysis}"), "", 0, "linearizable");
}

#[test]
fn a_named_process_that_succeeds_is_never_ignored() {
    let history = in_turn(&[":write 1", ":read 1"]) + ":bob :invoke :fetch nil\n:bob :ok :fetch 2";
    assert_check(history, "", 254, "line 5: `f` must be");
}

#[test]
fn an_error_may_span_lines_but_cannot_hide_an_event() {
    let failure = "1 :invoke :read nil\n1 :fail :read nil [:refused {\n  3 attempts; \"n2\n}]\n";
    let history = format!("{failure}{}", in_turn(&[":write 1", ":read 2"]));
    assert_check(&history, "", 1, "Skipped 2 lines without an event, starting at line 3");
    assert_check(format!("{failure}1 :invok :read nil"), "", 254, "line 5: `type` must be");
}

#[test]
fn json_numbers_are_exact() {
    let history = r#"{"process": 0, "type": "ok", "f": "write", "value": 100000000000000000001}
        {"process": 1, "type": "ok", "f": "read", "value": 10000000000000000000LAST}"#;
    assert_check(history.replace("LAST", "1"), "", 0, "linearizable");
    assert_check(history.replace("LAST", "2"), "", 1, "had written 100000000000000000002");
}

#[test]
fn whatever_is_not_used_is_reported_with_its_line() {
    let history = r#"{:process :monitor, :type :info, :f :note}
        {:process "alice", :type :invoke, :f :write, :value 1}
        {:process "alice", :type :ok, :f :write, :value 1, :table "a"}"#;
    assert_check(history, "", 2, "The check doesn't use these fields: :table (line 3)");
    assert_check(history, "", 2, "so they are ignored: :monitor (line 1)");
}

#[test]
fn json_values_are_compared_by_their_meaning() {
    let history = r#"{"process":0,"type":"ok","f":"write","value":{"a\"é":[-1,1e1,true],"b":{}}}
        {"process": 1, "type": "ok", "f": "read", "value": { "b" : { } , "a\"\u00e9" : [ LIST ] } }"#;
    assert_check(history.replace("LIST", "-1, 10.0, true"), "", 0, "linearizable");
    for malformed in ["1,", "01", "+1", "1 2", "1N", "nil", r#""\x""#] {
        assert_check(history.replace("LIST", malformed), "", 254, "line 2");
    }
}

#[test]
fn the_folder_of_a_jepsen_run_is_checked_as_its_history() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("history.edn"), notations()[0].join("\n")).unwrap();
    for flags in [&[][..], &["--strict-nil"]] {
        let output = workbench().arg("check").arg(folder.path()).args(flags).output().unwrap();
        assert_eq!(output.status.code(), Some(1), "{output:?}");
    }
}
