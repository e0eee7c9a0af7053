//! The holds of a run. A hold is a fault that delays the messages on one link.

use crate::record::faults::InjectedFault;
use crate::record::history::History;
use crate::time::Time;

/// The name of a hold in scenarios.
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

/// The holds of a run, ordered by start time.
pub fn held_links(history: &History) -> Vec<HeldLink> {
    let holds = history.faults().filter_map(|(at, fault)| {
        let InjectedFault::Hold { from, to, until, sent_before } = fault else { return None };
        Some(HeldLink {
            at,
            until: *until,
            from: from.clone(),
            to: to.clone(),
            sent_before: *sent_before,
        })
    });
    holds.collect()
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
        let mut history = History::new();
        let (from, to) = ("n1".to_owned(), "n0".to_owned());
        history.record(at, InjectedFault::Hold { from, to, until, sent_before: Some(cutoff) });
        assert_eq!(
            describe(&history),
            ["1.000 s to 3.000 s: n1's messages to n0, if sent before 2.000 s"]
        );
    }
}
