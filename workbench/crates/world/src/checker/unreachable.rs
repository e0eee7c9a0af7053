//! Finds the operations that failed while their node was down or paused. No implementation could
//! have avoided these failures.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::names::NodeNames;
use crate::record::classification::{Purpose, operations_for};
use crate::record::history::{Event, Failure, History};
use crate::record::outages::{Outage, outages};
use crate::time::Time;

/// How long a node may take to recover from an outage. `--excuse-outages` also excuses failures during this time.
pub const RECOVERY_GRACE: Duration = Duration::from_secs(1);

/// The operations that failed while their node was down or paused, or shortly afterwards.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Unreachable {
    /// The number of such operations, by operation name.
    pub by_f: BTreeMap<&'static str, usize>,
    /// Whether these failures are excused, so that the checks don't count them (`--excuse-outages`).
    pub is_excused: bool,
}

impl Unreachable {
    /// Finds the operations in `history` that failed during an outage of their node, or shortly afterwards.
    /// Probes don't count.
    pub fn find(history: &History, nodes: &NodeNames, is_excused: bool) -> Unreachable {
        let mut by_f = BTreeMap::new();
        for failed in failed_operations(history, nodes, Purpose::WORKLOAD)
            .filter(|failed| failed.is_unreachable)
        {
            *by_f.entry(failed.invoked.f).or_default() += 1;
        }
        Unreachable { by_f, is_excused }
    }

    /// The total number of such operations.
    pub fn count(&self) -> usize {
        self.by_f.values().sum()
    }

    /// The number of these operations that are excused: all of them with `--excuse-outages`, and otherwise none.
    pub fn excused(&self) -> usize {
        if self.is_excused { self.count() } else { 0 }
    }
}

pub(crate) struct FailedOperation<'a> {
    pub node: usize,
    pub invoked: &'a Event,
    pub at: Time,
    pub failure: &'a Failure,
    /// Whether the node was down or paused during the operation, or shortly before it.
    pub is_unreachable: bool,
}

/// The failed operations that have one of `purposes`, in the order of their invocations.
pub(crate) fn failed_operations<'a>(
    history: &'a History,
    nodes: &NodeNames,
    purposes: &'a [Purpose],
) -> impl Iterator<Item = FailedOperation<'a>> {
    let mut by_node: Vec<Vec<Outage>> = vec![vec![]; nodes.count()];
    for outage in outages(history) {
        if let Some(node) = nodes.place(&outage.node) {
            by_node[node].push(outage);
        }
    }
    operations_for(history, purposes).filter_map(move |(operation, invoked, completed)| {
        let (node, at, failure) = (operation.node, completed?.time, completed?.failure.as_ref()?);
        let outages = &by_node[node];
        let last = outages[..outages.partition_point(|outage| outage.from <= at)].last();
        let is_unreachable = last.is_some_and(|last| last.meets(invoked.time - RECOVERY_GRACE, at));
        Some(FailedOperation { node, invoked, at, failure, is_unreachable })
    })
}
