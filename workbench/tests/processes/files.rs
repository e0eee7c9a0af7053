//! Assertions that hold for the files of every run.

use std::collections::BTreeMap;

use serde_json::Value as Json;
use workbench::store::Store;

use crate::harness::{Finished, workbench};

/// The entries in the folder of a run that has a verdict.
const FILES: [&str; 16] = [
    ".scenario.sha256",
    "history.json",
    "history.txt",
    "journal.jsonl",
    "latency-quantiles.svg",
    "latency.svg",
    "messages-per-second.svg",
    "messages.svg",
    "node-logs",
    "report.html",
    "results.edn",
    "results.json",
    "run.json",
    "scenario.toml",
    "summary.json",
    "trace.json",
];

/// The plot that only a broadcast has.
const SPREAD: &str = "spread.svg";

/// The file that only a small failing run has.
const STORY: &str = "story.txt";

/// Asserts that a run with a verdict wrote all its files, that they are readable and consistent,
/// and that `workbench check` reaches the same results.
pub fn check(finished: &Finished) {
    check_those(finished, &FILES);
}

/// Like `check`, for a run with too many operations to write a scenario.
pub fn check_long_run(finished: &Finished) {
    let files: Vec<&str> = FILES.into_iter().filter(|name| !name.contains("scenario")).collect();
    check_those(finished, &files);
    let note = "This run leaves no scenario.toml: it would have more than 40000 operations.";
    assert!(finished.stderr.contains(note), "{}", finished.stderr);
}

fn check_those(finished: &Finished, files: &[&str]) {
    check_again(finished);
    let entries = finished.store.join("latest").read_dir().expect("store/latest is a folder");
    let mut names: Vec<_> = entries.map(|entry| entry.expect("an entry").file_name()).collect();
    names.sort();
    names.retain(|name| name != SPREAD && name != STORY && name != "logs.txt");
    assert_eq!(names, files, "the files of {}", finished.store.display());
    let foreign = Store::folder(&finished.store.join("latest")).foreign_file();
    assert_eq!(foreign.expect("a folder"), None, "`workbench prune` knows every file");
    let (journal, history) = (check_journal(finished), check_history(finished));

    let results = finished.json("results.json");
    assert_eq!(results["net"]["all"]["msg-count"], journal.len());
    let delivered = journal.iter().filter(|message| !message["delivered"].is_null()).count();
    assert_eq!(results["net"]["all"]["recv-count"], delivered);
    let invoked = history.iter().filter(|event| event["type"] == "invoke").count();
    assert_eq!(results["stats"]["count"], invoked, "no operation of a whole run stays open");
    let requests = journal.iter().filter(|message| name(message, "src").starts_with('c'));
    let requests = requests.map(|message| message["body"]["type"].as_str().unwrap_or_default());
    let operations = history.iter().filter(|event| event["type"] == "invoke");
    let operations = operations.map(|event| name(event, "f"));
    assert_eq!(by_name(requests), by_name(operations), "an operation is a message");
    let edn = finished.text("results.edn");
    assert!(edn.starts_with('{') && edn.ends_with("}\n"), "{edn}");
    assert!(edn.contains(&format!(":msg-count {}", journal.len())), "{edn}");
}

/// Counts requests or operations by name. Skips set-up, and Kafka operations that don't map to exactly one message.
fn by_name<'a>(names: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, usize> {
    const SET_UP: [&str; 2] = ["init", "topology"];
    const OF_LOGS: [&str; 4] = ["assign", "crash", "commit_offsets", "list_committed_offsets"];
    let mut counts = BTreeMap::new();
    for name in names.filter(|name| !SET_UP.contains(name) && !OF_LOGS.contains(name)) {
        *counts.entry(name).or_default() += 1;
    }
    counts
}

/// Asserts that checking a run again produces the same output and files.
fn check_again(finished: &Finished) {
    let written = ["results.edn", "results.json", "run.json", "history.json", "report.html"];
    let read = || written.map(|name| finished.file(name));
    let before = read();
    let output = workbench(&["check".as_ref(), finished.store.join("latest").as_ref()]);
    assert_eq!(output.status.code(), finished.code);
    // On a slow machine, it prints a progress message.
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(["", "drawing the report …\n"].contains(&&*stderr), "{stderr}");
    // Some tests don't capture the run's stdout.
    if !finished.stdout.is_empty() {
        // The run may have been given a relative path.
        let folder = format!("{}/", finished.folder.path().display());
        let printed = String::from_utf8_lossy(&output.stdout).replace(&folder, "");
        assert_eq!(printed, finished.stdout.replace(&folder, ""));
    }
    for ((name, before), after) in written.iter().zip(before).zip(read()) {
        assert!(before == after, "{name} is another than before");
    }
}

/// Asserts that each message appears once, with plausible times. Returns the journal.
pub fn check_journal(finished: &Finished) -> Vec<Json> {
    let text = finished.text("journal.jsonl");
    let line = |line| serde_json::from_str(line).unwrap_or_else(|why| panic!("{why}: {line}"));
    let mut journal: Vec<Json> = text.lines().map(line).collect();
    journal.sort_by_key(|message| message["id"].as_u64());
    for (number, message) in journal.iter().enumerate() {
        assert_eq!(message["id"], number, "ids are dense");
        assert!(message["body"].is_object(), "{message}");
        let time = |key: &str| message[key].as_i64();
        let sent = time("sent").expect("a time of sending");
        let has_set_up = ["init", "init_ok", "topology", "topology_ok"]
            .contains(&message["body"]["type"].as_str().unwrap_or_default());
        assert!(sent >= 0 || has_set_up, "time begins with the main phase: {message}");
        assert!(sent.abs() < 60_000_000_000, "{message}");
        assert_eq!(time("dropped").is_some(), time("partition").is_some(), "{message}");
        match (time("delivered"), time("dropped")) {
            (Some(end), None) | (None, Some(end)) => assert!(end >= sent, "{message}"),
            ends => assert_eq!(ends, (None, None), "{message}"),
        }
        if [name(message, "src"), name(message, "dest")].iter().any(|name| name.starts_with('c')) {
            let latency = time("delivered").expect("clients are never cut off") - sent;
            assert!(latency < 20_000_000, "a client's message takes no time: {message}");
        }
    }
    journal
}

/// Asserts that both history files agree, and that each operation completes at most once. Returns
/// the events.
pub fn check_history(finished: &Finished) -> Vec<Json> {
    let Json::Array(events) = finished.json("history.json") else { panic!("no list") };
    let text = finished.text("history.txt");
    assert_eq!(text.lines().count(), events.len());
    let mut open = BTreeMap::new();
    let mut last = i64::MIN;
    for ((index, event), line) in events.iter().enumerate().zip(text.lines()) {
        assert_eq!(event["index"], index);
        let time = event["time"].as_i64().expect("a time");
        assert!(time >= last, "time goes on: {event}");
        last = time;
        let (kind, f) = (name(event, "type"), name(event, "f"));
        let process = match &event["process"] {
            Json::String(name) => format!(":{name}"),
            number => number.to_string(),
        };
        assert!(line.starts_with(&format!("{process}\t:{kind}\t:{f}\t")), "{line}: {event}");
        match (&event["process"], kind) {
            (Json::String(_), _) => assert_eq!(kind, "info", "the nemesis only informs"),
            (_, "invoke") => assert_eq!(open.insert(process, (f, &event["node"])), None, "{event}"),
            (_, "ok" | "fail" | "info") => {
                assert_eq!(open.remove(&process), Some((f, &event["node"])), "{event}");
            }
            _ => panic!("{event}"),
        }
    }
    events
}

/// The number of client events of type `kind`.
pub fn count(events: &[Json], kind: &str) -> usize {
    events.iter().filter(|event| event["type"] == kind && event["process"] != "nemesis").count()
}

fn name<'a>(json: &'a Json, key: &str) -> &'a str {
    json[key].as_str().unwrap_or_else(|| panic!("no {key}: {json}"))
}
