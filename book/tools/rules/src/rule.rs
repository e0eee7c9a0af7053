//! A rule of a chapter, and how its test is run.

use std::fmt;

use runner::system::{PanicTrace, without_test_capture};
use runner::virtual_time::watched;

use crate::cluster::{Cluster, NODES};
use crate::logs::Logs;
use crate::machine::{Subject, simulate_standard_library};
use crate::outcome::{Outcome, outcome_of};
use crate::story::Story;

/// Whether a test reaches its situation can depend on the nodes' random timeouts, so each test runs with several seeds.
const SEEDS: u64 = 3;
/// A test that needs one of the shorter timeouts gets further seeds until it has one.
const MAX_SEEDS: u64 = 20;

/// A rule of a chapter, with its test.
pub struct Rule {
    /// The name of the test's function.
    pub name: &'static str,
    /// Where the book states the rule.
    pub(crate) source: &'static str,
    /// The rule, in a sentence.
    pub(crate) says: &'static str,
    pub(crate) file: &'static str,
    pub(crate) steps: fn(&mut Cluster),
}

/// Lists a chapter's tests, each with the rule that it checks: where the book states it, and what it says.
macro_rules! rules {
    ($($test:ident: $source:literal => $says:literal,)*) => {
        &[$(Rule { name: stringify!($test), source: $source, says: $says, file: file!(), steps: $test }),*]
    };
}
pub(crate) use rules;

impl Rule {
    /// Tests the rule. It passes if some seed reaches the situation, and no seed breaks the rule.
    pub fn test(&self, subject: &Subject) -> Outcome {
        let mut outcome = self.test_with_seed(subject, 1);
        for seed in 2..=MAX_SEEDS {
            let is_unlucky = matches!(outcome, Outcome::Unlucky(_));
            if outcome.has_failed() || (seed > SEEDS && !is_unlucky) {
                break;
            }
            match self.test_with_seed(subject, seed) {
                Outcome::NotTested(_) => {}
                Outcome::Unlucky(_) if outcome == Outcome::Passed => {}
                better => outcome = better,
            }
        }
        match outcome {
            Outcome::Unlucky(why) => Outcome::NotTested(why),
            outcome => outcome,
        }
    }

    /// The test's name as a sentence.
    pub(crate) fn title(&self) -> String {
        self.name.replace('_', " ")
    }

    fn test_with_seed(&self, subject: &Subject, seed: u64) -> Outcome {
        let (subject, steps) = (subject.clone(), self.steps);
        let story = Story::default();
        let written = story.clone();
        let logs = Logs::new();
        let printed = logs.clone();
        let trace = PanicTrace::default();
        let captured = trace.clone();
        // `rand` and `HashMap` seed themselves once per thread, so only a new thread is deterministic.
        let test = move |watchdog| {
            captured.capture_on_this_thread();
            printed.collect_on_this_thread();
            simulate_standard_library(seed);
            let mut cluster = Cluster::new(subject, seed, watchdog, written);
            outcome_of(|| steps(&mut cluster))
        };

        let explain = |why: String| format!("{story}{}{}\n{why}", logs.excerpt(), trace.frames());
        match without_test_capture(|| watched(NODES.len(), test)) {
            Ok(Outcome::Broken(why)) => Outcome::Broken(explain(why)),
            Ok(Outcome::OtherBug(why)) => Outcome::OtherBug(explain(why)),
            Ok(outcome) => outcome,
            Err(runaway) => Outcome::OtherBug(explain(runaway.to_string())),
        }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "\"{}\" ({})", self.title(), self.source)
    }
}
