//! The changes to the nodes' wall clocks during a run.

use crate::clock::ClockError;
use crate::compact::IndexMap;
use crate::record::faults::InjectedFault;
use crate::record::history::History;
use crate::time::Time;

/// The name of a clock change in scenarios.
pub const CLOCK: &str = "clock";

/// A change to a node's wall clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordedClockChange {
    at: Time,
    node: String,
    before: ClockError,
    after: ClockError,
}

/// The changes in a run, in order.
pub fn clock_changes(history: &History) -> Vec<RecordedClockChange> {
    let mut errors: IndexMap<&str, (Time, ClockError)> = IndexMap::default();
    let mut changes = vec![];
    for (at, fault) in history.faults() {
        let InjectedFault::Clock { node, offset, drift } = fault else { continue };
        let after = ClockError::in_seconds(*offset, *drift);
        let (since, error) = errors.insert(node, (at, after)).unwrap_or_default();
        changes.push(RecordedClockChange {
            at,
            node: node.clone(),
            before: error.after(at.since(since)),
            after,
        });
    }
    changes
}

impl RecordedClockChange {
    /// When it happened.
    pub fn at(&self) -> Time {
        self.at
    }

    /// The name of the node whose clock changed.
    pub fn node(&self) -> &str {
        &self.node
    }

    /// The clock's error at a later `time`, assuming that there is no other change before then.
    pub fn error_at(&self, time: Time) -> ClockError {
        self.after.after(time.since(self.at))
    }

    /// How many seconds the clock jumped back, if it did. An offset that is set at time zero doesn't count as a jump.
    pub fn jump_back(&self) -> Option<f64> {
        let seconds = self.before.offset() - self.after.offset();
        (seconds > 0.0 && self.at > Time::ZERO).then_some(seconds)
    }

    /// Describes the change: `n1's clock jumps back 0.250 s: now 0.100 s behind`.
    pub fn in_words(&self) -> String {
        let RecordedClockChange { node, after, .. } = self;
        match self.jump_back() {
            Some(seconds) => format!("{node}'s clock jumps back {seconds:.3} s: now {after}"),
            None => format!("{node}'s clock is {after}"),
        }
    }
}
