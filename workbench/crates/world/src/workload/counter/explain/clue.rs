//! What the journal shows of the cause of a wrong sum: a thing that a node did, was told, or had read.

use serde::{Deserialize, Serialize};

use crate::record::journal::Fate;
use crate::time::Time;
use crate::workload::counter::check::CounterResults;

/// What the journal shows of the cause of a wrong sum. Each field is in it, or a sum of what is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "clue", rename_all = "kebab-case")]
pub enum Clue {
    /// The reader returned something else than it had read from a service.
    Altered {
        /// The service.
        service: String,
        /// What it had read: of several keys, the sum.
        read: i64,
        /// When it was told the last of it.
        at: Time,
        /// What it returned.
        returned: i64,
    },
    /// The reader returned something else than clients and other nodes had it add.
    Disregarded {
        /// What clients had it add.
        asked: String,
        /// What other nodes told it of in all.
        told: i64,
        /// What it returned.
        returned: i64,
        /// By how much that is off.
        off: i64,
    },
    /// A node wrote over what another had written since the first had read.
    Overwritten {
        /// The node that wrote.
        node: String,
        /// The service that it wrote to.
        service: String,
        /// What it had read.
        read: i64,
        /// When.
        #[serde(rename = "read-at")]
        read_at: Time,
        /// What it wrote.
        wrote: i64,
        /// When.
        at: Time,
        /// The value that it replaced.
        value: i64,
        /// The node that had written that.
        by: String,
        /// When.
        #[serde(rename = "by-at")]
        by_at: Time,
    },
    /// A node acknowledged an add, and had changed nothing at the service since it was asked for it.
    Unstored {
        /// The node.
        node: String,
        /// The service.
        service: String,
        /// The delta.
        delta: i64,
        /// When it was asked.
        asked: Time,
        /// When it acknowledged it.
        at: Time,
        /// When the service had refused to change a key for it, if it had.
        #[serde(skip_serializing_if = "Option::is_none")]
        refused: Option<Time>,
    },
    /// What a node added there is not what clients had it add.
    Miscounted {
        /// The node.
        node: String,
        /// Where: a service, or the reader.
        to: String,
        /// What clients had it add in all.
        asked: String,
        /// What it added there.
        added: i64,
        /// By how much that is off.
        off: i64,
    },
    /// The network dropped what a node told the reader of an add.
    Dropped {
        /// The node.
        node: String,
        /// The delta.
        delta: i64,
        /// When it was sent.
        sent: Time,
        /// What became of it.
        #[serde(flatten)]
        fate: Fate,
    },
    /// A node acknowledged an add, and the reader was told of no add since.
    Untold {
        /// The node.
        node: String,
        /// The reader.
        to: String,
        /// The delta.
        delta: i64,
        /// When it was acknowledged.
        at: Time,
    },
    /// A node told the reader of an add again, and so of more than clients had asked for until then.
    ToldTwice {
        /// The node.
        node: String,
        /// The reader.
        to: String,
        /// The delta.
        delta: i64,
        /// When that arrived.
        at: Time,
        /// When the same had arrived before.
        first: Time,
    },
    /// The last that the reader knew of a key was not what it held when the reader answered.
    Stale {
        /// The service.
        service: String,
        /// The key, as JSON.
        key: String,
        /// What the reader knew.
        value: i64,
        /// When it read or wrote that.
        at: Time,
        /// Whether it wrote it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        wrote: bool,
        /// What the key held.
        newest: i64,
        /// Since when.
        since: Time,
    },
    /// The reader never asked a service for a key, though it asked for others.
    LeftOut {
        /// The service.
        service: String,
        /// The key, as JSON.
        key: String,
        /// What it holds.
        value: i64,
        /// Since when.
        since: Time,
    },
    /// The reader had returned more before, though nothing was ever taken away.
    WentBack {
        /// What it had returned.
        value: i64,
        /// When.
        at: Time,
    },
    /// Nothing that a node sent after some moment reached the reader, and it lacks what that node acknowledged
    /// since.
    CutOff {
        /// The node.
        node: String,
        /// When it sent the last message that arrived; none if not one did.
        #[serde(skip_serializing_if = "Option::is_none")]
        last: Option<Time>,
        /// What it acknowledged since, in all.
        sum: i64,
        /// When it acknowledged the first of it.
        at: Time,
    },
}

impl Clue {
    /// When it happened; none if it took the whole run.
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
            Clue::Dropped { sent: at, .. } | Clue::LeftOut { since: at, .. } => Some(*at),
            Clue::Disregarded { .. } | Clue::Miscounted { .. } => None,
        }
    }

    /// How much a sum lacks because of it; less than nothing if it has too much. Zero if it does not say.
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
            Clue::LeftOut { value, .. } => i128::from(*value),
            Clue::CutOff { sum, .. } => i128::from(*sum),
            Clue::WentBack { .. } => 0,
        }
    }
}

impl CounterResults {
    /// Whether a read may return the sum that `value` becomes with what it lacks because of the `clues`.
    pub fn is_accounted_for(&self, value: i64, clues: &[Clue]) -> bool {
        let sum = i128::from(value) + clues.iter().map(Clue::lacking).sum::<i128>();
        i64::try_from(sum).is_ok_and(|sum| self.acceptable.iter().any(|range| range.contains(sum)))
    }
}
