//! An experiment from the lab.

use released_ids::Server;
use workbench::{Stage, Verdict};

const SCENARIO: &str = include_str!("../experiments/outages.toml");

#[test]
fn the_run_is_valid() {
    let stage = Stage::with_flags(env!("CARGO_PKG_NAME"), "");
    let run = stage.scenario::<Server>(SCENARIO);
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
}
