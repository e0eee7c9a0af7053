//! The stage's challenge in virtual time, with many seeds.

use stage_txn_6c::Server;
use workbench::{Stage, Verdict};

fn stage() -> Stage {
    Stage::named(env!("CARGO_PKG_NAME"))
}

/// With `--draw`, each seed varies the challenge's conditions, or runs one of its races.
#[test]
fn the_first_seeds_of_a_sweep_are_valid() {
    let stage = stage();
    let flags = format!("{} --draw", stage.flags);
    for seed in 1..=20 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}

#[test]
fn runs_are_valid_with_latency_and_duplicates() {
    let stage = stage();
    let flags = format!("{} --rate 100 --latency 20 --duplicate 0.2", stage.flags);
    for seed in 0..5 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}
