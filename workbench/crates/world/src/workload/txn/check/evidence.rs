//! The evidence for an anomaly, and the contradictions that stop the analysis.

use super::anomaly::Anomaly;
use super::graph::{Relation, Version};
use super::transaction::{KeyId, StepId, ValueId};
use crate::time::Time;

/// The evidence for an anomaly.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Evidence {
    /// A cycle: each transaction precedes the next, and the last precedes the first.
    Cycle(Vec<Dependency>),
    /// A read of an aborted, intermediate or misordered value, and the transaction that wrote it.
    Seen { read: StepId, value: ValueId, writer: usize },
    /// A read that contradicts its transaction's earlier steps. The read should have returned `expected`. If `is_end`
    /// is true, any list that ends with `expected` would have been correct.
    Unexpected { read: StepId, expected: Vec<ValueId>, is_end: bool },
    /// A read of a list element that the reading transaction only appends later.
    Early { read: StepId, element: ValueId },
    /// Transactions that each read the same value of a key, and then wrote to that key.
    Collision { key: KeyId, value: Vec<ValueId>, transactions: Vec<usize> },
    /// Values that form a cycle in the version order.
    Versions { key: KeyId, values: Vec<ValueId> },
    /// The first read of a list that has `element` more than once, and how often it has it.
    Repeated { read: StepId, element: ValueId, count: usize },
    /// Two lists of one key, neither of which is a prefix of the other.
    Lists { key: KeyId, lists: [Vec<ValueId>; 2] },
    /// A dirty update: part of a list that starts with an aborted element and ends with a committed element.
    Kept { key: KeyId, values: Vec<ValueId>, writers: [usize; 2] },
    /// A transaction whose reply doesn't match its request.
    Altered(usize),
    /// A read of a value that no client wrote.
    Unwritten(StepId),
    /// A read that returned null, although the transaction `writer` had written the key.
    ///
    /// The read's staleness is measured from the time in `since`. Normally, that is when the write was acknowledged.
    /// If a partition or an outage may have delayed replication, `since` is when that fault ended.
    Missing { read: StepId, writer: usize, since: Time },
    /// One node (`reader`) answered many reads, but never returned a value written at another node (`writer`).
    NeverShown { writer: usize, reader: usize },
    /// The nodes disagree on `key`. `reads` holds each node's final read of the key.
    Diverged { key: KeyId, reads: Vec<StepId> },
    /// An acknowledged write (`lost`) is missing from the final reads.
    ///
    /// A register's write can also be missing because it was overwritten. `known` is the step that rules this out. For
    /// example, a node reads 1 and later writes 2, but the final value is 1. Then `lost` is the write of 2, and `known`
    /// is the read of 1. If the final value is a list or null, no proof is needed and `known` is `None`.
    LostWrite { key: KeyId, lost: StepId, known: Option<StepId>, reads: Vec<StepId> },
    /// The anomaly is certain, but there is no example to show.
    Certain,
}

/// An edge of the dependency graph: why one transaction must come before another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dependency {
    pub relation: Relation,
    /// The step of the earlier transaction that causes the dependency.
    pub before: StepId,
    /// The corresponding step of the later transaction.
    pub after: StepId,
}

/// The results of the checks that run before the search for cycles.
#[derive(Debug, Default)]
pub struct Findings {
    /// The evidence for each anomaly. An empty list means that it didn't occur.
    pub anomalies: Vec<(Anomaly, Vec<Evidence>)>,
    /// The writers, readers and overwriters of each version, indexed by [`ValueId`].
    pub versions: Vec<Version>,
}

/// A violation of the checker's assumptions, after which no consistency model can be checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Contradiction {
    /// Two transactions claim to have written the same value, and a read returned that value.
    WrittenTwice { value: ValueId },
    /// A list has an element that no transaction claims to have appended.
    NeverAppended { element: ValueId },
    /// A reply has a key that is not an integer.
    OddKey { key: KeyId },
}
