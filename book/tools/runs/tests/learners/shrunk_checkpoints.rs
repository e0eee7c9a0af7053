//! `make watch` shrinks a missed checkpoint, and readers test their fix with the result. So that scenario must fail with
//! the server that missed the checkpoint, and pass with every correct server.

use book_runs::mutations;
use book_runs::servers::{STAGES, named};
use runner::cluster::tasks::Program;
use workbench::checkpoint::{Checkpoint, SEEDS};
use workbench::options::Options;
use workbench::output::seed_outcome::SeedOutcome;
use workbench::shrink::{Effort, shrink};
use workbench::sweep::judge_seed;
use world::checker::Finding;
use world::plan::scenario::ScenarioFile;

use super::checkpoints::{checkpoints, other_designs, partial_servers, starting_server};
use super::{Is, commit, consensus, electives, races, solutions, sweep};

/// With fewer shrunk runs than this, the test has skipped many of its wrong servers.
const MIN_SHRUNK: usize = 100;

/// A wrong server and its description.
type Named = (String, Program);

fn wrong_servers(challenge: &str) -> Vec<Named> {
    let unfinished = [starting_server(challenge)]
        .into_iter()
        .chain(partial_servers(challenge))
        .enumerate()
        .map(|(number, server)| (format!("unfinished server {number}"), server));
    let designs = [solutions, races::servers, electives::servers, commit::servers]
        .into_iter()
        .flat_map(|servers| servers(&[Is::Wrong, Is::Large, Is::MissingCheckpoint]))
        .chain(consensus::bugs())
        .filter(|design| design.challenge == challenge)
        .map(|design| (design.does.to_owned(), design.program));
    let mutants = mutations::ALL
        .iter()
        .filter(|mutation| mutation.stage == challenge)
        .map(|mutation| (mutation.name.to_owned(), (mutation.program)()));
    unfinished.chain(designs).chain(mutants).collect()
}

/// The first run of a checkpoint that isn't valid.
struct Miss {
    checkpoint: Checkpoint,
    options: Options,
    outcome: SeedOutcome,
}

impl Miss {
    fn of(server: &Program, checkpoint: Checkpoint) -> Option<Miss> {
        let options = Options::of_scenario(ScenarioFile::open(&checkpoint.path).unwrap()).unwrap();
        let mut outcomes = (1..=SEEDS).map(|seed| judge_seed(server, &options, seed));
        let outcome = outcomes.find(|outcome| outcome.counts_against())?;
        Some(Miss { checkpoint, options, outcome })
    }

    /// Shrinks the run as `make watch` does, and describes each server that gets the wrong verdict from the result.
    fn surprises(&self, challenge: &str, server: &Program) -> Vec<String> {
        let shrunk =
            shrink(Effort::Full, server, &self.options, self.outcome.seed, |_| true).unwrap();
        let smallest = shrunk.options(&self.options, self.outcome.seed).unwrap();
        let seed = shrunk.case.seed;

        let mut surprises = vec![];
        if sweep(server, &smallest, seed..=seed).is_ok() {
            surprises.push("the wrong server passes".to_owned());
        }
        if let Err(why) = sweep(&named(challenge), &smallest, seed..=seed) {
            surprises.push(format!("our stage: {why}"));
        }
        for design in other_designs(challenge) {
            // Another design may need a peer, or more time for its first election, to answer the few requests that remain.
            let run = judge_seed(&design.program, &smallest, seed);
            if !run.is_valid() && !run.is_decided_by(Finding::NEVER_OK) {
                surprises.push(format!("{}: {}", design.does, run.reason()));
            }
        }
        if !surprises.is_empty() {
            surprises.push(shrunk.describe(&shrunk.effort(0.0), None));
        }
        surprises
    }
}

/// Shrinks the first checkpoint that each wrong server misses.
#[test]
#[ignore = "takes minutes: `.ci/run full` runs it"]
fn a_shrunk_checkpoint_fails_with_its_server_and_passes_with_correct_ones() {
    book_runs::workloads::define_all();
    let mut report = String::new();
    let mut shrunk = 0;
    for (challenge, _) in STAGES {
        let checkpoints = checkpoints(challenge);
        if checkpoints.is_empty() {
            continue;
        }
        for (name, server) in wrong_servers(challenge) {
            let miss = checkpoints.iter().find_map(|one| Miss::of(&server, one.clone()));
            let miss = miss.filter(|miss| miss.checkpoint.is_shrinkable());
            let Some(miss) = miss.filter(|miss| miss.outcome.is_shrinkable_checkpoint()) else {
                continue;
            };
            shrunk += 1;
            let surprises = miss.surprises(challenge, &server).join("\n");
            if !surprises.is_empty() {
                report += &format!("{challenge}, {}, {name}:\n{surprises}\n", miss.checkpoint.name);
            }
        }
    }
    assert!(report.is_empty(), "{report}");
    assert!(shrunk >= MIN_SHRUNK, "only {shrunk} missed checkpoints were shrunk");
}
