//! The library on ordered links, in virtual time.

use std::process::Command;

use library::Server;
use workbench::{Stage, Verdict};

const FLAGS: &str = "-w lin-kv --node-count 5 --concurrency 4n --latency 10 --nemesis partition,pause \
                     --liveness 15 --churn --consensus --fifo --draw";

#[test]
fn every_seed_is_valid_and_reproducible() {
    let stage = Stage::with_flags("library", FLAGS);
    for seed in 1..=200 {
        let [run, again] = [seed; 2].map(|seed| stage.simulate::<Server>(FLAGS, seed));
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
        assert!(run.journal == again.journal, "{run}");
    }
}

/// Runs the guide's sweep with that many seeds, and returns its summary. Fails unless every run is valid.
fn sweep_with_restarts(seeds: &str) -> String {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args("run --example simulate-library -- sweep".split(' '));
    cargo.args(["--challenge", "raft-kv-restart", "--draw", "--fifo", "--seeds", seeds]);
    cargo.arg("--store").arg(format!("{}/store-{seeds}", env!("CARGO_TARGET_TMPDIR")));
    let output = cargo.output().expect("cargo starts");
    let summary = String::from_utf8_lossy(&output.stdout).trim_start().to_owned();
    assert!(output.status.success(), "{summary}{}", String::from_utf8_lossy(&output.stderr));
    summary
}

#[test]
fn the_sweep_prints_what_the_guide_shows() {
    let summary = sweep_with_restarts("100");
    assert!(summary.starts_with(include_str!("sweep.txt")), "{summary}");
}

#[test]
fn a_thousand_seeds_with_restarts_are_valid() {
    assert!(sweep_with_restarts("1000").contains("1000: 1000 valid"));
}
