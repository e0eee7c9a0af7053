//! The order of the shrinking passes. A *pass* tries one kind of simplification, such as removing nodes.

mod clocks;
mod faults;
mod holds;
mod late_requests;
mod latencies;
mod nodes;
mod operations;
mod reconfigurations;
mod suspects;
mod times;
mod window;

use world::record::recording::Recording;

use self::suspects::SUSPECTS;
use crate::shrink::MAX_RUNS;
use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// The maximum number of times that the passes in `REFINEMENTS` are repeated.
const MAX_CYCLES: usize = 16;

/// A result with this many operations is worth another search.
const LARGE: usize = 12;

/// How many random schedules of a chaotic run's suspects have been tried before the coarse passes, before the removal of
/// single operations, and at the end. A schedule costs little, but it removes nothing unless it fails.
const SCHEDULES: [usize; 3] = [50, 400, 1_200];

/// How many schedules are tried for any other run, if too few of its operations can be removed.
const FALLBACK_SCHEDULES: usize = 300;

/// Tries simpler versions of the smallest failing run so far, and keeps the versions that still fail.
pub type Pass<J> = fn(&mut Search<J>) -> Result<(), Over>;

impl<J: Judge> Search<J> {
    /// The passes that follow the removal of operations. They are repeated until nothing changes.
    pub const REFINEMENTS: [Pass<J>; 15] = [
        |search| search.keep_if_fails_as_slow(search.best.with_operations_at_nodes()).map(drop),
        Self::simplify_operations,
        Self::drop_spans,
        Self::simplify_clocks,
        Self::simplify_holds,
        Self::simplify_reconfigurations,
        Self::drop_nodes,
        Self::spare_nodes,
        Self::drop_faults,
        Self::drop_faults_with_some_seed,
        Self::move_faults,
        Self::round_latencies,
        Self::simplify_conditions,
        Self::simplify_partitions,
        Self::simplify_times,
    ];

    /// The passes that run last. Each of them may change the random choices that the simulation makes.
    pub const FINISHING: [Pass<J>; 4] = [
        Self::drop_operations_with_some_seed,
        |search| search.keep_if_fails_with_some_seed(search.best.with_final_order_of_seed()),
        |search| search.keep_if_fails(search.best.with_numbered_nodes()).map(drop),
        |search| search.keep_if_fails(Case { seed: 1, ..search.best.clone() }).map(drop),
    ];

    /// Searches until there is nothing left to try. `first` is the recording of the original run.
    ///
    /// Fails as soon as the budget is spent. The remaining passes are not started, because a pass can take minutes just
    /// to list its candidates.
    pub fn run(&mut self, first: &Recording) -> Result<(), Over> {
        self.remember(first);
        // Simulated time is expensive if idle nodes send heartbeats. Assume that they do if liveness is checked.
        self.is_time_expensive = self.best.options.checks.liveness.is_some()
            || self.best.is_chaotic()
            || self.best.has_late_requests()
            || self.best.options.is_small_race();
        self.narrow(first)?;
        self.refine(MAX_CYCLES)?;
        // The coarse passes often succeed on a run that the refinements have simplified, so start again.
        let mut before = usize::MAX;
        while (LARGE..before).contains(&self.best.operations().len()) {
            before = self.best.operations().len();
            let Some(recording) = self.replay_best() else { break };
            self.narrow(&recording)?;
            self.refine(MAX_CYCLES)?;
        }
        Ok(())
    }

    /// Runs the passes that remove most of the original run, once each.
    fn narrow(&mut self, first: &Recording) -> Result<(), Over> {
        let original = self.best.clone();
        let is_chaotic = original.is_chaotic();
        let reschedule = |search: &mut Self, numbers| {
            Ok(is_chaotic && search.reschedule_suspects(&original, first, numbers)?)
        };
        let [early, middle, late] = SCHEDULES;
        if !reschedule(self, 0..early)? && !self.resample_late_requests(first)? {
            self.keep_first_that_fails(original.with_fewer_checks(self.failure, &first.history))?;
            self.keep_if_fails(self.best.with_faults_by_name(first.faults.clone()))?;
            self.isolate_reconfigurations()?;
            self.make_latency_constant()?;
        }
        self.remove_coarsely()?;
        let tried = if self.is_long() { middle } else { early };
        if reschedule(self, early..tried)? {
            self.remove_coarsely()?;
        }
        let is_stuck = !self.remove_operations()? && self.is_long();
        if self.best.operations().len() > SUSPECTS && reschedule(self, tried..late)? {
            self.remove_coarsely()?;
            self.remove_operations()?;
        } else if is_stuck && !is_chaotic && !original.has_late_requests() {
            self.reschedule_suspects(&original, first, 0..FALLBACK_SCHEDULES)?;
            self.name_latencies()?;
        }
        Ok(())
    }

    /// Removes whole kinds of fault, and periods of the run. That takes only a few dozen attempts.
    fn remove_coarsely(&mut self) -> Result<(), Over> {
        self.drop_kinds_of_faults()?;
        self.cut_at_failure()?;
        self.name_latencies()?;
        self.pin_operations()?;
        self.zoom_in()
    }

    /// Removes operations in bulk, and then one by one. Returns false if that ran out of attempts.
    fn remove_operations(&mut self) -> Result<bool, Over> {
        const PATIENCE: usize = 200;
        self.narrow_to_failure()?;
        self.start_with_few()?;
        self.try_single_nodes()?;
        self.thin_out_steps()?;
        self.close_gaps()?;
        self.drop_operations_within(PATIENCE)
    }

    /// Repeats the refinements until they change nothing. Returns `Over` if they were still making progress after
    /// `cycles` repetitions.
    fn refine(&mut self, cycles: usize) -> Result<(), Over> {
        // If attempts are expensive, try other seeds only after the run's own seed has stopped making progress.
        self.tries_other_seeds = !self.is_time_expensive;
        let mut is_settled = false;
        for _ in 0..cycles {
            let before = self.best.clone();
            self.reduce_long_run()?;
            if !self.is_long() {
                self.drop_operations_within(MAX_RUNS)?;
            }
            self.close_gaps()?;
            Self::REFINEMENTS.iter().try_for_each(|pass| pass(self))?;
            is_settled = self.best == before && self.tries_other_seeds;
            self.tries_other_seeds |= self.best == before;
            if is_settled {
                break;
            }
        }
        Self::FINISHING.iter().try_for_each(|pass| pass(self))?;
        if is_settled { Ok(()) } else { Err(Over) }
    }
}

#[cfg(test)]
mod tests {
    use runner::cluster::tasks::Program;

    use super::*;
    use crate::options::Options;
    use crate::shrink::failure::FailureKind;
    use crate::shrink::judge::Attempt;
    use crate::shrink::simulator::{Simulator, attempt};

    #[test]
    fn a_search_is_cut_short_if_its_cycles_or_its_work_run_out() {
        let silent = Program::new(|_inbox, _outbox, _seed| std::future::pending());
        let options: Options = "-w echo --node-count 3 --time-limit 5".parse().unwrap();
        let case = Case { scenario: options.whole_plan(1).unwrap(), options, seed: 1 };
        let Attempt::Failed(_, symptoms, _) = attempt(&silent, &case, &[], &mut 0) else {
            panic!("a silent node fails")
        };
        let is_complete = |cycles, max_work| {
            let mut should_continue = |_: &Case, _, _| true;
            let judge = Simulator::new(
                &silent,
                symptoms.clone(),
                max_work,
                usize::MAX,
                &mut should_continue,
            );
            let mut search = Search::new(judge, case.clone(), FailureKind::NodeFailed);
            search.refine(cycles).is_ok()
        };
        assert!(is_complete(MAX_CYCLES, u64::MAX));
        assert!(!is_complete(1, u64::MAX));
        assert!(!is_complete(MAX_CYCLES, 3));
    }
}
