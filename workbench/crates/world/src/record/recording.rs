//! Everything that was recorded during a run. This is the input of the checks.

use crate::network::delays::Delay;
use crate::network::faults::MessageFaults;
use crate::record::history::History;
use crate::record::invalid_output::InvalidOutput;
use crate::record::journal::TrafficByKind;
use crate::record::partitions::{PartitionRecord, PartitionSpan};
use crate::record::propagation::Propagation;

/// The record of a run.
#[derive(Debug, Default)]
pub struct Recording {
    /// Every operation.
    pub history: History,
    /// How many messages there were.
    pub traffic: TrafficByKind,
    /// How many `cas` requests to services failed because the key had a different value.
    pub failed_comparisons: usize,
    /// The partitions, by number.
    pub partitions: Vec<PartitionSpan>,
    /// The messages that the network lost or duplicated.
    pub faults: MessageFaults,
    /// The latencies of individual messages. Empty unless the run was set up to record them (`Plan::delays`).
    pub delays: Vec<Delay>,
    /// How broadcast values spread over the nodes.
    pub propagation: Propagation,
    /// Lines on the nodes' stdout that are not valid messages.
    pub invalid_output: InvalidOutput,
    /// Replies that match no request. Late replies to timed-out requests don't count as unexpected.
    pub unexpected_replies: InvalidOutput,
}

impl Recording {
    /// The partitions in their stored form, ordered by number.
    pub fn partition_records(&self) -> Vec<PartitionRecord> {
        self.partitions.iter().map(PartitionRecord::from).collect()
    }
}
