//! Shrinks *holds*: faults that delay a link's messages until a given time. Holds are removed, shortened and rounded.

use world::network::hold::Hold;
use world::plan::step::{Action, Step, StepKind};
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// The units to which times are rounded: 1 s, 100 ms and 10 ms, in nanoseconds.
const UNITS: [i64; 3] = [1_000_000_000, 100_000_000, 10_000_000];

impl Case {
    /// Applies `edit` to every hold and its start time. Removes each hold whose time interval has become empty.
    fn with_edited_holds(&self, edit: impl Fn(&mut Time, &mut Hold)) -> Case {
        let mut steps = self.scenario.steps.clone();
        steps.retain_mut(|Step { at, action }| {
            let Action::Hold(hold) = action else { return true };
            edit(at, hold);
            *at < hold.cutoff()
        });
        self.with_steps(steps)
    }
}

fn round_down(time: Time, unit: i64) -> Time {
    Time::from_nanos(time.nanos() / unit * unit)
}

fn round_up(time: Time, unit: i64) -> Time {
    round_down(Time::from_nanos(time.nanos() + unit - 1), unit)
}

impl<J: Judge> Search<J> {
    /// Removes as many holds as possible. Then tries to simplify the remaining holds, by making them preserve the order
    /// of messages and by rounding their times.
    pub fn simplify_holds(&mut self) -> Result<(), Over> {
        self.drop_steps_of(StepKind::Hold)?;
        self.keep_if_fails(self.best.with_edited_holds(|_, hold| hold.sent_before = None))?;
        let case = self.best.clone();
        let later_start = |unit| case.with_edited_holds(|at, _| *at = round_up(*at, unit));
        self.keep_first_that_fails(UNITS.map(later_start))?;
        let case = self.best.clone();
        let earlier_end =
            |unit| case.with_edited_holds(|_, hold| hold.until = round_down(hold.until, unit));
        self.keep_first_that_fails(UNITS.map(earlier_end))
    }
}
