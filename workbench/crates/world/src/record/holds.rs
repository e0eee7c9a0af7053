//! Records holds in the history, and reads them back. A hold is a fault that delays the messages on one link.

use serde_json::json;

use crate::names::NodeNames;
use crate::network::hold::Hold;
use crate::record::history::{Event, History, Value};
use crate::time::Time;

/// The name of a hold in histories and scenarios.
pub const HOLD: &str = "hold";

/// A hold that identifies its nodes by name rather than by index.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HeldLink {
    /// When the hold started.
    pub at: Time,
    /// When the messages were released.
    pub until: Time,
    /// The sender.
    pub from: String,
    /// The receiver.
    pub to: String,
    /// If set, only messages that were sent before this time were held. It is always earlier than `until`.
    pub sent_before: Option<Time>,
}

/// Records the start of a hold.
pub fn record(history: &mut History, at: Time, hold: &Hold, nodes: &NodeNames) {
    let (from, to) = (&nodes[hold.from], &nodes[hold.to]);
    let mut value = json!({"from": from, "to": to, "until": hold.until.nanos()});
    if hold.cutoff() < hold.until {
        value["sent-before"] = hold.cutoff().nanos().into();
    }
    history.nemesis(at, HOLD, Value::Json(value));
}

/// The holds of a run, ordered by start time.
pub fn held_links(history: &History) -> Vec<HeldLink> {
    history.nemesis_events().filter_map(parse).collect()
}

fn parse(event: &Event) -> Option<HeldLink> {
    let value = event.nemesis_json(HOLD)?;
    let name = |key: &str| value[key].as_str().map(str::to_owned);
    let time = |key: &str| value[key].as_i64().map(Time::from_nanos);
    let (until, sent_before) = (time("until")?, time("sent-before"));
    Some(HeldLink { at: event.time, until, from: name("from")?, to: name("to")?, sent_before })
}

/// Describes each hold: `0.000 s to 2.000 s: n1's messages to n0`.
pub fn describe(history: &History) -> Vec<String> {
    let describe = |HeldLink { at, until, from, to, sent_before }| {
        let only = sent_before.map(|cutoff| format!(", if sent before {cutoff}"));
        format!("{at} to {until}: {from}'s messages to {to}{}", only.unwrap_or_default())
    };
    held_links(history).into_iter().map(describe).collect()
}

/// Describes the start and the end of each hold: `n1's messages to n0 are held`.
pub fn changes(history: &History) -> Vec<(Time, String)> {
    let changes = held_links(history).into_iter().flat_map(|hold| {
        let HeldLink { at, until, from, to, sent_before } = hold;
        let period = sent_before.map(|cutoff| format!(" from {at} to {cutoff}"));
        let messages = format!("{from}'s messages to {to}{}", period.unwrap_or_default());
        [(at, format!("{messages} are held")), (until, format!("{messages} are released"))]
    });
    changes.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_summary_of_a_hold_says_which_messages_it_held() {
        let [at, cutoff, until] =
            [1, 2, 3].map(|seconds| Time::from_nanos(seconds * 1_000_000_000));
        let (mut history, hold) = (History::default(), Hold::new((1, 0), until));
        record(&mut history, at, &hold.only_sent_before(cutoff), &NodeNames::numbered(2));
        assert_eq!(
            describe(&history),
            ["1.000 s to 3.000 s: n1's messages to n0, if sent before 2.000 s"]
        );
    }
}
