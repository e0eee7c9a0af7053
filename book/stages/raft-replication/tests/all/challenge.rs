//! The stage's challenge in virtual time, with many seeds.

use stage_raft_replication::Server;
use workbench::{Stage, Verdict};

fn stage() -> Stage {
    Stage::named(env!("CARGO_PKG_NAME"))
}

/// With `--draw`, each seed varies the challenge's conditions, or runs one of its races.
#[test]
fn the_first_seeds_of_a_sweep_are_valid() {
    let stage = stage();
    let flags = format!("{} --draw", stage.flags);
    let mut valid_runs = 0;
    for seed in 1..=50 {
        let run = stage.simulate::<Server>(&flags, seed);
        if run.results.verdict == Verdict::Valid {
            valid_runs += 1;
        } else {
            // A run is unknown if its kills happen to test no restart.
            assert!(run.results.had_nothing_to_judge(), "{run}");
        }
    }
    assert!(valid_runs > 25, "only {valid_runs} runs are valid");
}
