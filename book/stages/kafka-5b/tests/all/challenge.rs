//! The stage's challenge in virtual time, with many seeds.

use stage_kafka_5b::Server;
use workbench::{Stage, Verdict};

fn stage() -> Stage {
    Stage::named(env!("CARGO_PKG_NAME"))
}

/// With `--draw`, each seed varies the challenge's conditions, or runs one of its races.
#[test]
fn the_first_seeds_of_a_sweep_are_valid() {
    let stage = stage();
    let flags = format!("{} --draw", stage.flags);
    for seed in 1..=10 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}

#[test]
fn a_log_may_be_named_like_a_committed_offset() {
    let run = stage().scenario::<Server>(
        r#"
        workload = "kafka"
        node-count = 2
        committed-offsets = true
        max-failures = 0
        steps = [
          { at = 0, node = "n0", op = "assign", value = ["a"] },
          { at = 1, node = "n0", op = "send", value = [["send", "a", 1]] },
          { at = 2, node = "n0", op = "poll", value = [["poll"]] },
          { at = 3, node = "n1", op = "send", value = [["send", "committed-a", 2]] },
        ]
        "#,
    );
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
}

#[test]
fn runs_are_valid_with_latency() {
    let stage = stage();
    let flags = format!("{} --latency 5 --rate 100", stage.flags);
    for seed in 0..5 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}
