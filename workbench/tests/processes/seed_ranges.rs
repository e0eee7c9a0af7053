//! A sweep that is split over several machines, as the book's page "Sweeps in CI" describes.

use std::fs;

use crate::harness::Finished;
use crate::simulated::simulation;

crate::tests![
    sweeps_of_adjacent_seed_ranges_together_equal_one_sweep,
    a_failing_sweep_keeps_a_smallest_run_that_fails_on_another_machine,
];

/// The server doesn't forward values, so it fails this challenge.
const CHALLENGE: &str = "-w broadcast --node-count 2 --time-limit 2 --nemesis partition --strict";

fn sweep(flags: &str) -> Finished {
    simulation(&format!("sweep {CHALLENGE} --draw {flags}")).run()
}

/// The outcome of each run of a sweep, one per line.
fn runs(flags: &str) -> String {
    fs::read_to_string(sweep(flags).store.join("sweep/latest/runs.jsonl")).expect("the runs")
}

fn sweeps_of_adjacent_seed_ranges_together_equal_one_sweep() {
    let whole = runs("--seed 1 --seeds 24");
    assert_eq!(whole.lines().count(), 24);
    // Machines differ in their number of cores.
    let ranges = ["--seed 1 --seeds 7 --jobs 1", "--seed 8 --seeds 17 --jobs 3"];
    assert_eq!(ranges.map(runs).concat(), whole);
}

fn a_failing_sweep_keeps_a_smallest_run_that_fails_on_another_machine() {
    let failed = sweep("--seed 101 --seeds 100 --fail-fast");
    assert_eq!(failed.code, Some(1), "{}", failed.stderr);
    let path = failed.store.join("sweep/latest/example/scenario.toml");
    let scenario = fs::read_to_string(&path).expect("the smallest run");
    assert_eq!(scenario.matches("op = ").count(), 1, "{scenario}");
    let again = simulation(&format!("test --scenario {}", path.display())).run();
    assert_eq!(again.code, Some(1), "{}{}", again.stdout, again.stderr);
}
