//! The challenge in virtual time, as `make test` checks it in the repository.

#[path = "../workload.rs"]
mod workload;

use elsewhere::Server;
use workbench::{Stage, Verdict};

const FLAGS: &str = "-w bank --node-count 3 --time-limit 10 --latency 50 --rate 10";

fn stage() -> Stage {
    Stage::with_flags("elsewhere", FLAGS).with_workload::<workload::Bank>()
}

#[test]
fn the_challenge_is_met() {
    stage().assert_meets_challenge::<Server>();
}

#[test]
fn the_checker_rejects_transfers_in_two_steps() {
    let run = stage().simulate::<Server<false>>(FLAGS, 1);
    assert_eq!(run.results.verdict, Verdict::Invalid);
}
