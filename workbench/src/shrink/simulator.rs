//! Simulates each candidate, which is a simpler version of a failing case. The search ends when it has used up its
//! budget of messages or operations.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use runner::cluster::tasks::Program;
use runner::system::logged_problems;
use runner::virtual_time::{SimulatedRun, simulate};
use world::checker::Verdict;
use world::network::delays::Delay;
use world::plan::Plan;
use world::record::journal::Journal;

use super::MAX_RUNS;
use super::case::Case;
use super::failure::FailureKind;
use super::judge::{Attempt, Judge};
use super::symptoms::Symptoms;
use crate::run::check_scenario;

/// If a node runs in its own process, each switch to that process is charged to the budget as this many messages.
const MESSAGES_PER_TURN: u64 = 30;

/// Building a candidate takes time, because it copies the steps of the smallest failing case. Copying this many steps
/// is charged to the budget as one operation.
const STEPS_PER_OPERATION: usize = 10;

pub struct Simulator<'a> {
    program: &'a Program,
    /// The symptoms of the original run. A failure that doesn't reproduce them is ignored.
    original: Symptoms,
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
        original: Symptoms,
        max_work: u64,
        max_operations: usize,
        should_continue: &'a mut dyn FnMut(&Case, FailureKind, usize) -> bool,
    ) -> Simulator<'a> {
        Simulator {
            program,
            original,
            work: 0,
            max_work,
            operations_left: max_operations,
            should_continue,
        }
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
        self.spend(base.main_steps().count() / STEPS_PER_OPERATION);
    }

    fn attempt(&mut self, case: &Case, delays: &[Delay]) -> Attempt {
        self.spend(case.operations().len());
        match attempt(self.program, case, delays, &mut self.work) {
            Attempt::Failed(_, symptoms, _) if !symptoms.reproduce(&self.original) => {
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
    let mut plan = Plan::written(scenario, options.workers(), *seed);
    plan.delays = Some(delays.to_vec());
    let turns = Arc::new(AtomicU64::new(0));
    let program = program.counting_turns(turns.clone());
    let with_logged = |run| (run, logged_problems());
    let settings = options.run_settings();
    let run = simulate(program, settings, plan, *seed, Journal::counting(), None, with_logged);
    let (SimulatedRun { recording, outcome, .. }, logged) = match run {
        Ok(run) => run,
        Err(error) => return Attempt::NoVerdict(error),
    };
    *work += recording.traffic.all.messages + MESSAGES_PER_TURN * turns.load(Ordering::Relaxed);
    let outcome = outcome.map(|()| check_scenario(&recording, options));
    let Some(failure) = outcome.as_ref().map_or_else(FailureKind::of_error, FailureKind::of) else {
        return outcome.map_or_else(Attempt::NoVerdict, |results| Attempt::Passed(results.verdict));
    };
    let symptoms =
        Symptoms::new(&options.nodes, failure, &recording, outcome.as_ref().err(), logged);
    Attempt::Failed(failure, symptoms, Box::new(recording))
}
