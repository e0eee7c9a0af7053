//! Tracks which test cases have failed during shrinking and how reliably, and ranks them to find the *best* case.

use super::rank::{Clutter, Size};
use crate::shrink::case::Case;

/// How many times a failing case is repeated to confirm it.
pub const REPEATS: usize = 5;

/// If at least this many repeats miss the failure, we say that the case fails *rarely*.
const RARE: usize = REPEATS - 1;

/// Counts the repeats of a case. The first failure isn't counted: the case was chosen because of that failure, so
/// counting it would overstate the failure rate.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Reliability {
    pub runs: usize,
    pub failed: usize,
}

impl Reliability {
    pub fn add(&mut self, has_failed: bool) {
        self.runs += 1;
        self.failed += usize::from(has_failed);
    }
}

/// A case that has failed at least once.
pub struct Trial<R> {
    pub case: Case,
    pub size: Size,
    clutter: Clutter,
    /// The first run in which the case failed.
    pub run: R,
    pub repeats: Reliability,
    /// Whether the case has also passed at least once.
    pub is_flaky: bool,
}

impl<R> Trial<R> {
    pub fn missing_repeats(&self) -> usize {
        REPEATS.saturating_sub(self.repeats.runs)
    }

    pub fn fails_rarely(&self) -> bool {
        self.repeats.runs - self.repeats.failed >= RARE
    }

    /// The sort key: lower is better. Size matters more than reliability, unless the case fails rarely.
    fn rank(&self) -> (bool, Size, bool, &Clutter) {
        (self.fails_rarely(), self.size, self.is_flaky, &self.clutter)
    }
}

pub struct Trials<R> {
    /// The cases that have failed, best first. Never empty.
    failing: Vec<Trial<R>>,
    /// The cases that have never failed.
    passing: Vec<Case>,
}

impl<R> Trials<R> {
    /// Starts with a case, and a run in which it failed.
    pub fn new(case: &Case, run: R) -> Trials<R> {
        let mut trials = Trials { failing: vec![], passing: vec![] };
        trials.record(case, Some(run));
        trials
    }

    /// Records a run of `case`. `failing_run` is `None` if the run passed.
    pub fn record(&mut self, case: &Case, failing_run: Option<R>) {
        match (self.failing.iter_mut().find(|trial| trial.case == *case), failing_run) {
            (Some(trial), run) => {
                trial.repeats.add(run.is_some());
                trial.is_flaky |= run.is_none();
            }
            (None, Some(run)) => self.failing.push(Trial {
                case: case.clone(),
                size: Size::of(case),
                clutter: Clutter::of(case),
                run,
                repeats: Reliability::default(),
                is_flaky: self.passing.contains(case),
            }),
            (None, None) => self.passing.push(case.clone()),
        }
        self.failing.sort_by(|one, other| one.rank().cmp(&other.rank()));
    }

    pub fn has_tried(&self, case: &Case) -> bool {
        self.passing.contains(case) || self.failing.iter().any(|trial| trial.case == *case)
    }

    pub fn best(&self) -> &Trial<R> {
        &self.failing[0]
    }

    pub fn into_best(mut self) -> Trial<R> {
        self.failing.swap_remove(0)
    }

    /// The cases for the final round: the best case, then the simplest case. A case that is both is listed once.
    /// If no case is flaky, there is no final round and the list is empty.
    pub fn finalists(&self) -> Vec<Case> {
        let simplest = self.failing.iter().min_by_key(|trial| (trial.size, &trial.clutter));
        let mut cases = vec![self.best().case.clone()];
        cases.extend(simplest.map(|trial| trial.case.clone()));
        cases.dedup();
        if self.failing.iter().any(|trial| trial.is_flaky) { cases } else { vec![] }
    }

    /// Chooses one of the `finalists`. `repeats` has each finalist's results.
    /// The simplest finalist wins, unless the other finalist reproduced the failure clearly more often.
    pub fn decide(&mut self, finalists: &[Case], repeats: &[Reliability]) {
        let last = finalists.len() - 1;
        let (best, simplest) = (repeats[0].failed, repeats[last].failed);
        let is_clear =
            best > simplest && (best == REPEATS || simplest == 0 || best - simplest > REPEATS / 2);
        let winner = if is_clear { 0 } else { last };
        self.failing.sort_by_key(|trial| trial.case != finalists[winner]);
        self.failing[0].repeats = repeats[winner];
    }

    /// The cases that still need repeats, best first. The list stops at the first case that has had all its repeats.
    pub fn unconfirmed(&self) -> impl Iterator<Item = &Trial<R>> {
        self.failing.iter().take_while(|trial| trial.missing_repeats() > 0)
    }

    /// The simplest flaky case, if it could still beat the best case.
    pub fn flaky(&self) -> Option<&Trial<R>> {
        let flaky = self.failing.iter().filter(|trial| trial.is_flaky);
        let flaky = flaky.min_by_key(|trial| (trial.size, &trial.clutter))?;
        let best = self.best();
        let is_settled = !best.is_flaky && best.missing_repeats() == 0;
        (flaky.size < best.size || flaky.size == best.size && !is_settled).then_some(flaky)
    }
}
