//! Compares the logs in a trace with the replies that clients received.

use std::collections::BTreeMap;

use known_bad::logs::leaders::{Leaders, ReportsTimeout};
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use workbench::report::message_window::Window;
use workbench::report::replay::trace::trace;
use workbench::simulation::{JudgedRun, judge_run};
use world::record::history::Kind;
use world::time::Time;

/// An entry: its log, its node (-1 if acknowledged), its offset, and its content (`null` if committed).
type Shown = (String, i64, i64, String);

/// The entries that clients received, each with its first time, in units of 100 µs.
fn expected(run: &JudgedRun) -> BTreeMap<Shown, i64> {
    let mut expected = BTreeMap::new();
    for (operation, _, completed) in run.recording.history.pairs() {
        let Some(event) = completed.filter(|event| event.kind == Kind::Ok) else { continue };
        let mut get = |log: &Json, node, offset: &Json, content: &Json| {
            let (log, offset) = (log.as_str().unwrap().to_owned(), offset.as_i64().unwrap());
            let time = event.time.nanos().div_euclid(100_000);
            expected.entry((log, node, offset, content.to_string())).or_insert(time);
        };
        let value = event.value.json().and_then(|value| value.to_json()).unwrap_or_default();
        let node = operation.node as i64;
        match event.f {
            "send" => get(&value[0][1], -1, &value[0][2][0], &value[0][2][1]),
            "poll" => {
                for (log, entries) in value[0][1].as_object().unwrap() {
                    let entries = entries.as_array().unwrap();
                    entries.iter().for_each(|entry| {
                        get(&log.as_str().into(), node, &entry[0], &entry[1]);
                    });
                    if let Some(last) = entries.last() {
                        get(&log.as_str().into(), node, &last[0], &Json::Null);
                    }
                }
            }
            _ => {}
        }
    }
    expected
}

/// The entries that a trace shows. Entries from before its window have the time -1.
fn traced(trace: &str) -> BTreeMap<Shown, i64> {
    let trace: Json = serde_json::from_str(trace).unwrap();
    let number = |json: &Json| json.as_i64().unwrap();
    let mut ends = vec![];
    for difference in trace["ended"].as_array().unwrap() {
        ends.push(ends.last().unwrap_or(&0) + number(difference));
    }
    let mut traced = BTreeMap::new();
    for (name, log) in trace["logs"].as_object().unwrap() {
        for shown in log.as_array().unwrap() {
            let content = shown[3].as_str().unwrap_or("null").to_owned();
            let time = usize::try_from(number(&shown[0])).map_or(-1, |message| ends[message]);
            let shown = (name.clone(), number(&shown[1]), number(&shown[2]), content);
            assert_eq!(traced.insert(shown, time), None, "only the first time counts");
        }
    }
    traced
}

#[test]
fn a_trace_shows_log_entries_when_clients_first_see_them() {
    let flags = "-w kafka --node-count 2 --concurrency 2n --rate 100 --time-limit 3 --latency 10";
    let program = Program::of::<Leaders<ReportsTimeout>>();
    let run = judge_run(program, &flags.parse().unwrap(), 1).unwrap();
    let window = |from, to| Window { from: Time::from_millis(from), to: Time::from_millis(to) };
    let whole = expected(&run);
    assert!(whole.len() > 300, "{}", whole.len());
    assert_eq!(traced(&trace(&run.window(window(0, 60_000)))), whole);

    // A window starts with the entries that clients had already seen.
    let part = whole.into_iter().filter(|(_, time)| *time <= 20_000);
    let part = part.map(|(shown, time)| (shown, if time < 10_000 { -1 } else { time }));
    assert_eq!(traced(&trace(&run.window(window(1_000, 2_000)))), part.collect());
}
