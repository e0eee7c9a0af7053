//! The ways in which a rule's test can end, and the assertions that end it early.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// The result of a rule's test.
#[derive(Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The test reached its situation, and the server followed the rule.
    Passed,
    /// The test has shown that the server's design can't get into the rule's situation.
    DoesNotApply,
    /// The server broke the rule. The text lists the steps, and says what went wrong.
    Broken(String),
    /// The server has a bug, but not the one that the test looks for: it panicked, ran away or fell silent, or claims
    /// conflict unexpectedly. The text lists the steps, and says what went wrong.
    OtherBug(String),
    /// The test didn't reach its situation, so it says nothing about the rule. The text gives the reason.
    NotTested(String),
    /// Like `NotTested`, but a random timeout was too long, so another seed may reach the situation.
    Unlucky(String),
}

impl Outcome {
    pub(crate) fn has_failed(&self) -> bool {
        matches!(self, Outcome::Broken(_) | Outcome::OtherBug(_))
    }
}

/// Runs steps until they end, or until [`require`] or [`assume`] stops them.
pub fn outcome_of(steps: impl FnOnce()) -> Outcome {
    match catch_unwind(AssertUnwindSafe(steps)) {
        Ok(()) => Outcome::Passed,
        Err(stop) => *stop.downcast().unwrap_or_else(|panic| resume_unwind(panic)),
    }
}

/// Ends the test with this outcome.
pub fn stop(outcome: Outcome) -> ! {
    resume_unwind(Box::new(outcome))
}

/// Asserts what the rule demands. If that doesn't hold, the rule is broken.
pub fn require(holds: bool, otherwise: &str) {
    if !holds {
        stop(Outcome::Broken(otherwise.to_owned()));
    }
}

/// Asserts what the test needs to reach its situation, although no chapter demands it. If that doesn't hold, the rule is
/// not tested, so `otherwise` should say what to change.
pub fn assume(holds: bool, otherwise: &str) {
    if !holds {
        stop(Outcome::NotTested(otherwise.to_owned()));
    }
}
