//! Counts messages per operation (Maelstrom's `net`).

use crate::record::history::History;
use crate::record::journal::{MessageCounts, TrafficByKind};

/// Message counts, in total and per operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NetResults {
    /// The messages, by kind of sender and receiver.
    pub traffic: TrafficByKind,
    /// The number of operations invoked. The `init` and `topology` requests are counted only as messages.
    pub operations: usize,
}

impl NetResults {
    /// The messages in `traffic` per operation, or `None` if there were no operations.
    pub fn messages_per_operation(&self, traffic: &MessageCounts) -> Option<f64> {
        (self.operations > 0).then(|| traffic.messages as f64 / self.operations as f64)
    }
}

/// Pairs the message counts with the number of operations in `history`.
pub fn check(history: &History, traffic: &TrafficByKind) -> NetResults {
    NetResults { traffic: *traffic, operations: history.operations().len() }
}
