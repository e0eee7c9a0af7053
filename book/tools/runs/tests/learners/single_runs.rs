//! A single run of a challenge gives a correct server a verdict. Unlike a sweep, it has no other runs to supply evidence.

use book_runs::servers::{STAGES, named};
use workbench::Stage;
use workbench::options::Options;
use workbench::sweep::judge_seed;

/// The seeds up to `last` for which a single run of our stage isn't valid.
fn seeds_without_a_pass(stage: &str, last: u64) -> Vec<u64> {
    let server = named(stage);
    let options: Options = Stage::named(stage).flags.parse().unwrap();
    (1..=last).filter(|seed| !judge_seed(&server, &options, *seed).is_valid()).collect()
}

/// These challenges have so few faults in a run that the first choice of many seeds would test nothing.
#[test]
fn seeds_with_useless_faults_get_other_faults() {
    for stage in ["heartbeat", "heartbeat-gossip", "two-phase-commit"] {
        assert_eq!(seeds_without_a_pass(stage, 10), [0; 0], "{stage}");
    }
}

#[test]
#[ignore = "takes minutes: for whoever changes a challenge or its faults"]
fn at_least_97_of_100_single_runs_are_valid() {
    let mut unreliable = vec![];
    for (stage, _) in STAGES {
        let seeds = seeds_without_a_pass(stage, 100);
        eprintln!("{stage}: {} valid", 100 - seeds.len());
        if seeds.len() > 3 {
            unreliable.push((stage, seeds));
        }
    }
    assert!(unreliable.is_empty(), "{unreliable:?}");
}
