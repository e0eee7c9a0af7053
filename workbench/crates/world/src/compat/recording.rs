//! The fields that `Recording` had in earlier versions.

use crate::record::partitions::PartitionSpan;
use crate::record::propagation::Propagation;

/// `Recording` dereferences to this struct, so that old code such as `recording.cuts` still compiles.
#[derive(Debug)]
pub struct EarlierFields {
    /// The old name of `partitions`.
    pub cuts: Vec<PartitionSpan>,
    /// The old name of `propagation`.
    pub spread: Propagation,
}
