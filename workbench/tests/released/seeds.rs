//! Tests that each seed still produces the same run, because users keep seeds in tests and notes.

use workbench::options::Options;
use workbench::simulation::{JudgedRun, judge_run};
use world::history_files::{write_json, write_text};

use crate::explain::chance;

const WORKLOADS: &str = "echo unique-ids broadcast g-set g-counter pn-counter kafka lin-kv \
                         txn-rw-register txn-list-append";

const CONDITIONS: [(&str, &str); 3] = [
    ("plain", ""),
    (
        "faults",
        "--nemesis partition --nemesis-interval 1 --loss 0.1 --duplicate 0.1 \
         --latency 20 --latency-dist exponential",
    ),
    ("outages", "--nemesis partition,kill,pause --nemesis-interval 1 --latency 20"),
];

fn journal(run: &JudgedRun) -> Vec<u8> {
    run.journal.clone().into_bytes()
}

fn history(run: &JudgedRun) -> Vec<u8> {
    let mut files = vec![];
    write_text(&run.recording.history, run.info.workload, &mut files).unwrap();
    write_json(&run.recording.history, &run.info.nodes, &mut files).unwrap();
    files
}

fn results(run: &JudgedRun) -> Vec<u8> {
    run.results.to_edn().pretty().into_bytes()
}

/// The hash of `part` of each run.
fn hashes(runs: &[JudgedRun], part: fn(&JudgedRun) -> Vec<u8>) -> String {
    let hashes = runs.iter().map(|run| {
        let [a, b, c, d, ..] = hmac_sha256::Hash::hash(&part(run));
        format!(" {:08x}", u32::from_be_bytes([a, b, c, d]))
    });
    hashes.collect()
}

/// These hashes are never updated automatically. Only a hash of results may change, and only if a result was wrong.
/// Apart from the services' error texts, the journals without outages date from commit d4d4841.
#[test]
fn five_seeds_of_every_workload_give_the_same_journal_history_and_results() {
    let mut lines = vec![];
    for workload in WORKLOADS.split(' ') {
        for (name, faults) in CONDITIONS {
            let flags = format!(
                "-w {workload} --node-count 3 --concurrency 2n --rate 50 --time-limit 3 {faults} --strict=false"
            );
            let options: Options = flags.parse().unwrap();
            let run = |seed| {
                judge_run(chance::nodes(options.workload.built_in().unwrap(), seed), &options, seed)
            };
            let runs: Vec<JudgedRun> = (1..=5).map(|seed| run(seed).unwrap()).collect();
            lines.push(format!("{workload} {name} journal{}", hashes(&runs, journal)));
            lines.push(format!("{workload} {name} history{}", hashes(&runs, history)));
            lines.push(format!("{workload} {name} results{}", hashes(&runs, results)));
        }
    }
    lines.retain(|line| !include_str!("seeds.txt").lines().any(|kept| kept == line));
    assert!(lines.is_empty(), "these are not the hashes of seeds.txt:\n{}", lines.join("\n"));
}
