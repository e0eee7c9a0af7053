//! The stage's challenge in virtual time, with many seeds.

use stage_broadcast_overload::Server;
use workbench::{Stage, Verdict};

#[test]
fn the_challenge_is_met_with_every_seed() {
    let stage = Stage::named(env!("CARGO_PKG_NAME"));
    for seed in 0..10 {
        let run = stage.simulate::<Server>(&stage.flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}
