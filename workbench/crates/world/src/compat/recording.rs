//! The fields that a recording had in earlier versions.

use crate::record::partitions::PartitionSpan;
use crate::record::propagation::Propagation;

/// The `Deref` target of a recording.
#[derive(Debug)]
pub struct EarlierFields {
    /// The old name of `partitions`.
    pub cuts: Vec<PartitionSpan>,
    /// The old name of `propagation`.
    pub spread: Propagation,
}
