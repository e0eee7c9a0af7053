//! Records holds, which delay a link's messages, in the history, and reads them back.

use serde_json::json;

use crate::names::NodeNames;
use crate::network::hold::Hold;
use crate::record::history::{Event, History, Process, Value};
use crate::time::Time;

/// The name of a hold in histories and scenarios.
pub const HOLD: &str = "hold";

/// A hold that identifies its nodes by name rather than by index.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct HeldLink {
    pub at: Time,
    /// When the messages were released.
    pub until: Time,
    pub from: String,
    pub to: String,
}

/// Records the start of a hold.
pub fn record(history: &mut History, hold: &Hold, nodes: &NodeNames) {
    let (from, to) = (&nodes[hold.from], &nodes[hold.to]);
    let value = json!({"from": from, "to": to, "until": hold.until.nanos()});
    history.nemesis(hold.at, HOLD, Value::Json(value));
}

/// The holds of a run, ordered by start time.
pub(crate) fn held_links(history: &History) -> Vec<HeldLink> {
    history.events().iter().filter_map(parse).collect()
}

fn parse(event: &Event) -> Option<HeldLink> {
    let (Process::Nemesis, HOLD, Value::Json(value)) = (event.process, event.f, &event.value)
    else {
        return None;
    };
    let name = |key: &str| value[key].as_str().map(str::to_owned);
    let until = Time::from_nanos(value["until"].as_i64()?);
    Some(HeldLink { at: event.time, until, from: name("from")?, to: name("to")? })
}

/// Describes the start and the end of each hold: `n1's messages to n0 are held`.
pub fn changes(history: &History) -> Vec<(Time, String)> {
    let changes = held_links(history).into_iter().flat_map(|HeldLink { at, until, from, to }| {
        [
            (at, format!("{from}'s messages to {to} are held")),
            (until, format!("{from}'s messages to {to} are released")),
        ]
    });
    changes.collect()
}
