//! The stage's challenge in virtual time, with many seeds.

use stage_kafka_5c::Server;
use workbench::{Stage, Verdict};

fn stage() -> Stage {
    Stage::named(env!("CARGO_PKG_NAME"))
}

#[test]
fn the_challenge_is_met_with_every_seed() {
    let stage = stage();
    // Each run has about 20,000 operations.
    for seed in 0..2 {
        let run = stage.simulate::<Server>(&stage.flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}

#[test]
fn the_challenge_is_met_with_latency() {
    let stage = stage();
    let flags = format!("{} --latency 5 --rate 100", stage.flags);
    for seed in 0..5 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}
