//! Tests that data stored by earlier releases still opens.
//!
//! Each folder in `stores` is named after the commit that wrote it. Pages, pictures and traces are omitted. Most messages
//! were removed from the broadcasts of b6e8ecf and 21b685c, and some operations from b6e8ecf. Their counts were adjusted.

mod damaged;
mod every_folder;
mod other_forms;
mod plan_source;
mod seeds;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;

use scraper::Html;
use tempfile::TempDir;

use crate::command;
use crate::page::index::rows;
use crate::page::stored::{count, text};

/// A temporary copy of a release's store, because opening a run writes its page into the store.
fn store(commit: &str) -> TempDir {
    let root = tempfile::tempdir().unwrap();
    copy(&released("stores").join(commit), root.path());
    root
}

/// The path of a file or a folder beside this file.
fn released(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released").join(name)
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
        let (from, to) = (entry.path(), to.join(entry.file_name()));
        match from.is_dir() {
            true => copy(&from, &to),
            false => fs::write(to, fs::read(from).unwrap()).unwrap(),
        }
    }
}

/// Every file in a folder, with its contents.
fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files = entries.flat_map(|path| match path.is_dir() {
        true => files(&path),
        false => BTreeMap::from([(path.clone(), fs::read(path).unwrap())]),
    });
    files.collect()
}

/// What `workbench` prints, on either stream, and its exit status.
fn workbench(subcommand: &str, folder: &Path) -> (i32, String) {
    let output = command::workbench().arg(subcommand).arg(folder).output().unwrap();
    let Output { status, stdout, stderr } = output;
    let text = [stdout, stderr].map(|bytes| String::from_utf8(bytes).unwrap()).concat();
    (status.code().unwrap(), text)
}

/// The page that `workbench report` draws.
#[track_caller]
fn page(folder: &Path) -> Html {
    let (status, words) = workbench("report", folder);
    assert_eq!(status, 0, "{words}");
    Html::parse_document(&fs::read_to_string(folder.join("report.html")).unwrap())
}

/// The rows of the store's index, without commands.
fn index(root: &Path) -> Vec<Vec<String>> {
    workbench::report::index::write_index(root).unwrap();
    rows(&Html::parse_document(&fs::read_to_string(root.join("index.html")).unwrap()))
}

#[test]
fn the_index_knows_runs_and_sweeps_of_the_first_version() {
    let store = store("b6e8ecf");
    let expected = [
        [
            "✗ Failed n0 exited with status 3, while the cluster was set up",
            "2026-12-17 21:02:22",
            "echo on one node: 3 s, 5 operations a second, seed 5 target/debug/workbench test -w echo \
             --node-count 1 --time-limit 3 --bin ./crash.py --seed 5",
            "–",
            "–",
            "–",
            "–",
        ],
        [
            "✗ Invalid 7 of 8 runs failed",
            "2026-12-17 21:02:10",
            "Sweep: broadcast, seeds 1 to 8",
            "–",
            "10.36 9.62 to 12.29",
            "–",
            "77 in total",
        ],
        [
            "✓ Valid",
            "2026-12-17 21:01:59",
            "echo on one node: 10 s, 5 operations a second, seed 3 \
             target/debug/examples/simulate-my-echo test -w echo --node-count 1 --time-limit 10 --seed 3",
            "54",
            "2.04",
            "–",
            "–",
        ],
        [
            "✗ Invalid lost, incomplete",
            "2026-12-17 21:01:57",
            "broadcast-3b under broadcast-3c, seed 1 \
             broadcast on 5 nodes: 20 s, 10 operations a second, partitions make simulate MODULE=broadcast-3b WORKLOAD=broadcast-3c SEED=1",
            "120",
            "9.62",
            "21395 ms max 29910 ms",
            "16 of 110 values",
        ],
    ];
    assert_eq!(index(store.path()), expected);
}

#[test]
fn the_index_knows_runs_and_sweeps_of_the_second_version() {
    let rows = index(store("21b685c").path());
    let verdicts: Vec<&str> = rows.iter().map(|row| row[0].as_str()).collect();
    assert_eq!(verdicts, ["✓ Valid", "✗ Invalid 10 of 20 runs failed", "✓ Valid"]);
    assert_eq!(rows[1][4..], ["4.47 3.39 to 5.94", "11118 ms max 13000 ms", "72 in total"]);
    assert_eq!(rows[2][3..], ["43", "19.67", "0 ms max 0 ms", "0 of 13 values"]);
}

#[test]
fn a_lost_value_of_the_first_version_is_explained() {
    let store = store("b6e8ecf");
    let (_, words) = workbench("check", &store.path().join("broadcast/20261217T210157.438"));
    for expected in [
        "Values          110: 94 stable",
        "Why value 17 was lost",
        "dropped at 2.635 s by the partition\n    n2 | n0 n1 n3 n4\n",
        "Partitions      0.000 s to 17.507 s, one: n2 | n0 n1 n3 n4",
    ] {
        assert!(words.contains(expected), "{expected}: {words}");
    }
}

#[test]
fn the_page_of_a_sweep_lists_its_failures_and_replays_its_example() {
    for (commit, sweep, title, failing, replays) in [
        ("b6e8ecf", "20261217T210210.253", "✗ Invalid 7 of 8 runs failed", 7, 0),
        ("21b685c", "20261217T213856.718", "✗ Invalid 10 of 20 runs failed", 10, 1),
        ("d4d4841", "20261222T124012.844Z", "✗ Invalid 19 of 30 runs failed", 19, 1),
    ] {
        let store = store(commit);
        let page = page(&store.path().join("sweep").join(sweep));
        assert_eq!(text(&page, "h1"), title);
        assert_eq!(count(&page, ".failing tbody tr"), failing, "{commit}");
        assert_eq!(count(&page, "#replay run-replay"), replays, "{commit}");
    }
}
