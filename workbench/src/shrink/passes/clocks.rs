//! Shrinks clock faults by removing steps, removing drift, and rounding the offsets.

use world::clock::ClockError;
use world::plan::step::{Action, Step, StepKind};
use world::time::Time;

use crate::shrink::case::Case;
use crate::shrink::judge::Judge;
use crate::shrink::search::{Over, Search};

impl Case {
    /// Maps the error of each clock step through `edit`, which also gets the step's time.
    fn with_clock_errors(&self, edit: impl Fn(Time, ClockError) -> ClockError) -> Case {
        let mut case = self.clone();
        for step in &mut case.scenario.steps {
            if let Action::Clock(change) = &mut step.action {
                change.error = edit(step.at, change.error);
            }
        }
        case
    }

    /// Replaces each clock's drift with a fixed offset: the error that the clock would have at the next operation.
    fn without_drift(&self) -> Case {
        let operations = self.operations();
        self.with_clock_errors(|start, error| {
            let next = operations.iter().map(|operation| operation.at).find(|at| *at >= start);
            rounded(error.after(next.unwrap_or(start).since(start)).offset(), 0.001)
        })
    }

    /// Removes the first clock step, and makes the other offsets relative to it. Often only the
    /// difference between two clocks matters.
    fn relative_to_first_clock(&self) -> Case {
        let (clocks, others) = self.split_off(StepKind::Clock);
        let [Step { action: Action::Clock(first), .. }, later @ ..] = &clocks[..] else {
            return self.clone();
        };
        self.with_steps([later, &others].concat()).with_clock_errors(|_, error| {
            ClockError::in_seconds(error.offset() - first.error.offset(), error.drift())
        })
    }
}

/// A clock error without drift, whose offset is `offset` rounded down to a multiple of `unit`.
fn rounded(offset: f64, unit: f64) -> ClockError {
    // The 1e-6 stops floating-point error from rounding an exact multiple down by a whole unit.
    ClockError::in_seconds((offset / unit + 1e-6).floor() * unit, 0.0)
}

impl<J: Judge> Search<J> {
    pub fn simplify_clocks(&mut self) -> Result<(), Over> {
        self.drop_steps_of(StepKind::Clock)?;
        self.keep_if_fails(self.best.without_drift())?;
        self.keep_if_fails(self.best.relative_to_first_clock())?;
        let case = self.best.clone();
        let round = |unit| case.with_clock_errors(|_, error| rounded(error.offset(), unit));
        self.keep_first_that_fails([10.0, 1.0, 0.1, 0.01].map(round))
    }
}
