//! Reads the files of a run, and converts older [formats](Format) to the current JSON. Other code knows only one format.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use clap::ValueEnum;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use world::checker::{Availability, Verdict};
use world::error::{Error, Incident, IncidentKind};
use world::json::fields::without_place;
use world::json::file::{read_list, read_value};

use super::format::Format;
use crate::options::NamedRace;
use crate::outcome::RunOutcome;
use crate::store::{RUN, SUMMARY, Store};

/// One more than the largest valid node count. A damaged file can claim a huge count, so we cap the count at this
/// value before generating node names. The capped count is still invalid, so the file is rejected later.
const TOO_MANY_NODES: u64 = 1001;

/// The fields of `results.json` that the upgrade needs. The other fields, which may be long, are skipped.
#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
struct FirstResults {
    #[serde(rename = "valid?")]
    valid: Json,
    findings: Vec<String>,
    stats: FirstCounts,
    availability: FirstCheck,
    net: BTreeMap<String, Json>,
    workload: FirstWorkload,
    incomplete: BTreeMap<String, Json>,
    faults: BTreeMap<String, Json>,
    unasked: BTreeMap<String, Json>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct FirstCheck {
    #[serde(rename = "valid?")]
    valid: Json,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
struct FirstCounts {
    #[serde(rename = "valid?")]
    valid: Json,
    count: u64,
    ok_count: u64,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
struct FirstWorkload {
    #[serde(rename = "valid?")]
    valid: Json,
    attempt_count: Option<u64>,
    lost_count: u64,
    stable_latencies: BTreeMap<String, Json>,
}

impl FirstResults {
    fn read(store: &Store) -> Result<FirstResults, Error> {
        store.read("results.json", read_value)
    }

    /// Whether the run is invalid only because a node's final read was missing a value (`--strict`).
    fn is_strict(&self) -> bool {
        let others = [&self.stats.valid, &self.availability.valid, &self.workload.valid];
        self.valid == false && !self.incomplete.is_empty() && others.iter().all(|v| **v != false)
    }

    fn traffic(&self) -> Json {
        let counts = |kind: &str| {
            let counts = self.net.get(kind).unwrap_or(&Json::Null);
            let count = |key: &str| counts[key].as_u64().unwrap_or_default();
            json!({
                "sent": count("send-count"),
                "received": count("recv-count"),
                "messages": count("msg-count"),
            })
        };
        json!({"all": counts("all"), "clients": counts("clients"), "servers": counts("servers")})
    }
}

/// The contents of `run.json`.
pub fn run(store: &Store) -> Result<Json, Error> {
    let format = Format::of(store)?;
    let mut run: Json = store.read(RUN, read_value)?;
    if format < Format::V1 {
        run = run_to_v1(&run, store)?;
    }
    if format < Format::V2 {
        run_to_v2(&mut run);
        if let Some(incident) = incident_of_run(&run) {
            run["incident"] = json!(incident);
        }
    }
    if format < Format::V3 {
        run_to_v3(&mut run);
    }
    add_restart_requirement(&mut run);
    Ok(run)
}

/// A run that wasn't checked had the outcome `{"no-verdict": ERROR}`, even if its nodes were to blame.
fn run_to_v3(run: &mut Json) {
    if let Some(error) = run["outcome"].get("no-verdict").cloned() {
        run["error"] = error;
        run["outcome"] = json!(stored_outcome(run));
    }
}

/// The outcome of a run, or of a sweep's line, that has only the keys `verdict` and `incident`. Both may be missing.
pub(super) fn stored_outcome(run: &Json) -> RunOutcome {
    let verdict = Verdict::deserialize(&run["verdict"]).ok();
    RunOutcome::new(verdict, IncidentKind::deserialize(&run["incident"]["kind"]).ok())
}

/// Older runs don't say whether they had to test a restart. They did if they had random kills.
fn add_restart_requirement(run: &mut Json) {
    let is_kill = |outage: &Json| outage["kind"] == "killed" && outage["until"].is_number();
    let has_kills = run["outages"].as_array().is_some_and(|outages| outages.iter().any(is_kill));
    let is_random = !is_scenario(run) && run["race"].is_null();
    if let Some(fields) = run.as_object_mut() {
        fields.entry("must-test-restart").or_insert((has_kills && is_random).into());
    }
}

fn is_scenario(run: &Json) -> bool {
    run["introduction"].as_str().is_some_and(|words| words.contains(": a scenario of "))
}

/// Fields that are missing from the first release's `run.json` are taken from `results.json`.
fn run_to_v1(run: &Json, store: &Store) -> Result<Json, Error> {
    // A run that did not finish has no `results.json`.
    let is_judged = run["outcome"].is_string();
    let results = if is_judged { FirstResults::read(store)? } else { FirstResults::default() };
    let count = run["node-count"].as_u64().unwrap_or_default().min(TOO_MANY_NODES);
    let nodes: Vec<String> = (0..count).map(|node| format!("n{node}")).collect();
    let partitions = run["partitions"].as_array().into_iter().flatten().map(|partition| {
        let mut partition = partition.clone();
        rename(&mut partition, &[("unheard", "blocked")]);
        partition
    });
    Ok(json!({
        "workload": run["workload"],
        "introduction": run["introduction"],
        "reproduce": run["repeat"],
        "seed": run["seed"],
        "nodes": nodes,
        "availability": demanded(run["repeat"].as_str().unwrap_or_default(), &results),
        "strict": results.is_strict(),
        "outcome": run["outcome"],
        "partitions": partitions.collect::<Vec<Json>>(),
        "end": run["end"],
        "traffic": results.traffic(),
        "invalid-output": lines_by_node(&results.faults, &nodes),
        "unexpected-replies": lines_by_node(&results.unasked, &nodes),
    }))
}

/// Only the introduction said whether a run was a race, and in early releases, whether it was a scenario:
///
/// ```text
/// broadcast on 5 nodes: 11.2 s, the race "quiet partition", no latency, as drawn
/// echo on 1 node: a scenario of 2 steps
/// ```
fn run_to_v2(run: &mut Json) {
    let introduction = run["introduction"].as_str().unwrap_or_default().to_owned();
    let source = if is_scenario(run) { "scenario" } else { "seed" };
    let Some(fields) = run.as_object_mut() else { return };

    fields.entry("plan-source").or_insert(source.into());

    let is_named =
        |race: &&NamedRace| introduction.contains(&format!("the race \"{}\"", race.name()));
    if let Some(race) = NamedRace::value_variants().iter().find(is_named) {
        fields.insert("race".to_owned(), json!(race));
    }
}

fn incident_of_run(run: &Json) -> Option<Incident> {
    let nodes = run["nodes"].as_array()?;
    incident_in_error(run["outcome"]["no-verdict"].as_str()?, |name| nodes.contains(&json!(name)))
}

/// Before format 2, only the text of a run's error said that a node had failed:
///
/// ```text
/// n0 exited with status 1, 3.200 s into the run
/// ```
pub(super) fn incident_in_error(error: &str, is_node: impl Fn(&str) -> bool) -> Option<Incident> {
    const PHRASES: [(&str, IncidentKind); 7] = [
        ("did not answer", IncidentKind::FailedSetUp),
        ("is not reading", IncidentKind::NotReading),
        ("--no-services", IncidentKind::ServiceCall),
        ("--max-service-bytes", IncidentKind::ServiceCall),
        ("exited with", IncidentKind::Exit),
        ("was killed by", IncidentKind::Exit),
        ("ended by itself", IncidentKind::Exit),
    ];
    if error.starts_with("a storm of messages") {
        return Some(Incident { kind: IncidentKind::Storm, node: None, at: None });
    }
    let (node, what) = error.lines().next()?.split_once(' ')?;
    if !is_node(node) {
        return None;
    }
    let (_, kind) = PHRASES.into_iter().find(|(phrase, _)| what.contains(phrase))?;
    let before_unit = what.split_once(" s into the run").map(|(before, _)| before);
    let at = before_unit.and_then(|text| text.rsplit(' ').next()?.parse().ok());
    Some(Incident { kind, node: Some(node.to_owned()), at })
}

/// The availability that the run required, according to `--availability` in its command line. A recorded `make` command
/// may not mention that flag. If the flag is missing but the availability check failed, we assume `total`, so that
/// rechecking the run gives the same verdict.
fn demanded(command: &str, results: &FirstResults) -> Option<String> {
    let value = command
        .rsplit_once("--availability")
        .and_then(|(_, rest)| rest.trim_start_matches([' ', '=']).split([' ', '"', '\'']).next());
    let value = value.filter(|value| value.parse::<Availability>().is_ok());
    value.or((results.availability.valid == false).then_some("total")).map(str::to_owned)
}

fn lines_by_node(lines: &BTreeMap<String, Json>, nodes: &[String]) -> Vec<Json> {
    let position =
        |name: &String| nodes.iter().position(|node| node == name).unwrap_or(nodes.len());
    let mut lines: Vec<_> = lines.iter().collect();
    lines.sort_by_key(|(name, _)| position(name));
    let of_node = |(name, lines): (&String, &Json)| json!({"node": name, "count": lines["count"], "first": lines["first"]});
    lines.into_iter().map(of_node).collect()
}

/// The contents of `summary.json`. For the first release, they come from `results.json`.
pub fn summary(store: &Store) -> Result<Json, Error> {
    if Format::of(store)? > Format::V0 {
        return store.read(SUMMARY, read_value);
    }
    let results = FirstResults::read(store)?;
    let workload = &results.workload;
    let latency = |point: &str| workload.stable_latencies.get(point);
    let values = workload.attempt_count.map(|values| {
        json!({
            "values": values,
            "lost": workload.lost_count,
            "median-latency": latency("0.5"),
            "max-latency": latency("1"),
        })
    });
    Ok(json!({
        "findings": results.findings.iter().map(|name| finding(name)).collect::<Vec<_>>(),
        "operations": results.stats.count,
        "ok": results.stats.ok_count,
        "msgs-per-op": results.net.get("all").map(|all| &all["msgs-per-op"]),
        "values": values,
    }))
}

/// Calls `read` with the contents of `history.json`.
pub fn history<T>(
    store: &Store,
    read: impl FnOnce(&mut dyn BufRead) -> io::Result<T>,
) -> Result<T, Error> {
    let format = Format::of(store)?;
    store.read("history.json", |mut file| match format {
        Format::V0 => read(&mut history_to_v1(file)?.as_bytes()),
        Format::V1 | Format::V2 | Format::V3 => read(&mut file),
    })
}

/// For each read, adds a count of the returned values that no client had broadcast.
/// The first release didn't classify malformed replies, so a reply's error text is reused as its kind.
fn history_to_v1(mut file: impl BufRead) -> io::Result<String> {
    let mut events = vec![];
    let mut broadcast = 0;
    read_list(&mut file, &mut |text| {
        let mut event: Json = serde_json::from_str(text).map_err(|error| without_place(&error))?;
        if event["type"] == "invoke" && event["f"] == "broadcast" {
            broadcast += 1;
        }
        let is_known = |value: &Json| value.as_u64().is_some_and(|value| value < broadcast);
        if let (true, Some(values)) = (event["f"] == "read", event["value"].as_array()) {
            // A stored read starts with the values that clients had broadcast. The rest were never broadcast.
            let others = values.len() - values.iter().take_while(|value| is_known(value)).count();
            event["never-broadcast"] = others.into();
        }
        if let Some([_, text, _]) = event["error"].as_array().map(Vec::as_slice) {
            let kind = text.clone();
            event["error"].as_array_mut().into_iter().for_each(|error| error.push(kind.clone()));
        }
        events.push(event.to_string());
        Ok(())
    })?;
    Ok(format!("[{}]", events.join(",\n")))
}

pub(super) fn finding(name: &str) -> &str {
    match name {
        "not-messages" => "invalid-output",
        "unasked-replies" => "unexpected-replies",
        other => other,
    }
}

pub(super) fn rename(object: &mut Json, names: &[(&str, &str)]) {
    let Some(fields) = object.as_object_mut() else { return };
    for (old, new) in names {
        if let Some(value) = fields.remove(*old) {
            fields.insert((*new).to_owned(), value);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use world::names::NodeNames;
    use world::record::history::Value;
    use world::workload::WorkloadKind;

    use super::*;
    use crate::output::reread::read_stored_history;
    use crate::output::run_info::RunInfo;

    fn store(command: &str, results: &Json, history: &str) -> (tempfile::TempDir, Store) {
        let folder = tempfile::tempdir().unwrap();
        let run = json!({
            "workload": "broadcast", "introduction": "broadcast on 11 nodes", "repeat": command, "seed": 1,
            "node-count": 11, "outcome": "invalid", "partitions": [], "end": 0,
        });
        let files = [("run.json", run.to_string()), ("results.json", results.to_string())];
        for (name, text) in files.into_iter().chain([("history.json", history.to_owned())]) {
            fs::write(folder.path().join(name), text).unwrap();
        }
        let store = Store::open(folder.path()).unwrap();
        (folder, store)
    }

    #[test]
    fn invalid_lines_and_unexpected_replies_are_in_the_order_of_the_nodes() {
        let line = |line: &str| json!({"time": 5, "reason": "it is not JSON", "line": line});
        let results = json!({
            "faults": {"n10": {"count": 1, "first": [line("b")]}, "n2": {"count": 7, "first": [line("a")]}},
            "unasked": {"n0": {"count": 2, "first": []}},
        });
        let (_folder, store) = store("make run SEED=1", &results, "[]");
        let run = RunInfo::read(&store).unwrap();
        let found =
            run.invalid_output.iter().map(|of| (of.node.as_str(), of.count, &*of.first[0].line));
        assert_eq!(found.collect::<Vec<_>>(), [("n2", 7, "a"), ("n10", 1, "b")]);
        assert_eq!((run.unexpected_replies[0].count, run.nodes.count()), (2, 11));
    }

    #[test]
    fn stored_requirements_reproduce_the_verdict() {
        let results = |stats: bool, availability: bool| {
            json!({
                "valid?": false, "incomplete": {"n0": [1]}, "stats": {"valid?": stats},
                "availability": {"valid?": availability}, "workload": {"valid?": true},
            })
        };
        for (command, results, availability, strict) in [
            ("make run SEED=1", results(true, true), None, true),
            ("make run SEED=1", results(false, true), None, false),
            ("make run SEED=1", results(true, false), Some(Availability::Total), false),
            (
                "make run FLAGS=\"--availability 0.9\" SEED=1",
                results(true, false),
                Some(Availability::Fraction(0.9)),
                false,
            ),
            (
                "bench test --availability=total -w echo",
                results(true, true),
                Some(Availability::Total),
                true,
            ),
        ] {
            let (_folder, store) = store(command, &results, "[]");
            let run = RunInfo::read(&store).unwrap();
            assert_eq!(
                (run.availability, run.strict),
                (availability, strict),
                "{command}: {results}"
            );
        }
    }

    #[test]
    fn a_history_records_unknown_values_and_malformed_replies() {
        let history = r#"[{"index":0,"time":0,"type":"invoke","process":0,"f":"broadcast","value":0,"node":"n0"},
{"index":1,"time":1,"type":"info","process":0,"f":"broadcast","value":0,"node":"n0","error":["malformed-reply","its type is wrong","{}"]},
{"index":2,"time":2,"type":"invoke","process":1,"f":"read","node":"n1"},
{"index":3,"time":3,"type":"ok","process":1,"f":"read","value":[0,18446744073709551615,"x"],"node":"n1"}]
"#;
        let (_folder, store) = store("make run SEED=1", &json!({}), history);
        let history =
            read_stored_history(&store, &NodeNames::numbered(11), WorkloadKind::Broadcast.into())
                .unwrap();
        let Value::Set(read) = &history.events()[3].value else { panic!("{history:?}") };
        assert_eq!((read.issued().count_ones(..), read.others().len()), (1, 2));
        let failure = history.events()[1].failure.as_ref().unwrap();
        assert_eq!(failure.in_words(), "its type is wrong");
    }

    #[test]
    fn the_incident_of_an_old_run_is_found_in_its_error() {
        let incident = |error: &str| json!(incident_in_error(error, |name| name == "n0"));
        assert_eq!(
            incident("n0 exited with status 1, 3.200 s into the run\n\nIt did not answer"),
            json!({"kind": "exit", "node": "n0", "at": 3_200_000_000_u64})
        );
        assert_eq!(
            incident("n0 did not answer with init_ok: the helper exited with status 1"),
            json!({"kind": "failed-set-up", "node": "n0"})
        );
        assert_eq!(incident("a storm of messages: more than 9 in all"), json!({"kind": "storm"}));
        assert_eq!(incident("cargo exited with status 1"), Json::Null);
    }
}
