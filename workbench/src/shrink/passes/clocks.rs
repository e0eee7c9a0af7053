//! Shrinks clock faults by removing steps, removing drift, and rounding the offsets.

use world::clock::{ClockError, ClockStep};
use world::plan::scenario::FaultKind;

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

impl Case {
    fn with_clock_steps(&self, steps: impl IntoIterator<Item = ClockStep>) -> Case {
        let scenario = self.scenario.clone().with_clock_steps(steps.into_iter().collect());
        Case { scenario, ..self.clone() }
    }

    fn with_clock_errors(&self, error: impl Fn(&ClockStep) -> ClockError) -> Case {
        let steps = self.scenario.clock_steps().iter();
        self.with_clock_steps(steps.map(|step| ClockStep::new(step.at, step.node, error(step))))
    }

    /// Replaces each clock's drift with a fixed offset: the error that the clock would have at the next operation.
    fn without_drift(&self) -> Case {
        let operations = self.operations();
        self.with_clock_errors(|step| {
            let next = operations.iter().map(|operation| operation.at).find(|at| *at >= step.at);
            rounded(step.error.after(next.unwrap_or(step.at).since(step.at)).offset(), 0.001)
        })
    }

    /// Removes the first clock step, and makes the other offsets relative to it. Often only the
    /// difference between two clocks matters.
    fn relative_to_first_clock(&self) -> Case {
        let base = self.scenario.clock_steps().first().map_or(0.0, |first| first.error.offset());
        let case = self.with_clock_errors(|step| {
            ClockError::in_seconds(step.error.offset() - base, step.error.drift())
        });
        case.with_clock_steps(case.scenario.clock_steps().iter().skip(1).copied())
    }
}

/// A clock error without drift, whose offset is `offset` rounded down to a multiple of `unit`.
fn rounded(offset: f64, unit: f64) -> ClockError {
    // The 1e-6 stops floating-point error from rounding an exact multiple down by a whole unit.
    ClockError::in_seconds((offset / unit + 1e-6).floor() * unit, 0.0)
}

impl<J: Judge> Search<J> {
    pub fn simplify_clocks(&mut self) -> Result<(), Over> {
        self.drop_steps_of(FaultKind::Clock)?;
        self.keep_if_fails(self.best.without_drift())?;
        self.keep_if_fails(self.best.relative_to_first_clock())?;
        let case = self.best.clone();
        let round = |unit| case.with_clock_errors(|step| rounded(step.error.offset(), unit));
        self.keep_first_that_fails([10.0, 1.0, 0.1, 0.01].map(round))
    }
}
