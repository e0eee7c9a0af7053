//! The state of a shrinking search: the best (smallest) failing run so far, and methods that try smaller candidates.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::time::Duration;

use world::compact::IndexMap;
use world::error::Error;
use world::network::delays::Delay;
use world::plan::step::StepKind;
use world::record::history::History;
use world::record::recording::Recording;
use world::time::Time;

use super::case::Case;
use super::failure::FailureKind;
use super::judge::{Attempt, Judge};

/// The error that ends a search early: it has reached a limit, or was stopped.
pub struct Over;

pub struct Search<J> {
    pub judge: J,
    /// Candidates with a longer outage than this are skipped.
    max_outage: Option<Duration>,
    /// Whether candidates that send a request to an isolated node are skipped.
    spares_isolated_nodes: bool,
    /// Whether idle nodes keep sending messages, such as heartbeats. If so, a shorter run is much cheaper to simulate.
    pub is_time_expensive: bool,
    /// Whether `keep_if_fails_with_some_seed` tries other seeds after the case's own seed.
    pub tries_other_seeds: bool,
    /// The failure that a candidate must reproduce.
    pub failure: FailureKind,
    /// The smallest run so far that fails.
    pub best: Case,
    /// The latencies of individual messages in the best run.
    pub delays: Vec<Delay>,
    /// When, and at which node, each operation of the best run was invoked.
    pub invocations: Vec<(Time, usize)>,
    /// How many candidates have been tried, including those whose outcome was already known.
    pub runs: usize,
    /// The outcome of each rejected candidate, by fingerprint. The search often proposes the same case twice.
    rejected: IndexMap<u64, Option<FailureKind>>,
}

impl<J: Judge> Search<J> {
    /// Starts a search from `case`, which has already been run and failed with `failure`.
    pub(super) fn new(judge: J, case: Case, failure: FailureKind) -> Search<J> {
        Search {
            max_outage: case.max_outage(failure),
            spares_isolated_nodes: case.is_partitioned_only_by_checks(),
            is_time_expensive: false,
            tries_other_seeds: true,
            judge,
            failure,
            best: case,
            delays: vec![],
            invocations: vec![],
            runs: 1,
            rejected: IndexMap::default(),
        }
    }

    /// Restarts the search from `case`, which fails with a different kind of `failure`.
    pub(super) fn switch_to(&mut self, case: Case, failure: FailureKind) {
        (self.best, self.failure, self.delays) = (case, failure, vec![]);
        self.rejected.clear();
    }

    /// Saves the best run's delays and invocations, which later attempts need.
    pub(super) fn remember(&mut self, Recording { delays, history, .. }: &Recording) {
        self.delays.clone_from(delays);
        self.invocations = invocations(history);
    }

    /// Whether the best run so far has too many operations for delta debugging.
    pub(super) fn is_long(&self) -> bool {
        const MANY: usize = 48;
        self.best.operations().len() > MANY
    }

    /// Whether `case` can't show the original bug, and so isn't worth running. For example, a run without requests
    /// can't show a lost write.
    pub(super) fn is_pointless(&self, case: &Case) -> bool {
        let is_idle = |case: &Case| {
            case.operations().is_empty() && !case.scenario.has(StepKind::Reconfiguration)
        };
        match self.failure {
            _ if self.max_outage.is_some_and(|max| case.longest_outage() > max) => true,
            _ if self.spares_isolated_nodes && case.has_request_at_isolated_node() => true,
            _ if case.is_missing_a_minority() => true,
            failure if failure.is_after_faults() => case.is_unfair_to_liveness(&self.best),
            FailureKind::Found(_) => is_idle(case) && !is_idle(&self.best),
            FailureKind::NodeFailed | FailureKind::Storm => false,
        }
    }

    /// Tries `case`. If it reproduces the failure, it becomes the new best case, and this returns true.
    pub(super) fn keep_if_fails(&mut self, case: Case) -> Result<bool, Over> {
        Ok(self.attempt(case, &[])? == Some(self.failure))
    }

    /// Like `keep_if_fails`, but returns how the run failed, even if the case wasn't kept. `planned` sets the latencies
    /// of individual messages. Each entry identifies its message by link and send time.
    pub(super) fn attempt(
        &mut self,
        case: Case,
        planned: &[Delay],
    ) -> Result<Option<FailureKind>, Over> {
        if case == self.best || self.is_pointless(&case) {
            return Ok(None);
        }
        self.judge.count_copy(&self.best);
        self.run_candidate(case, planned)
    }

    /// Like `attempt`, for a case built from scratch. The budget isn't charged for copying the best case.
    pub(super) fn attempt_new_case(&mut self, case: Case) -> Result<Option<FailureKind>, Over> {
        if self.is_pointless(&case) { Ok(None) } else { self.run_candidate(case, &[]) }
    }

    /// Runs the best case again, and returns its recording.
    pub(super) fn replay_best(&mut self) -> Option<Box<Recording>> {
        let Attempt::Failed(.., recording) = self.judge.attempt(&self.best, &[]) else {
            return None;
        };
        self.remember(&recording);
        Some(recording)
    }

    fn run_candidate(
        &mut self,
        case: Case,
        planned: &[Delay],
    ) -> Result<Option<FailureKind>, Over> {
        if !self.judge.may_continue(&self.best, self.failure, self.runs) {
            return Err(Over);
        }
        self.runs += 1;
        let fingerprint = fingerprint(&case, planned);
        if let Some(known) = self.rejected.get(&fingerprint) {
            return Ok(*known);
        }
        let other = match self.judge.attempt(&case, planned) {
            Attempt::Failed(failure, _, recording) if failure == self.failure => {
                self.remember(&recording);
                self.best = if planned.is_empty() { case } else { case.with_delays(&self.delays) };
                self.best = self.best.without_unused_faults(&recording);
                return Ok(Some(failure));
            }
            Attempt::Failed(other, ..) => Some(other),
            // A stalled attempt takes seconds and leaks a thread, so stop searching.
            Attempt::NoVerdict(Error::Runaway(_)) => return Err(Over),
            _ => None,
        };
        self.rejected.insert(fingerprint, other);
        Ok(other)
    }

    /// Keeps the first case that fails in the same way. `cases` must be ordered simplest first, because the loop stops
    /// when it reaches the current best case.
    pub(super) fn keep_first_that_fails(
        &mut self,
        cases: impl IntoIterator<Item = Case>,
    ) -> Result<(), Over> {
        for case in cases {
            if case == self.best || self.keep_if_fails(case)? {
                break;
            }
        }
        Ok(())
    }

    /// Tries a case with its own seed, and then with other seeds. The seed can matter. For example, a value is reported
    /// as lost only if the last read misses it, and the seed decides which node is read last.
    pub(super) fn keep_if_fails_with_some_seed(&mut self, case: Case) -> Result<(), Over> {
        const SEEDS: u64 = 8;
        let others = if self.tries_other_seeds { SEEDS } else { 0 };
        let seeds = std::iter::once(case.seed).chain(1..=others);
        self.keep_first_that_fails(seeds.map(|seed| Case { seed, ..case.clone() }))
    }
}

/// Hashes a candidate, to avoid storing a copy. At worst, a hash collision makes the search skip a useful candidate.
fn fingerprint(case: &Case, planned: &[Delay]) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(format!("{case:?}{planned:?}"))
}

/// When, and at which node, each operation before the final phase was invoked.
pub fn invocations(history: &History) -> Vec<(Time, usize)> {
    let planned = history.pairs().filter(|(_, invoked, _)| !invoked.is_final);
    planned.map(|(operation, invoked, _)| (invoked.time, operation.node)).collect()
}
