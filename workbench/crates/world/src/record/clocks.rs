//! Records changes to the nodes' wall clocks in the history, and reads them back.

use serde_json::json;

use crate::clock::ClockError;
use crate::compact::IndexMap;
use crate::record::history::{Event, History, Value};
use crate::time::Time;

/// The name of a clock change in histories and scenarios.
pub const CLOCK: &str = "clock";

/// If no node read its clock during a run, the history ends with a `clock` event that has this value.
const UNREAD: &str = "never read";

/// A change to a node's wall clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClockChange {
    at: Time,
    node: String,
    before: ClockError,
    after: ClockError,
}

/// Records that from `time` on, a node's clock is wrong by `error` (an offset and a drift).
pub fn record(history: &mut History, time: Time, node: &str, error: ClockError) {
    let value = json!({"node": node, "offset": error.offset(), "drift": error.drift()});
    history.nemesis(time, CLOCK, Value::Json(value));
}

/// Records that the clock changes had no effect, because no node read its wall clock. Call this at the end of a run.
pub fn record_unread(history: &mut History) {
    let end = history.events().last().map_or(Time::ZERO, |event| event.time);
    history.nemesis(end, CLOCK, Value::Json(json!(UNREAD)));
}

pub(crate) fn were_unread(history: &History) -> bool {
    let last = history.nemesis_events().rfind(|event| event.is_nemesis(CLOCK));
    last.is_some_and(|event| matches!(&event.value, Value::Json(value) if value == UNREAD))
}

/// The changes in a run, in order.
pub fn clock_changes(history: &History) -> Vec<ClockChange> {
    let mut errors: IndexMap<&str, (Time, ClockError)> = IndexMap::default();
    let changes = history.nemesis_events().filter_map(parse).map(|(at, node, after)| {
        let (since, error) = errors.insert(node, (at, after)).unwrap_or_default();
        ClockChange { at, node: node.to_owned(), before: error.after(at.since(since)), after }
    });
    changes.collect()
}

fn parse(event: &Event) -> Option<(Time, &str, ClockError)> {
    let value = event.nemesis_json(CLOCK)?;
    let error = ClockError::in_seconds(value["offset"].as_f64()?, value["drift"].as_f64()?);
    Some((event.time, value["node"].as_str()?, error))
}

impl ClockChange {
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
        let ClockChange { node, after, .. } = self;
        match self.jump_back() {
            Some(seconds) => format!("{node}'s clock jumps back {seconds:.3} s: now {after}"),
            None => format!("{node}'s clock is {after}"),
        }
    }
}
