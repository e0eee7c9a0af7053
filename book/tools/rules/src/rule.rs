//! A rule, and the three ways in which its test can end.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::{fmt, thread};

use crate::cluster::Cluster;
use crate::machine::{Subject, simulate_standard_library};

/// Whether a test reaches its situation can depend on the nodes' random timeouts, so each test runs with several seeds.
const SEEDS: u64 = 3;

/// A rule of a chapter, with its test.
#[non_exhaustive]
pub struct Rule {
    /// The name of the test's function.
    pub name: &'static str,
    /// Where the book states the rule.
    pub(crate) source: &'static str,
    pub(crate) file: &'static str,
    pub(crate) steps: fn(&mut Cluster),
}

/// Lists a chapter's tests, each with the rule that it checks.
macro_rules! rules {
    ($($test:ident: $source:literal,)*) => {
        &[$(Rule { name: stringify!($test), source: $source, file: file!(), steps: $test }),*]
    };
}
pub(crate) use rules;

/// The result of a rule's test.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// The test reached its situation, and the server followed the rule.
    Passed,
    /// The server broke the rule. The text lists the steps, and says what went wrong.
    Broken(String),
    /// The test didn't reach its situation, so it says nothing about the rule. The text gives the reason.
    NotTested(String),
}

impl Rule {
    /// Tests the rule. It passes if some seed reaches the situation, and no seed breaks the rule.
    pub fn test(&self, subject: &Subject) -> Outcome {
        let mut outcome = self.test_with_seed(subject, 1);
        for seed in 2..=SEEDS {
            if matches!(outcome, Outcome::Broken(_)) {
                break;
            }
            match self.test_with_seed(subject, seed) {
                Outcome::NotTested(_) => {}
                judged => outcome = judged,
            }
        }
        outcome
    }

    fn test_with_seed(&self, subject: &Subject, seed: u64) -> Outcome {
        let run = || {
            simulate_standard_library(seed);
            let mut cluster = Cluster::new(subject.clone(), seed);
            match outcome_of(|| (self.steps)(&mut cluster)) {
                Outcome::Broken(why) => Outcome::Broken(format!("{}\n{why}", cluster.story())),
                outcome => outcome,
            }
        };
        // `rand` and `HashMap` seed themselves once per thread, so only a new thread is deterministic.
        thread::scope(|scope| scope.spawn(run).join()).unwrap_or_else(|panic| resume_unwind(panic))
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{} ({})", self.name.replace('_', " "), self.source)
    }
}

/// Runs steps until they end, or until [`require`] or [`assume`] stops them.
pub fn outcome_of(steps: impl FnOnce()) -> Outcome {
    match catch_unwind(AssertUnwindSafe(steps)) {
        Ok(()) => Outcome::Passed,
        Err(stop) => *stop.downcast().unwrap_or_else(|panic| resume_unwind(panic)),
    }
}

/// Asserts what the rule demands. If that doesn't hold, the rule is broken.
pub fn require(holds: bool, otherwise: &str) {
    if !holds {
        resume_unwind(Box::new(Outcome::Broken(otherwise.to_owned())));
    }
}

/// Asserts what the test needs to reach its situation. If that doesn't hold, the rule is not tested.
pub fn assume(holds: bool, otherwise: &str) {
    if !holds {
        resume_unwind(Box::new(Outcome::NotTested(otherwise.to_owned())));
    }
}
