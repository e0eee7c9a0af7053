//! Shrinks holds, which delay a link's messages until a given time: removes them, shortens them and rounds their times.

use world::network::hold::Hold;
use world::plan::scenario::{FaultKind, TimedStep};
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

/// A second, a tenth and a hundredth, in nanoseconds.
const UNITS: [i64; 3] = [1_000_000_000, 100_000_000, 10_000_000];

impl Case {
    /// Applies `edit` to every hold, and removes the holds that then have no duration.
    fn with_edited_holds(&self, edit: impl Fn(&mut Hold)) -> Case {
        let mut steps = self.scenario.timeline();
        steps.retain_mut(|step| {
            let TimedStep::Hold(hold) = step else { return true };
            edit(hold);
            hold.at < hold.until
        });
        self.with_timeline(steps)
    }
}

fn round_down(time: Time, unit: i64) -> Time {
    Time::from_nanos(time.nanos() / unit * unit)
}

fn round_up(time: Time, unit: i64) -> Time {
    round_down(Time::from_nanos(time.nanos() + unit - 1), unit)
}

impl<J: Judge> Search<J> {
    /// Removes holds, and rounds the times of the remaining ones.
    pub fn simplify_holds(&mut self) -> Result<(), Over> {
        self.drop_steps_of(FaultKind::Hold)?;
        let case = self.best.clone();
        let later_start = |unit| case.with_edited_holds(|hold| hold.at = round_up(hold.at, unit));
        self.keep_first_that_fails(UNITS.map(later_start))?;
        let case = self.best.clone();
        let earlier_end =
            |unit| case.with_edited_holds(|hold| hold.until = round_down(hold.until, unit));
        self.keep_first_that_fails(UNITS.map(earlier_end))
    }
}
