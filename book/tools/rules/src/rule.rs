//! A rule of a chapter, and how its test is run.

use std::fmt;

use runner::system::{PanicTrace, without_test_capture};
use runner::virtual_time::watched;
use world::error::Error;

use crate::cluster::{Cluster, NODES};
use crate::logs::Logs;
use crate::machine::{Subject, simulate_standard_library};
use crate::outcome::{Outcome, outcome_of};
use crate::recovery::Bench;
use crate::story::Story;

/// Whether a test reaches its situation can depend on the nodes' random timeouts, so each test runs with several seeds.
const SEEDS: u64 = 3;
/// A test that needs one of the shorter timeouts gets further seeds until it has one.
const MAX_SEEDS: u64 = 20;

/// A rule of a chapter, with its test.
#[derive(Clone, Copy)]
pub struct Rule {
    /// The name of the test's function.
    pub name: &'static str,
    /// Where the book states the rule.
    pub(crate) source: &'static str,
    /// The rule, in a sentence.
    pub(crate) says: &'static str,
    pub(crate) file: &'static str,
    pub(crate) steps: Steps,
}

/// A rule's test.
#[derive(Clone, Copy)]
pub(crate) enum Steps {
    /// It arranges the messages between nodes, so it assumes the chapter's protocol.
    Cluster(fn(&mut Cluster)),
    /// It uses only one node's requests and disk. So it fits every design, needs no luck, and any bug breaks its rule.
    OneDisk(fn(&Bench)),
}

/// Lists a chapter's tests, each with the rule that it checks: where the book states it, and what it says. The list
/// may start with a variant of [`Steps`].
macro_rules! rules {
    ($($test:ident: $source:literal => $says:literal,)*) => {
        rules![$crate::rule::Steps::Cluster, $($test: $source => $says,)*]
    };
    ($steps:expr, $($test:ident: $source:literal => $says:literal,)*) => {
        &[$(Rule { name: stringify!($test), source: $source, says: $says, file: file!(), steps: $steps($test) }),*]
    };
}
pub(crate) use rules;

impl Rule {
    /// Tests the rule. It passes if some seed reaches the situation, and no seed breaks the rule.
    pub fn test(&self, subject: &Subject) -> Outcome {
        let mut outcome = self.test_with_seed(subject, 1);
        if let Steps::OneDisk(_) = self.steps {
            return outcome;
        }
        for seed in 2..=MAX_SEEDS {
            let is_unlucky = matches!(outcome, Outcome::Unlucky(_));
            if outcome.has_failed() || (seed > SEEDS && !is_unlucky) {
                break;
            }
            match self.test_with_seed(subject, seed) {
                Outcome::NotTested(_) => {}
                Outcome::Unlucky(_) | Outcome::DoesNotApply if outcome == Outcome::Passed => {}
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

    /// The outcome of a test in which a node has exited or run away.
    fn blame_node(&self, story: String) -> Outcome {
        match self.steps {
            Steps::Cluster(_) => Outcome::OtherBug(story),
            Steps::OneDisk(_) => Outcome::Broken(story),
        }
    }

    /// What to print if the test has this outcome. `None` unless it has failed.
    pub(crate) fn describe_failure(&self, outcome: &Outcome) -> Option<String> {
        let Rule { name, source, says, file, .. } = self;
        let failure = match outcome {
            Outcome::Broken(story) => {
                format!("Broken rule: \"{}\"\nExpected ({source}): {says}\n\n{story}", self.title())
            }
            Outcome::OtherBug(story) => {
                format!("A test has found a bug, but can't say which rule it breaks.\n\n{story}")
            }
            Outcome::Passed
            | Outcome::DoesNotApply
            | Outcome::NotTested(_)
            | Outcome::Unlucky(_) => return None,
        };
        let advice = match self.steps {
            Steps::Cluster(_) => {
                "\nIt assumes the chapter's protocol.\nIf your design differs on purpose, delete your stage's tests/rules.rs."
            }
            Steps::OneDisk(_) => "",
        };
        Some(format!("{failure}\n\nThe test is `{name}` in {file}.{advice}"))
    }

    fn test_with_seed(&self, subject: &Subject, seed: u64) -> Outcome {
        let (rule, subject) = (*self, subject.clone());
        let evidence =
            Evidence { story: Story::default(), logs: Logs::new(), trace: PanicTrace::default() };
        let collected = evidence.clone();
        // `rand` and `HashMap` seed themselves once per thread, so only a new thread is deterministic.
        let test = move |watchdog| {
            collected.trace.capture_on_this_thread();
            collected.logs.clone().collect_on_this_thread();
            let story = collected.story.clone();
            simulate_standard_library(seed, move |why| {
                let outcome = rule.blame_node(collected.explain(&why));
                rule.describe_failure(&outcome).unwrap_or_default() + "\n"
            });
            match rule.steps {
                Steps::Cluster(steps) => {
                    let mut cluster = Cluster::new(subject, seed, watchdog, story);
                    outcome_of(|| steps(&mut cluster))
                }
                Steps::OneDisk(steps) => {
                    outcome_of(|| steps(&Bench { subject, seed, watchdog, story }))
                }
            }
        };

        match without_test_capture(|| watched(NODES.len(), test)) {
            Ok(Outcome::Broken(why)) => Outcome::Broken(evidence.explain(&why)),
            Ok(Outcome::OtherBug(why)) => Outcome::OtherBug(evidence.explain(&why)),
            Ok(outcome) => outcome,
            // The details guess at a cause, but the steps show it.
            Err(Error::Runaway(runaway)) => self
                .blame_node(evidence.explain(&format!("The test was stopped: {}.", runaway.what))),
            Err(error) => Outcome::OtherBug(evidence.explain(&error.to_string())),
        }
    }
}

/// What a failure shows. Clones share it, so it is available even if the test's thread hangs.
#[derive(Clone)]
struct Evidence {
    story: Story,
    logs: Logs,
    trace: PanicTrace,
}

impl Evidence {
    fn explain(&self, why: &str) -> String {
        format!("{}{}{}\n{why}", self.story, self.logs.excerpt(), self.trace.frames())
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "\"{}\" ({})", self.title(), self.source)
    }
}
