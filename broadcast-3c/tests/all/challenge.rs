//! The stage's challenge in virtual time, with many seeds.

use std::time::Duration;

use broadcast_3c::Server;
use workbench::{Simulated, Stage, Verdict};

fn stage() -> Stage {
    Stage::named(env!("CARGO_PKG_NAME"))
}

/// An attempt dropped just before the heal times out after 1 s, and is retried at most 1 s later.
/// The remaining 1.5 s is a margin for slower networks.
const CONVERGED: Duration = Duration::from_millis(3500);

#[track_caller]
fn assert_valid_and_complete(run: &Simulated) {
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
    assert_eq!(run.results.findings(), [], "{run}");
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
fn the_nodes_converge_soon_after_the_last_heal() {
    let stage = stage();
    for seed in 0..100 {
        let run = stage.simulate::<Server>(&stage.flags, seed);
        assert_valid_and_complete(&run);
        let heal = run.recording.partitions.last().and_then(|cut| cut.until).expect("a heal");
        let converged = run.recording.propagation.converged_after(heal);
        assert!(
            converged.is_some_and(|time| time <= CONVERGED),
            "{converged:?} after the heal; {run}"
        );
    }
}

#[test]
fn runs_are_valid_with_all_faults_together() {
    let stage = stage();
    let faults = "--loss 0.2 --duplicate 0.2 --latency 50 --latency-dist exponential";
    let flags = format!("{} {faults}", stage.flags);
    for seed in 0..60 {
        assert_valid_and_complete(&stage.simulate::<Server>(&flags, seed));
    }
}

#[test]
fn without_faults_each_value_is_sent_once_to_each_peer_and_acknowledged() {
    let stage = stage();
    let flags = stage.flags.replace("--nemesis partition", "");
    for seed in 0..30 {
        let run = stage.simulate::<Server>(&flags, seed);
        assert_valid_and_complete(&run);
        let values = run.recording.propagation.values() as u64;
        // Each of the five nodes sends each value to its four peers, which acknowledge it.
        assert_eq!(run.recording.traffic.servers.sent, 40 * values, "{run}");
    }
}

#[test]
fn the_results_and_first_messages_are_as_recorded() {
    let stage = stage();
    let run = stage.simulate::<Server>(&stage.flags, 1);
    insta::assert_snapshot!("results", run.results.to_edn().pretty());
    let journal: Vec<&str> = run.journal.lines().take(50).collect();
    insta::assert_snapshot!("journal", journal.join("\n"));
}
