//! The state of the nodes' queues (`--capacity`). The history records it when the time for recovery is over.

use serde::{Deserialize, Serialize};

use super::steady_state::Measurement;
use crate::time::Time;

/// The nodes' queues at the end of the recovery.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Queues {
    /// How many messages each node handles per second.
    pub capacity: u32,
    /// When the faults and the clients' requests ended.
    pub healed: Time,
    /// Each node's queue, by the node's index.
    pub queues: Vec<QueueState>,
}

/// One node's queue.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct QueueState {
    /// How many messages are waiting.
    pub length: usize,
    /// The greatest length so far.
    pub peak: usize,
    /// When the queue was last empty.
    pub last_empty: Time,
}

impl Queues {
    /// Creates a measurement.
    pub fn new(capacity: u32, healed: Time, queues: Vec<QueueState>) -> Queues {
        Queues { capacity, healed, queues }
    }
}

impl Measurement for Queues {
    const NAME: &'static str = "queues";
}
