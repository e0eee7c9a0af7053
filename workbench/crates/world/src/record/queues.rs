//! The state of the nodes' queues (`--capacity`). The history records it when the time for recovery is over.

use serde::{Deserialize, Serialize};

use super::journal::Fate;
use crate::time::Time;

/// The nodes' queues at the end of the recovery.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Queues {
    /// How many messages each node handles per second.
    pub capacity: u32,
    /// When the faults and the clients' requests ended.
    pub healed: Time,
    /// Each node's queue, by the node's index.
    pub queues: Vec<QueueState>,
}

/// One node's queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct QueueState {
    /// How many messages are waiting.
    pub length: usize,
    /// The greatest length so far.
    pub peak: usize,
    /// When the queue was last empty.
    pub last_empty: Time,
    /// The middle of the recovery, and the queue's length at that time. Older stored runs don't have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub midpoint: Option<(Time, usize)>,
}

/// How a queue's length changed during the second half of the recovery. A greater value is worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Trend {
    /// It fell by more than a second of work.
    Draining,
    /// It changed little, or the change wasn't recorded.
    Unclear,
    /// It rose by more than a second of work.
    Growing,
}

impl QueueState {
    /// The queue's trend, if its node handles `capacity` messages per second. Retries arrive in waves, so a small change
    /// is not a trend.
    pub fn trend(&self, capacity: u32) -> Trend {
        let earlier = self.midpoint.map_or(self.length, |(_, length)| length);
        if self.length.abs_diff(earlier) <= capacity as usize {
            Trend::Unclear
        } else if self.length > earlier {
            Trend::Growing
        } else {
            Trend::Draining
        }
    }
}

/// Describes a message's wait, as in `in n3's queue from 1.000 s to 2.500 s`.
pub fn describe_wait(node: &str, queued: Time, fate: Fate) -> String {
    let end = fate.time().map_or_else(|| "the end".to_owned(), |time| time.to_string());
    format!("in {node}'s queue from {queued} to {end}")
}

impl Queues {
    /// Creates a measurement.
    pub fn new(capacity: u32, healed: Time, queues: Vec<QueueState>) -> Queues {
        Queues { capacity, healed, queues }
    }
}
