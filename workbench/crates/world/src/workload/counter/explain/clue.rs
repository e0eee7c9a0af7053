//! The possible causes of a wrong sum in a counter workload. "The reader" is the node that returned the sum, and a
//! "service" is a key-value service such as `seq-kv`.

use serde::{Deserialize, Serialize};

use crate::record::journal::Fate;
use crate::time::Time;
use crate::workload::counter::check::CounterResults;

/// A possible cause of a wrong sum. Its fields hold recorded facts and totals, not guesses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "clue", rename_all = "kebab-case")]
pub enum Clue {
    /// The reader returned a value that differs from what it had read from a service.
    Altered {
        /// The service.
        service: String,
        /// The value that the reader got from the service. If it read several keys, this is their total.
        read: i64,
        /// When the last reply from the service arrived.
        at: Time,
        /// The sum that the reader returned.
        returned: i64,
    },
    /// The reader received adds from clients and other nodes, but returned a sum that doesn't match those adds.
    Disregarded {
        /// The total that clients added at the reader.
        asked: String,
        /// The total that other nodes sent to the reader.
        told: i64,
        /// The sum that the reader returned.
        returned: i64,
        /// How far `returned` is from the nearest sum that matches the received adds. Negative if it is too low.
        off: i64,
    },
    /// A lost update: between a node's read and its write, another write changed the key.
    Overwritten {
        /// The node that wrote.
        node: String,
        /// The service that the node wrote to.
        service: String,
        /// The value that the node had read.
        read: i64,
        /// When the node read that value.
        #[serde(rename = "read-at")]
        read_at: Time,
        /// The value that the node wrote.
        wrote: i64,
        /// When the node wrote that value.
        at: Time,
        /// The value that the write replaced.
        value: i64,
        /// The node that had written the replaced value.
        by: String,
        /// When the replaced value was written.
        #[serde(rename = "by-at")]
        by_at: Time,
    },
    /// A node acknowledged an add without storing it in the service.
    Unstored {
        /// The node.
        node: String,
        /// The service.
        service: String,
        /// The delta.
        delta: i64,
        /// When the client sent the add.
        asked: Time,
        /// When the node acknowledged the add.
        at: Time,
        /// When the service rejected the node's `cas` for this add, if it did.
        #[serde(skip_serializing_if = "Option::is_none")]
        refused: Option<Time>,
    },
    /// A node forwarded the wrong total. For example, its clients added 7, but it forwarded 5.
    Miscounted {
        /// The node.
        node: String,
        /// The recipient: a service, or the reader.
        to: String,
        /// The total that clients added at the node.
        asked: String,
        /// The total that the node forwarded.
        added: i64,
        /// `added` minus the nearest valid total.
        off: i64,
    },
    /// An add that a node sent to the reader never arrived.
    Dropped {
        /// The node.
        node: String,
        /// The delta.
        delta: i64,
        /// When the message was sent.
        sent: Time,
        /// What happened to the message.
        #[serde(flatten)]
        fate: Fate,
    },
    /// Another node acknowledged an add, but the reader never learned of it. Every delta that reached the reader was
    /// sent before that add.
    Untold {
        /// The node.
        node: String,
        /// The reader.
        to: String,
        /// The delta.
        delta: i64,
        /// When the add was acknowledged.
        at: Time,
    },
    /// A node's add reached the reader twice, so the reader received more than clients had added at that node.
    ToldTwice {
        /// The node.
        node: String,
        /// The reader.
        to: String,
        /// The delta.
        delta: i64,
        /// When the second copy arrived.
        at: Time,
        /// When the first copy arrived.
        first: Time,
    },
    /// The reader answered from a stale value of a key.
    Stale {
        /// The service.
        service: String,
        /// The key, as JSON.
        key: String,
        /// The stale value.
        value: i64,
        /// When the reader read or wrote that value.
        at: Time,
        /// Whether the reader wrote that value itself.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        wrote: bool,
        /// The key's current value.
        newest: i64,
        /// When the current value was written.
        since: Time,
    },
    /// The reader had returned a larger sum earlier, although the counter was never decremented.
    WentBack {
        /// The earlier sum.
        value: i64,
        /// When the reader returned it.
        at: Time,
    },
    /// A node's messages stopped reaching the reader, so the reader is missing that node's later adds.
    CutOff {
        /// The node.
        node: String,
        /// When the node sent the last message that reached the reader. `None` if no message reached the reader.
        #[serde(skip_serializing_if = "Option::is_none")]
        last: Option<Time>,
        /// The total of the adds that the node acknowledged after that message.
        sum: i64,
        /// When the node acknowledged the first of those adds.
        at: Time,
    },
}

impl Clue {
    /// When the clue's event happened, or `None` if the clue is about the whole run.
    pub fn at(&self) -> Option<Time> {
        match self {
            Clue::Altered { at, .. }
            | Clue::Overwritten { at, .. }
            | Clue::Unstored { at, .. }
            | Clue::Untold { at, .. }
            | Clue::ToldTwice { at, .. }
            | Clue::Stale { at, .. }
            | Clue::WentBack { at, .. }
            | Clue::CutOff { at, .. } => Some(*at),
            Clue::Dropped { sent: at, .. } => Some(*at),
            Clue::Disregarded { .. } | Clue::Miscounted { .. } => None,
        }
    }

    /// How much this clue's event lowered the sum. Negative if it raised the sum, and zero if the amount is unknown.
    pub fn lacking(&self) -> i128 {
        let difference = |one: &i64, other: &i64| i128::from(*one) - i128::from(*other);
        match self {
            Clue::Altered { read, returned, .. } => difference(read, returned),
            Clue::Overwritten { read, value, .. } => difference(value, read),
            Clue::Stale { value, newest, .. } => difference(newest, value),
            Clue::Unstored { delta, .. }
            | Clue::Untold { delta, .. }
            | Clue::Dropped { delta, .. } => i128::from(*delta),
            Clue::ToldTwice { delta, .. } => -i128::from(*delta),
            Clue::Disregarded { off, .. } | Clue::Miscounted { off, .. } => -i128::from(*off),
            Clue::CutOff { sum, .. } => i128::from(*sum),
            Clue::WentBack { .. } => 0,
        }
    }
}

impl CounterResults {
    /// Whether `value` becomes a valid sum once it is corrected for the `clues`.
    pub fn is_accounted_for(&self, value: i64, clues: &[Clue]) -> bool {
        let sum = i128::from(value) + clues.iter().map(Clue::lacking).sum::<i128>();
        i64::try_from(sum).is_ok_and(|sum| self.acceptable.iter().any(|range| range.contains(sum)))
    }
}
