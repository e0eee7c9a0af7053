//! A small scenario is checked more leniently than a seed's run, so `run.json` must say which of the two a run is.
//!
//! Two runs of 665dc77c have only a `cas` on a missing key, which fails. That is valid in a scenario, and invalid otherwise.

use std::fs;
use std::path::Path;

use serde_json::Value as Json;

use super::{store, workbench};
use crate::command;

/// Each run, its plan source, and the exit status of its verdict.
const RUNS: [(&str, &str, i32); 2] =
    [("lin-kv/20261228T065633.439Z", "scenario", 0), ("lin-kv/20261228T065635.155Z", "seed", 1)];

fn run_file(folder: &Path) -> Json {
    serde_json::from_slice(&fs::read(folder.join("run.json")).unwrap()).unwrap()
}

#[test]
fn a_run_without_a_stored_plan_source_keeps_its_verdict_and_gains_one() {
    let store = store("665dc77c");
    for (run, source, status) in RUNS {
        let folder = store.path().join(run);
        assert_eq!(run_file(&folder).get("plan-source"), None);
        let (checked, words) = workbench("check", &folder);
        assert_eq!(checked, status, "{run}: {words}");
        assert_eq!(run_file(&folder)["plan-source"], source);
    }
}

#[test]
fn the_stored_plan_source_selects_the_rules_whatever_the_introduction_says() {
    let store = store("665dc77c");
    for (run, ..) in RUNS {
        let folder = store.path().join(run);
        for (_, source, status) in RUNS {
            let mut file = run_file(&folder);
            file["plan-source"] = source.into();
            fs::write(folder.join("run.json"), file.to_string()).unwrap();
            let (checked, words) = workbench("check", &folder);
            assert_eq!(checked, status, "{run} as {source}: {words}");
        }
    }
}

#[test]
fn a_new_run_stores_its_plan_source() {
    const NODE: &str = r#"read -r init
        echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'
        while read -r request; do :; done"#;
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("empty.toml"), "workload = 'echo'").unwrap();
    for (flags, source) in
        [("--scenario empty.toml", "scenario"), ("-w echo --rate 0 --time-limit 0.1", "seed")]
    {
        let mut test = command::workbench();
        test.current_dir(&folder).args(["test", "--node-count", "1"]).args(flags.split(' '));
        let output = test.args(["--bin", "/bin/sh", "--", "-c", NODE]).output().unwrap();
        let file = run_file(&folder.path().join("store/latest"));
        assert!(file["outcome"].is_string(), "the run has a verdict: {output:?}");
        assert_eq!(file["plan-source"], source);
    }
}
