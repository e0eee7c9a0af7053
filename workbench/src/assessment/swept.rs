//! The runs of an assessment's sweep so far. The sweep stops at a failure. `watch` then *explains* that failure, which
//! means shrinking and reporting it, and resumes the sweep to count the others.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::output::seed_outcome::SeedOutcome;
use crate::output::tally::Tally;

#[derive(Debug, Default)]
pub struct Swept {
    pub tally: Tally,
    judged: BTreeSet<u64>,
    /// The most severe failure so far. In a tie, the earlier failure is kept.
    pub failure: Option<SeedOutcome>,
    is_unexplained: bool,
    pub took: Duration,
}

impl Swept {
    /// Adds an outcome, unless its seed has been judged before.
    pub fn add(&mut self, outcome: SeedOutcome) {
        if self.judged.insert(outcome.seed) {
            if outcome.is_better_example_than(self.failure.as_ref()) {
                (self.failure, self.is_unexplained) = (Some(outcome.clone()), true);
            }
            self.tally.add(outcome);
        }
    }

    /// How many seeds have been judged.
    pub fn count(&self) -> u64 {
        self.judged.len() as u64
    }

    pub fn has(&self, seed: u64) -> bool {
        self.judged.contains(&seed)
    }

    /// Whether to stop the sweep. True if a new failure needs explaining, or too many runs hung or flooded the network.
    pub fn is_enough(&self) -> bool {
        self.tally.says_enough() || self.is_unexplained
    }

    /// Returns `failure` if it has not been explained yet, and marks it as explained.
    pub fn take_unexplained(&mut self) -> Option<SeedOutcome> {
        self.failure.clone().filter(|_| std::mem::take(&mut self.is_unexplained))
    }
}
