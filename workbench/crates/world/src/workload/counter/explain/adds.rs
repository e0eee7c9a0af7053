//! The adds that nodes were asked for, and what each node should have added because of them.

use std::collections::BTreeMap;

use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::time::Time;
use crate::workload::counter::check::{self, Range, whole};

/// An add as its node knew it.
#[derive(Debug, Clone, Copy)]
pub struct Add {
    /// What was added. Even an add of nothing may wipe out another.
    pub delta: i64,
    /// When the node was asked.
    pub asked: Time,
    /// When it said that this was done; none if it did not.
    pub acknowledged: Option<Time>,
}

/// The adds by the name of their node, in the order in which they were asked for.
pub type Adds<'a> = BTreeMap<&'a str, Vec<Add>>;

impl Add {
    /// Whether the node had been asked for it by then, and had not acknowledged it before.
    pub fn is_open(&self, asked_by: Time, not_before: Time) -> bool {
        let is_over = self.acknowledged.is_some_and(|acknowledged| acknowledged < not_before);
        self.asked <= asked_by && !is_over
    }
}

/// Finds the adds of a run of `nodes`.
pub fn find<'a>(history: &History, nodes: &'a NodeNames) -> Adds<'a> {
    let mut adds = Adds::new();
    for (operation, invocation, completion) in history.pairs() {
        if invocation.f == "add" {
            let completion = completion.filter(|event| event.kind == Kind::Ok);
            let acknowledged = completion.map(|event| event.time);
            let add = Add { delta: whole(invocation), asked: invocation.time, acknowledged };
            adds.entry(&nodes[operation.node]).or_default().push(add);
        }
    }
    adds
}

/// What a node that was asked for those `adds` may have added in all: what it acknowledged, and any of the rest.
pub fn due(adds: &[Add]) -> Vec<Range> {
    let (done, in_doubt): (Vec<&Add>, Vec<_>) =
        adds.iter().partition(|add| add.acknowledged.is_some());
    let sum = done.iter().fold(0, |sum: i64, add| sum.saturating_add(add.delta));
    check::acceptable(sum, &in_doubt.iter().map(|add| add.delta).collect::<Vec<_>>()).0
}
