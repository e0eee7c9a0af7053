//! Shrinks times: moves steps earlier, and rounds their times.

use world::plan::scenario::Scenario;
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

impl Case {
    /// Resets the end of the main phase and the time of the final read to their defaults.
    pub fn with_default_ends(&self) -> Case {
        let scenario = Scenario { time_limit: None, final_time: None, ..self.scenario.clone() };
        Case { scenario, ..self.clone() }
    }

    /// Spaces the steps `millis` apart. Simultaneous steps stay together.
    pub fn with_spacing(&self, millis: i64) -> Case {
        let steps = self.scenario.steps.iter();
        let mut moments: Vec<Time> = steps.flat_map(|step| [step.at, step.until()]).collect();
        moments.sort();
        moments.dedup();
        self.retimed(|at| {
            Time::from_millis(moments.partition_point(|moment| *moment < at) as i64 * millis)
        })
    }

    /// Rounds each step's time up to a whole millisecond, as the timer that runs the step would do anyway.
    pub fn in_whole_millis(&self) -> Case {
        self.retimed(|at| Time::from_millis((at.nanos() + 999_999) / 1_000_000))
    }

    /// Removes the idle time before the first operation or span, in multiples of `unit` nanoseconds.
    pub fn with_earlier_start(&self, unit: i64) -> Case {
        let idle = self.main_steps().next().map_or(0, |first| first.at.nanos() / unit * unit);
        self.retimed(|at| Time::from_nanos((at.nanos() - idle).max(0)))
    }

    /// Rounds a time down to a multiple of `unit` nanoseconds, but keeps it at or after the previous time. `index`
    /// selects one of the [main steps](Case::main_steps).
    pub fn with_earlier_step(&self, index: usize, unit: i64) -> Case {
        self.with_edited_main_steps(|steps| {
            let earliest = index.checked_sub(1).map_or(Time::ZERO, |before| steps[before].at);
            let rounded = Time::from_nanos(steps[index].at.nanos() / unit * unit);
            steps[index].at = rounded.max(earliest);
        })
    }
}

impl<J: Judge> Search<J> {
    /// Tries earlier and rounder times, first for all steps at once and then for each step separately.
    pub fn simplify_times(&mut self) -> Result<(), Over> {
        const SPACINGS: [i64; 4] = [0, 100, 1000, 10];
        const UNITS: [i64; 5] = [i64::MAX, 1_000_000_000, 100_000_000, 10_000_000, 1_000_000];
        self.keep_if_fails(self.best.with_default_ends())?;
        self.keep_if_fails(self.best.in_whole_millis())?;
        let case = self.best.clone();
        let spaced = SPACINGS.map(|millis| case.with_spacing(millis));
        let earlier = UNITS.into_iter().rev().map(|unit| case.with_earlier_start(unit));
        self.keep_first_that_fails(spaced)?;
        if self.best == case {
            self.keep_first_that_fails(earlier)?;
        }
        for index in 0..self.best.main_steps().count() {
            let case = self.best.clone();
            self.keep_first_that_fails(UNITS.map(|unit| case.with_earlier_step(index, unit)))?;
        }
        Ok(())
    }
}
