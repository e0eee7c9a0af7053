//! The interface between the search and whatever runs its candidates.

use world::checker::Verdict;
use world::error::Error;
use world::network::delays::Delay;
use world::record::recording::Recording;

use super::case::Case;
use super::failure::FailureKind;

/// Decides whether a candidate fails.
pub trait Judge {
    /// Whether the search may try another candidate, now that it has reached `best` in that many runs.
    fn may_continue(&mut self, best: &Case, failure: FailureKind, runs: usize) -> bool;

    /// Judges a candidate, and delays the messages that have the departures in `delays`.
    fn attempt(&mut self, case: &Case, delays: &[Delay]) -> Attempt;
}

/// How an attempt ended.
pub enum Attempt {
    /// It failed in that way. Also has the run's record.
    Failed(FailureKind, Box<Recording>),
    /// It did not fail.
    Passed(Verdict),
    /// It ended early, for a reason that says nothing about the nodes.
    NoVerdict(Error),
}
