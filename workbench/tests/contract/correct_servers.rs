//! What the workbench guarantees for a correct server.
//!
//! Random faults can leave a short run with nothing to judge, so no test can predict that an arbitrary seed is valid.
//! The suite therefore makes three weaker claims, which together leave no room for a workbench that never decides:
//!
//! 1. A correct server never fails, with any seed.
//! 2. It is valid with one fixed seed, also with kills.
//! 3. Only a small share of its runs in the whole sample are undecided.

use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use libtest_mimic::{Failed, Trial};

use crate::matrix::{Case, Command, Host, Variation};
use crate::rules::Rule::NeverBlamesItsOwnActions;
use crate::sandbox::Output;
use crate::session::Session;
use crate::stored::Outcome;

const FIXED_SEED: u64 = 2;

/// At most one of this many runs may be undecided.
const RUNS_PER_UNDECIDED_RUN: usize = 10;

/// A share says little about fewer runs, as when a filter selects a single case.
const MIN_SAMPLE: usize = 30;

/// Counts the runs of correct servers in the whole sample. It can't be a static, because this program also simulates
/// nodes, and the simulator would report that they share it.
#[derive(Default)]
pub struct RunCounts {
    runs: AtomicUsize,
    undecided: AtomicUsize,
}

impl RunCounts {
    pub fn add(&self, session: &Session) {
        self.runs.fetch_add(session.correct_runs, Ordering::Relaxed);
        self.undecided.fetch_add(session.undecided_runs, Ordering::Relaxed);
    }

    /// Checks the third claim, after all tests have run. Prints the counts.
    pub fn are_mostly_decided(&self) -> bool {
        let runs = self.runs.load(Ordering::Relaxed);
        let undecided = self.undecided.load(Ordering::Relaxed);
        if runs < MIN_SAMPLE {
            return true;
        }
        eprintln!("{undecided} of the {runs} runs of correct servers were undecided.");
        let holds = undecided * RUNS_PER_UNDECIDED_RUN <= runs;
        if !holds {
            eprintln!("error: that is more than one in {RUNS_PER_UNDECIDED_RUN}");
        }
        holds
    }
}

/// Checks the first claim for the `runs` of one command, and counts them for the third.
pub fn check_not_failed(session: &mut Session, output: &Output, runs: &[Outcome]) {
    let holds = !runs.is_empty() && !runs.iter().any(Outcome::has_failed);
    session.check(NeverBlamesItsOwnActions, holds, output, "a correct server fails");

    session.correct_runs += runs.len();
    session.undecided_runs += runs.iter().filter(|run| !run.is("valid")).count();
}

/// The tests of the second claim. The book's stages have tests of their own.
pub fn trials(cases: &[Case], make_program: &Path) -> Vec<Trial> {
    let is_chosen = |case: &&Case| {
        (case.command, case.host) == (Command::Run, Host::Simulated)
            && matches!(case.variation, Variation::Fixed | Variation::Faults("kill,pause"))
            && case.subject.stage.is_none()
            && !case.is_skipped()
    };
    let trial = |&case: &Case| {
        let make_program = make_program.to_owned();
        Trial::test(format!("valid::{}", case.name()), move || is_valid(case, &make_program))
    };
    cases.iter().filter(is_chosen).map(trial).collect()
}

fn is_valid(case: Case, make_program: &Path) -> Result<(), Failed> {
    let mut session = Session::new(case, make_program);
    let line = session.line("run", "right", &[("seed", FIXED_SEED.to_string())]);
    if let Ok(ran) = session.run(&line) {
        session.check(NeverBlamesItsOwnActions, ran.is_valid(), &ran.output, "it isn't valid");
    }
    session.into_result()
}
