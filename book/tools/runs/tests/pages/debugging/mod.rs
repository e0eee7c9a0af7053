//! The worked debugging of Raft: the smallest run, a node's states in it, and the regression test.

use book_runs::{mutations, servers};
use serde_json::Value as Json;
use stage_raft_election::Server;
use workbench::Stage;
use workbench::report::replay::trace;
use world::checker::Verdict;

use crate::raft::{replay, role};
use crate::small_runs::{run, shrunk};
use crate::{keep, make};

pub const COMMANDS: [&str; 2] = [SHRINK, SWEEP];

const SHRINK: &str = "make shrink MODULE=raft-election DRAW=yes SEED=3";
const SWEEP: &str = "make sweep MODULE=raft-election SEEDS=20";
const OLD_VOTES: &str = include_str!("old-votes.toml");

#[test]
fn the_failing_seed_shrinks_to_the_scenario_of_the_regression_test() {
    let (found, _, printed) = shrunk(&mutations::named("raft-old-votes"), SHRINK);
    keep("shrink-old-votes.txt", &printed);
    let scenario = found.case.render();
    assert_eq!(scenario, OLD_VOTES);
}

#[test]
fn with_the_bug_n2_wins_its_third_election() {
    let run = run(mutations::named("raft-old-votes"), OLD_VOTES);
    assert_eq!(run.results.verdict, Verdict::Invalid);
    keep("trace-old-votes.json", &replay(&run, 500, 2800));
    let trace: Json = serde_json::from_str(&trace(&run.whole_window())).unwrap();
    let mut tracks = trace["states"].as_array().unwrap().iter();
    let n2 = tracks.find(|track| track["of"] == 2 && track["kind"] == "shown").unwrap();
    let states = n2["changes"].as_array().unwrap().iter().map(|change| role(&change[1]));
    let expected = [
        "follower, term 0",
        "candidate, term 1",
        "candidate, term 2",
        "follower, term 3",
        "candidate, term 4",
        "leader, term 4",
    ];
    assert_eq!(states.map(|state| state.to_lowercase()).take(6).collect::<Vec<_>>(), expected);
}

#[test]
fn votes_from_different_terms_do_not_add_up() {
    let stage = Stage::named("raft-election");
    let run = stage.scenario::<Server>(include_str!("old-votes.toml"));
    assert_eq!(run.results.verdict, Verdict::Valid, "{run}");
}

#[test]
fn the_sweep_passes_after_the_fix() {
    let printed = make(SWEEP).prints(&servers::named("raft-election"), "raft-election");
    keep("sweep-old-votes-fixed.txt", &printed);
}
