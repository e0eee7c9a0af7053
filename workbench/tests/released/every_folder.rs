//! Opens every stored run, sweep and scenario. To guard a new kind of data, add a small sample to `stores` or `scenarios`.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value as Json;
use workbench::options::Options;
use world::plan::scenario::ScenarioFile;

use super::{copy, files, page, released, workbench};
use crate::page::stored::text;

/// This run was stored with the finding `never-ok`, which was wrong: a correct server may fail a scenario's only request.
const ONE_FAILED_REQUEST: &str = "80ac0438/unique-ids/20261227T000456.077Z";

/// The folders below `root` that contain a file called `name`.
fn folders_with(name: &str, root: &Path) -> Vec<PathBuf> {
    let paths = files(root).into_keys().filter(|path| path.ends_with(name));
    let folders: Vec<PathBuf> = paths.map(|path| path.parent().unwrap().to_owned()).collect();
    assert!(!folders.is_empty(), "no folder has {name}");
    folders
}

fn json(path: PathBuf) -> Json {
    fs::read(path).map_or(Json::Null, |bytes| serde_json::from_slice(&bytes).unwrap())
}

/// What a run's files say. `workbench check` rewrites the files, so whatever it fails to read is missing afterwards.
#[derive(Debug, PartialEq)]
struct Contents {
    workload: Json,
    outcome: Json,
    findings: Json,
    outages: Json,
    /// The start and the end of each partition.
    partitions: Vec<[Json; 2]>,
    /// Every operation, fault and measurement.
    events: Vec<[Json; 5]>,
}

impl Contents {
    fn read(folder: &Path) -> Contents {
        let run = json(folder.join("run.json"));
        let history = json(folder.join("history.json"));
        let partitions = run["partitions"].as_array().unwrap();
        let events = history.as_array().unwrap();
        let event_keys = ["time", "type", "process", "f", "value"];
        Contents {
            workload: run["workload"].clone(),
            outcome: run["outcome"].clone(),
            findings: json(folder.join("results.json"))["findings"].clone(),
            outages: run["outages"].clone(),
            partitions: partitions.iter().map(|item| pick(item, ["from", "until"])).collect(),
            events: events.iter().map(|event| pick(event, event_keys)).collect(),
        }
    }
}

fn pick<const N: usize>(object: &Json, keys: [&str; N]) -> [Json; N] {
    keys.map(|key| object[key].clone())
}

#[test]
fn every_run_keeps_its_verdict_its_findings_and_its_faults() {
    let root = tempfile::tempdir().unwrap();
    copy(&released("stores"), root.path());
    for folder in folders_with("run.json", root.path()) {
        let mut stored = Contents::read(&folder);
        if folder.ends_with(ONE_FAILED_REQUEST) {
            stored.findings.as_array_mut().unwrap().retain(|name| name != "never-ok");
        }
        let (status, verdict) = match stored.outcome.as_str() {
            Some("valid") => (0, "✓ Valid"),
            Some("invalid") => (1, "✗ Invalid"),
            _ => (254, "✗ Failed"),
        };

        let title = text(&page(&folder), "h1");
        assert!(title.starts_with(verdict), "{folder:?}: {title}");
        assert_eq!(workbench("trace", &folder).0, 0, "{folder:?}");
        if stored.outcome.is_string() {
            let (_, picture) = workbench("diagram", &folder);
            assert!(picture.starts_with("<svg"), "{folder:?}: {picture}");
        }

        // Check twice, because the first check rewrites the files in the current format.
        let first = workbench("check", &folder);
        assert_eq!(first.0, status, "{folder:?}: {}", first.1);
        assert_eq!(Contents::read(&folder), stored, "{folder:?}");
        assert_eq!(workbench("check", &folder), first, "{folder:?}");
    }
}

#[test]
fn a_run_shows_its_stored_verdict_until_it_is_checked_again() {
    let store = super::store("c7f72ba9");
    let folder = store.path().join("broadcast/20270101T084513.477Z");
    let mut run = json(folder.join("run.json"));
    run["outcome"] = "invalid".into();
    fs::write(folder.join("run.json"), run.to_string()).unwrap();

    let change = "the run was stored as invalid, but today's checks say valid";
    let page = page(&folder);
    assert!(text(&page, "h1").starts_with("✗ Invalid") && page.html().contains(change));
    assert!(super::index(store.path()).iter().any(|row| row[0].starts_with("✗ Invalid")));

    let (status, words) = workbench("check", &folder);
    assert!(status == 0 && words.contains(change), "{words}");
    assert!(!workbench("check", &folder).1.contains("has changed"));
}

#[test]
fn an_old_run_gains_the_format_number_and_its_race() {
    let store = super::store("c7f72ba9");
    let folder = store.path().join("broadcast/20270101T084513.477Z");
    assert_eq!(workbench("check", &folder).0, 0);
    let run = json(folder.join("run.json"));
    assert_eq!((&run["format"], &run["race"]), (&3.into(), &"quiet-partition".into()));
}

#[test]
fn every_sweep_keeps_its_verdict_and_its_runs() {
    let root = tempfile::tempdir().unwrap();
    copy(&released("stores"), root.path());
    for folder in folders_with("runs.jsonl", root.path()) {
        let runs = fs::read_to_string(folder.join("runs.jsonl")).unwrap();
        let count = runs.lines().count();
        let expected = match count - runs.matches(r#""verdict":"valid""#).count() {
            0 => format!("✓ Valid All {count} runs are valid"),
            failed if runs.contains("a node failed") => {
                format!("✗ Failed {failed} of {count} runs failed")
            }
            failed => format!("✗ Invalid {failed} of {count} runs failed"),
        };
        assert_eq!(text(&page(&folder), "h1"), expected, "{folder:?}");
    }
}

#[test]
fn the_summary_of_a_stored_run_names_its_faults() {
    for (commit, run, row) in [
        ("665dc77c", "lin-kv/20261228T041213.682Z", "Holds"),
        ("80ac0438", "unique-ids/20261227T000427.845Z", "wall clock jumped back 13.053 s"),
        ("8ae17ddd", "txn-list-append/20270104T222827.476Z", "to the end, destroyed: n0"),
        ("9b65fd8", "unique-ids/20261226T093449.111Z", "paused: "),
        ("a1b85464", "broadcast/20261230T091128.608Z", "Queues"),
    ] {
        let store = super::store(commit);
        let (_, summary) = workbench("check", &store.path().join(run));
        assert!(summary.contains(row), "{run}: {summary}");
    }
}

#[test]
fn every_scenario_keeps_its_steps() {
    let mut all = files(&released("scenarios"));
    all.extend(files(&released("stores")));
    // The scenarios of `lock` need that workload's code.
    all.retain(|path, text| {
        path.extension() == Some("toml".as_ref()) && !text.starts_with(br#"workload = "lock""#)
    });
    for path in all.into_keys() {
        let options = Options::of_scenario(ScenarioFile::open(&path).unwrap()).unwrap();
        let steps = options.scenario().unwrap().unwrap();
        let stored = fs::read_to_string(&path).unwrap();
        let rewritten = options.render_scenario(&steps, 1);
        assert_eq!(step_counts(&rewritten), step_counts(&stored), "{path:?}: {rewritten}");
    }
}

/// How many steps of each kind a scenario's text has, and how many faults of single messages.
fn step_counts(scenario: &str) -> Vec<(&'static str, usize)> {
    let file: toml::Table = scenario.parse().unwrap();
    let list = |name| file.get(name).map_or(&[][..], |list| list.as_array().unwrap());
    let (steps, messages) = (list("steps"), list("messages"));

    let mut counts = vec![("steps", steps.len()), ("messages", messages.len())];
    for kind in "op partition heal kill start pause resume hold clock reconfigure".split(' ') {
        counts.push((kind, steps.iter().filter(|step| step.get(kind).is_some()).count()));
    }
    counts
}
