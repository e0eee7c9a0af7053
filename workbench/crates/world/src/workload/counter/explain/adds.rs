//! The adds that clients sent to each node, and the totals that a node should therefore have.

use std::collections::BTreeMap;

use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::time::Time;
use crate::workload::counter::check::{self, Range, whole};

/// An add that a client sent to a node.
#[derive(Debug, Clone, Copy)]
pub struct Add {
    /// The amount to add. Even an add of zero may cause a write, which can overwrite a concurrent add.
    pub delta: i64,
    pub invoked: Time,
    /// When the node acknowledged the add, if it did.
    pub acknowledged: Option<Time>,
}

/// Each node's adds, in the order in which they were invoked.
pub type Adds<'a> = BTreeMap<&'a str, Vec<Add>>;

impl Add {
    /// Whether the add was invoked at or before `invoked_by`, and wasn't acknowledged before `not_before`.
    pub fn is_open(&self, invoked_by: Time, not_before: Time) -> bool {
        let is_over = self.acknowledged.is_some_and(|acknowledged| acknowledged < not_before);
        self.invoked <= invoked_by && !is_over
    }
}

pub fn find<'a>(history: &History, nodes: &'a NodeNames) -> Adds<'a> {
    let mut adds = Adds::new();
    for (operation, invocation, completion) in history.pairs() {
        if invocation.f == "add" {
            let completion = completion.filter(|event| event.kind == Kind::Ok);
            let acknowledged = completion.map(|event| event.time);
            let add = Add { delta: whole(invocation), invoked: invocation.time, acknowledged };
            adds.entry(&nodes[operation.node]).or_default().push(add);
        }
    }
    adds
}

/// The valid totals for a node: its acknowledged adds, plus any subset of its other adds.
pub fn due(adds: &[Add]) -> Vec<Range> {
    let (done, in_doubt): (Vec<&Add>, Vec<_>) =
        adds.iter().partition(|add| add.acknowledged.is_some());
    let sum = done.iter().fold(0, |sum: i64, add| sum.saturating_add(add.delta));
    check::acceptable(sum, &in_doubt.iter().map(|add| add.delta).collect::<Vec<_>>()).0
}
