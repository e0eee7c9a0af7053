//! The stage's challenge in virtual time, with many seeds.

use stage_broadcast_3e::Server;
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
fn no_value_is_lost_with_partitions_loss_and_duplicates() {
    let stage = stage();
    let flags = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --availability total --nemesis partition --loss 0.05 --duplicate 0.1";
    for seed in 0..20 {
        let run = stage.simulate::<Server>(flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}

#[test]
fn batches_need_fewer_than_three_messages_per_operation() {
    let stage = stage();
    let flags = format!("{} --max-msgs-per-op 3", stage.flags);
    for seed in 0..2 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    }
}
