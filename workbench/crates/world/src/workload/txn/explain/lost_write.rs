//! Recognises an anomaly whose cause is a lost write: an acknowledged append that has disappeared.
//! This affects only the explanation's wording, and neither the finding nor the verdict.
//!
//! In a split brain, each side misses the other's appends. Only the appends that no later read
//! shows are called lost, so those of the side that is read last never are.

use crate::record::history::Kind;
use crate::workload::txn::check::evidence::Evidence;
use crate::workload::txn::check::transaction::{Transactions, ValueId};
use crate::workload::txn::objects::Objects;

impl Transactions {
    /// A lost element that `evidence` involves. Only lists can show that a write was lost rather than overwritten.
    pub(super) fn lost_element(&self, evidence: &Evidence, objects: Objects) -> Option<ValueId> {
        let mut candidates = self.mentioned(evidence);
        if let Evidence::Lists { lists: [one, other], .. } = evidence {
            let (one, other) = one.iter().zip(other).find(|(one, other)| one != other)?;
            candidates = vec![*one, *other];
        }
        candidates.into_iter().find(|element| objects == Objects::Lists && self.is_lost(*element))
    }

    /// Whether a read skips the acknowledged `element` but shows a later append, and no read shows `element` from then
    /// on. The first condition excludes a stale read, and the second an element that clients could still read.
    fn is_lost(&self, element: ValueId) -> bool {
        let writer = |value: ValueId| self.known.values[value].writer.map(|index| &self.all[index]);
        let append = writer(element).filter(|append| append.kind == Kind::Ok);
        let Some(end) = append.and_then(|append| append.completed) else { return false };
        let is_later = |value: &ValueId| writer(*value).is_some_and(|other| other.invoked > end);
        let reads = || self.reads_of(self.known.values[element].key);
        let showing = reads().filter(|(.., list)| list.contains(&element));
        let last = showing.filter_map(|(read, ..)| self.all[read.transaction].completed).max();
        let mut skipping =
            reads().filter(|(.., list)| !list.contains(&element) && list.iter().any(is_later));
        skipping.any(|(read, ..)| Some(self.all[read.transaction].invoked) > last)
    }
}
