//! The rounds of a search for a smaller failing case. Each round runs simpler versions of the best case in parallel.

use std::iter::repeat_n;
use std::time::Duration;

use super::candidates::{Candidate, Candidates, Edit};
use super::executor::{CaseRun, Executor};
use super::rank::{Size, is_simpler};
use super::trials::{REPEATS, Reliability, Trials};
use crate::shrink::case::Case;
use crate::shrink::failure::FailureKind;
use crate::shrink::search::Over;
use crate::shrink::symptoms::Symptoms;

/// The maximum number of candidates in a round, not counting the repeats of the best case.
const WIDTH: usize = 28;

/// After this many rounds, the search tries no new candidates and only confirms the best case.
const MAX_ROUNDS: usize = 40;

/// The search also stops trying new candidates after this many consecutive rounds without a smaller case.
const MAX_IDLE: usize = 5;

/// The search normally also accepts a case that has the same size but is easier to read. It stops doing so after this
/// many rounds without a smaller case.
const MAX_TIDYING: usize = 2;

/// How long a round continues after it has found a smaller failing case. This lets nearly finished runs complete.
const GRACE: Duration = Duration::from_secs(3);

/// If failures are flaky, a round runs each candidate up to this many times, and reruns this many of the best cases.
const HEDGE: usize = 3;

/// While the best case has more operations than this, the search prefers trying new candidates to confirming it.
/// Such a large case will probably be replaced soon.
const FEW_OPERATIONS: usize = 12;

pub struct Progress<'a> {
    pub best: &'a Case,
    /// The number of the current round, starting at 1.
    pub round: usize,
    /// How many of the round's runs have ended.
    pub ended: usize,
    /// How many runs the round has.
    pub runs: usize,
}

pub(super) struct Rounds<R> {
    failure: FailureKind,
    /// The symptoms of the original run, which a candidate must reproduce.
    original: Symptoms,
    /// Whether candidates that send a request to an isolated node are skipped.
    spares_isolated_nodes: bool,
    pub trials: Trials<R>,
    /// The edits behind the last round's runners-up. The next round tries these edits on the best case.
    edits: Vec<Edit>,
    /// How many rounds have started.
    pub rounds: usize,
    /// How many rounds have ended since a smaller case was last found.
    idle: usize,
    pub runs: usize,
}

impl<R: CaseRun> Rounds<R> {
    /// Starts a search from `case`, which failed with `failure` in `run`.
    pub fn new(case: &Case, failure: FailureKind, run: R) -> Rounds<R> {
        Rounds {
            failure,
            original: run.symptoms(failure),
            spares_isolated_nodes: case.is_partitioned_only_by_checks(),
            trials: Trials::new(case, run),
            edits: vec![],
            rounds: 0,
            idle: 0,
            runs: 1,
        }
    }

    fn has_same_failure(&self, run: &R) -> bool {
        run.failure() == Some(self.failure) && run.symptoms(self.failure).reproduce(&self.original)
    }

    /// Runs rounds until the best case is confirmed, and no candidate is left.
    ///
    /// Fails if the search reached a limit, or if `should_continue` returned false.
    pub fn run(
        &mut self,
        executor: &mut impl Executor<Run = R>,
        should_continue: &mut dyn FnMut(Progress) -> bool,
    ) -> Result<(), Over> {
        loop {
            let mut round = self.candidates();
            let is_over = self.rounds >= MAX_ROUNDS || self.idle >= MAX_IDLE;
            let is_cut_short = is_over && !std::mem::take(&mut round).is_empty();
            if round.len() < WIDTH || self.trials.best().size.operations <= FEW_OPERATIONS {
                round.extend(self.repeats());
            }
            if round.is_empty() {
                self.confirm(executor, should_continue)?;
                return if is_cut_short { Err(Over) } else { Ok(()) };
            }
            self.run_round(&round, executor, should_continue)?;
        }
    }

    /// Runs a final round if any case was flaky. The simplest case may have been ranked too low through bad luck, so it
    /// gets a second chance against the best case.
    fn confirm(
        &mut self,
        executor: &mut impl Executor<Run = R>,
        should_continue: &mut dyn FnMut(Progress) -> bool,
    ) -> Result<(), Over> {
        let finalists = self.trials.finalists();
        if finalists.is_empty() {
            return Ok(());
        }
        let repeats = self.repeat(&finalists, executor, should_continue)?;
        self.trials.decide(&finalists, &repeats);
        Ok(())
    }

    /// Runs a round that only repeats `cases`, and returns how reliably each of them fails.
    fn repeat(
        &mut self,
        cases: &[Case],
        executor: &mut impl Executor<Run = R>,
        should_continue: &mut dyn FnMut(Progress) -> bool,
    ) -> Result<Vec<Reliability>, Over> {
        self.rounds += 1;
        let runs = cases.len() * REPEATS;
        executor.start(cases.iter().cycle().take(runs).cloned().collect());
        let (mut ended, mut repeats) = (0, vec![Reliability::default(); cases.len()]);
        while ended < runs {
            let best = &self.trials.best().case;
            if !should_continue(Progress { best, round: self.rounds, ended, runs }) {
                return Err(Over);
            }
            let Some((index, run)) = executor.next() else { continue };
            (ended, self.runs) = (ended + 1, self.runs + 1);
            repeats[index % cases.len()].add(run.is_ok_and(|run| self.has_same_failure(&run)));
        }
        Ok(repeats)
    }

    /// The untried cases that could replace the best one.
    fn candidates(&self) -> Vec<Candidate> {
        let (best, flaky) = (self.trials.best(), self.trials.flaky());
        let is_better = |new: &Candidate| match self.idle < MAX_TIDYING {
            true => is_simpler(&new.case, &best.case),
            false => Size::of(&new.case) < best.size,
        };
        let steadier = flaky.map(|flaky| {
            Candidates::new(&flaky.case, self.failure, &flaky.run.record()).steadier()
        });
        let run = best.run.record();
        let source = Candidates::new(&best.case, self.failure, &run);
        // Try removing the steps after the failure, but not after a round without progress: they may be needed.
        let cut = if self.idle == 0 { source.cut_at_failure() } else { vec![] };
        let simpler = [cut, source.all(&self.edits)].concat();
        let mut round: Vec<Candidate> = vec![];
        for new in steadier.into_iter().flatten().chain(simpler.into_iter().filter(is_better)) {
            if self.spares_isolated_nodes && new.case.has_request_at_isolated_node() {
                continue;
            }
            if !self.trials.has_tried(&new.case) && round.iter().all(|old| old.case != new.case) {
                round.push(new);
            }
            if round.len() == WIDTH {
                break;
            }
        }
        let copies = if flaky.is_some() { HEDGE } else { 1 };
        round.iter().cycle().take(WIDTH.min(copies * round.len())).cloned().collect()
    }

    /// The repeats that confirm the best case. If failures are flaky, the next best cases are repeated too.
    fn repeats(&self) -> impl Iterator<Item = Candidate> {
        let contenders = if self.trials.flaky().is_some() { HEDGE } else { 1 };
        self.trials.unconfirmed().take(contenders).flat_map(|trial| {
            repeat_n(Candidate { case: trial.case.clone(), edit: None }, trial.missing_repeats())
        })
    }

    /// Runs a round. The round may end early once it has found a smaller failing case.
    fn run_round(
        &mut self,
        round: &[Candidate],
        executor: &mut impl Executor<Run = R>,
        should_continue: &mut dyn FnMut(Progress) -> bool,
    ) -> Result<(), Over> {
        self.rounds += 1;
        executor.start(round.iter().map(|candidate| candidate.case.clone()).collect());
        let before = self.trials.best().size;
        // The number of operations of each case that is still running.
        let mut running: Vec<_> =
            round.iter().map(|new| Some(new.case.operations().len())).collect();
        let (mut ended, mut failed, mut deadline) = (0, vec![], Duration::MAX);
        while ended < round.len() && executor.elapsed() < deadline {
            let best = &self.trials.best().case;
            if !should_continue(Progress { best, round: self.rounds, ended, runs: round.len() }) {
                return Err(Over);
            }
            let Some((index, run)) = executor.next() else { continue };
            (running[index], ended, self.runs) = (None, ended + 1, self.runs + 1);
            let run = run.ok().filter(|run| self.has_same_failure(run));
            failed.extend(run.is_some().then_some(&round[index]));
            self.trials.record(&round[index].case, run);
            let size = self.trials.best().size;
            let is_much_smaller = |count: &usize| (1..=size.operations / 2).contains(count);
            if size < before && !running.iter().flatten().any(is_much_smaller) {
                deadline = deadline.min(executor.elapsed() + GRACE);
            }
        }
        let best = self.trials.best();
        self.idle = if best.size < before { 0 } else { self.idle + 1 };
        // Don't reuse edits that removed operations. An edit is only an index into a list of candidates. The new best
        // case has a different list, so the same edit would remove different operations.
        failed.retain(|other| {
            other.case != best.case && Size::of(&other.case).operations == before.operations
        });
        self.edits = failed.iter().filter_map(|candidate| candidate.edit).collect();
        Ok(())
    }
}
