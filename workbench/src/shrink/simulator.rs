//! Simulates each candidate, which is a simpler version of a failing case. The search ends when it has used up its
//! budget of messages or operations.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use runner::cluster::tasks::Program;
use world::checker::Verdict;
use world::network::delays::Delay;
use world::plan::Plan;
use world::record::journal::Journal;

use super::case::Case;
use super::failure::FailureKind;
use super::judge::{Attempt, Judge};
use super::{MAX_RUNS, violation};
use crate::output::panics::FatalException;
use crate::run::check_scenario;
use crate::simulation::simulate_plan;
use runner::virtual_time::SimulatedRun;

/// If a node runs in its own process, each switch to that process is charged to the budget as this many messages.
const MESSAGES_PER_TURN: u64 = 30;

/// Building a candidate takes time, because it copies the steps of the smallest failing case. Copying this many steps
/// is charged to the budget as one operation.
const STEPS_PER_OPERATION: usize = 10;

pub struct Simulator<'a> {
    program: &'a Program,
    /// The signature of the original run's panic or custom violation, if any. Failures with a different signature are ignored.
    pub exception: Option<String>,
    /// What the runs have cost so far, in messages.
    work: u64,
    max_work: u64,
    /// The remaining budget of operations, for all runs together.
    operations_left: usize,
    should_continue: &'a mut dyn FnMut(&Case, FailureKind, usize) -> bool,
}

impl<'a> Simulator<'a> {
    /// A judge that ends the search once the runs have cost `max_work` messages or `max_operations` operations, or when
    /// `should_continue` returns false.
    pub fn new(
        program: &'a Program,
        max_work: u64,
        max_operations: usize,
        should_continue: &'a mut dyn FnMut(&Case, FailureKind, usize) -> bool,
    ) -> Simulator<'a> {
        let (exception, operations_left) = (None, max_operations);
        Simulator { program, exception, work: 0, max_work, operations_left, should_continue }
    }

    fn spend(&mut self, operations: usize) {
        self.operations_left = self.operations_left.saturating_sub(operations);
    }
}

impl Judge for Simulator<'_> {
    fn may_continue(&mut self, best: &Case, failure: FailureKind, runs: usize) -> bool {
        runs < MAX_RUNS
            && self.work < self.max_work
            && self.operations_left > 0
            && (self.should_continue)(best, failure, runs)
    }

    fn count_copy(&mut self, base: &Case) {
        self.spend(base.scenario.steps.len() / STEPS_PER_OPERATION);
    }

    fn attempt(&mut self, case: &Case, delays: &[Delay]) -> Attempt {
        self.spend(case.operations().len());
        match attempt(self.program, case, delays, &mut self.work) {
            Attempt::Failed(failure, exception, _)
                if (failure == FailureKind::NodeFailed || exception.is_some())
                    && exception != self.exception =>
            {
                Attempt::Passed(Verdict::Unknown)
            }
            attempt => attempt,
        }
    }
}

/// Simulates and judges a case. The run's cost is measured in messages and added to `work`.
/// Each entry of `delays` identifies a message by its link and send time, and sets that message's latency.
pub fn attempt(program: &Program, case: &Case, delays: &[Delay], work: &mut u64) -> Attempt {
    let Case { options, seed, scenario } = case;
    let mut plan = options.complete_plan(Plan::written(scenario, options.workers(), *seed), *seed);
    plan.delays = Some(delays.to_vec());
    let turns = Arc::new(AtomicU64::new(0));
    let program = program.counting_turns(turns.clone());
    let run = simulate_plan(program, options, plan, *seed, Journal::counting(), None);
    let SimulatedRun { recording, outcome, .. } = match run {
        Ok(run) => run,
        Err(error) => return Attempt::NoVerdict(error),
    };
    *work += recording.traffic.all.messages + MESSAGES_PER_TURN * turns.load(Ordering::Relaxed);
    if let Err(error) = outcome {
        let Some(failure) = FailureKind::of_error(&error) else { return Attempt::NoVerdict(error) };
        return Attempt::Failed(failure, FatalException::signature_in(&error), Box::new(recording));
    }
    let results = check_scenario(&recording, options);
    match FailureKind::of(&results) {
        Some(failure) => {
            Attempt::Failed(failure, violation::signature(&recording.history), Box::new(recording))
        }
        None => Attempt::Passed(results.verdict),
    }
}
