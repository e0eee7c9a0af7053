//! Shrinks a long run of the race `late-request`, in which one message in ten takes seconds.
//!
//! Such a failure depends on the timing of every earlier message, so delta debugging can remove hardly anything. But a
//! short run can fail too, with the right seed, and short runs are cheap. So this pass searches again, in rounds. A round
//! tries a few [schedules of the suspects](super::suspects), and then *excerpts* of the latest failing run:
//!
//! ```text
//! 240 operations   the original run, whose violation involves operation 131
//!  24 operations   120 to 143 of those, which fail with seed 81
//!  12 operations   3 to 14 of those, which fail with seed 127
//!   4 operations   a schedule of the suspects in that run
//! ```

use std::ops::RangeInclusive;
use std::time::Duration;

use rand::RngExt;
use rand::seq::IndexedRandom;
use world::random;
use world::record::recording::Recording;
use world::time::Time;

use super::suspects::schedules;
use crate::shrink::case::Case;
use crate::shrink::evidence::clues_in_history;
use crate::shrink::failure::FailureKind;
use crate::shrink::judge::Judge;
use crate::shrink::minimize::thin_out;
use crate::shrink::search::{Over, Search};

/// How many operations the excerpts have in each round. The first size must be less than that of a long run.
const EXCERPT_SIZES: [usize; 4] = [24, 12, 8, 5];

/// How many schedules of the suspects a round tries first, and how many excerpts it tries if they all pass.
const SCHEDULES: usize = 60;
const EXCERPTS: usize = 500;

/// For how many seconds messages can be late after an excerpt's last operation. The sooner that ends, the fewer late
/// messages there are to remove.
const LATE_SECONDS: RangeInclusive<u64> = 1..=4;

/// After this many candidates, a violation of another kind is accepted.
const PATIENCE: usize = 60;

impl Case {
    /// Keeps `count` operations, starting at the index `first`. Faults and late messages end `tail` after the last one.
    fn excerpt(&self, first: usize, count: usize, tail: Duration) -> Case {
        let operations = &self.operations()[first..first + count];
        let (start, end) = (operations[0].at, operations[count - 1].at + tail);
        let mut spans = self.spans();
        spans.retain(|span| (start..end).contains(&span[0].at));
        let moved = |at: Time| Time::ZERO + at.since(start);
        let mut case = self.with(operations, &spans).retimed(moved);
        (case.scenario.time_limit, case.scenario.final_time) = (Some(moved(end)), None);
        case.options.network.latency_until = Some(end.since(start));
        case
    }
}

/// An endless sequence of random excerpts of `case`, each with `size` operations and a seed of its own. If possible, an
/// excerpt contains an operation that is involved in a violation.
fn excerpts<'a>(
    case: &'a Case,
    failure: FailureKind,
    recording: &Recording,
    size: usize,
) -> impl Iterator<Item = Case> + use<'a> {
    let clues = clues_in_history(case, failure, recording);
    let suspects: Vec<usize> = clues.into_iter().flat_map(|clue| clue.operations).collect();
    let last = case.operations().len() - size;
    let mut rng = random::generator(case.seed, "excerpts");
    (1..).map(move |seed| {
        let first = match suspects.choose(&mut rng) {
            Some(suspect) => suspect.saturating_sub(rng.random_range(0..size)).min(last),
            None => rng.random_range(0..=last),
        };
        let tail = Duration::from_secs(rng.random_range(LATE_SECONDS));
        Case { seed, ..case.excerpt(first, size, tail) }
    })
}

impl<J: Judge> Search<J> {
    /// If the run is long, and passes without its late messages, searches for a short run that fails. Returns true if
    /// it finds one. `first` is the recording of the long run.
    pub fn resample_late_requests(&mut self, first: &Recording) -> Result<bool, Over> {
        if !self.best.has_late_requests()
            || !self.is_long()
            || self.keep_if_fails(self.best.without_latency())?
        {
            return Ok(false);
        }
        let mut latest: Option<Box<Recording>> = None;
        for size in EXCERPT_SIZES {
            let (case, recording) = (self.best.clone(), latest.as_deref().unwrap_or(first));
            let schedules = schedules(&case, self.failure, recording).take(SCHEDULES);
            let excerpts = excerpts(&case, self.failure, recording, size).take(EXCERPTS);
            let Some(found) = self.keep_first_violation(schedules.chain(excerpts))? else { break };
            latest = Some(found);
            if self.best.operations().len() < size {
                break;
            }
        }
        if latest.is_some() {
            self.thin_out_late_messages()?;
        }
        Ok(latest.is_some())
    }

    /// Keeps the first of `cases` that fails in the same way, and returns its recording.
    ///
    /// One bug can cause several kinds of violation, and the original kind may need many operations. So if that kind
    /// doesn't recur soon, this settles for another one, provided that latency can't explain it.
    fn keep_first_violation(
        &mut self,
        cases: impl Iterator<Item = Case>,
    ) -> Result<Option<Box<Recording>>, Over> {
        let is_violation = |failure: FailureKind| {
            matches!(failure, FailureKind::Found(_)) && failure.is_independent_of_latency()
        };
        let mut substitute = None;
        for (tried, case) in cases.enumerate() {
            match self.attempt_new_case(case.clone())? {
                Some(failure) if failure == self.failure => return Ok(self.replay_best()),
                Some(other) if is_violation(other) && is_violation(self.failure) => {
                    substitute.get_or_insert((case, other));
                }
                _ => {}
            }
            if let Some((case, failure)) = substitute.take_if(|_| tried >= PATIENCE) {
                self.switch_to(case, failure);
                return Ok(self.replay_best());
            }
        }
        Ok(None)
    }

    /// Gives each late message an explicit latency, and removes messages and steps in quick passes.
    ///
    /// Elsewhere, slow messages are identified by their send times. Here, they are identified by their positions on
    /// their links, because removing one delay of seconds changes the send times of all later messages.
    fn thin_out_late_messages(&mut self) -> Result<(), Over> {
        self.drop_kinds_of_faults()?;
        if !self.keep_if_fails(self.best.without_latency().with_delays(&self.delays))? {
            return Ok(());
        }
        loop {
            let case = self.best.clone();
            thin_out(case.scenario.message_faults.iter().collect(), |left| {
                self.keep_if_fails(case.with_faults(left.iter().copied()))
            })?;
            self.thin_out_steps()?;
            if self.best == case {
                return Ok(());
            }
        }
    }
}
