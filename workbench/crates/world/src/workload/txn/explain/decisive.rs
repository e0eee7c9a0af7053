//! An anomaly's explanation abbreviates long lists. This module chooses the elements that must still be shown.

use std::collections::BTreeSet;

use crate::compact::CollectCompact;
use crate::text::MAX_LISTED;
use crate::workload::txn::check::evidence::Evidence;
use crate::workload::txn::check::transaction::{
    KeyId, MicroOperation, StepId, Transactions, ValueId,
};

impl Transactions {
    /// Chooses the list elements to show when explaining `evidence`. These are the elements that the explanation
    /// mentions, and the elements at which two lists of the same key start to differ.
    /// The parameter `named` holds the indices of the transactions that appear in the explanation.
    pub(super) fn decisive(&self, evidence: &Evidence, named: &[usize]) -> BTreeSet<ValueId> {
        let mut steps: Vec<&MicroOperation> =
            named.iter().flat_map(|index| self.all[*index].steps()).collect();
        if let Evidence::Diverged { reads, .. } | Evidence::LostWrite { reads, .. } = evidence {
            steps.extend(reads.iter().map(|read| self.micro_operation(*read)));
        }
        let mut lists: Vec<(KeyId, &[ValueId])> =
            steps.into_iter().filter_map(|step| Some((step.key, step.shown()?))).collect();
        if let Evidence::Unexpected { read, expected, .. } = evidence {
            lists.push((self.micro_operation(*read).key, expected));
        }
        // Sorting puts lists with a common prefix next to each other, so it is enough to compare neighbours.
        lists.sort();
        let pairs = lists.array_windows().filter(|[(key, _), (next_key, _)]| key == next_key);
        let differences = pairs.flat_map(|&[(_, one), (_, other)]| {
            let shared = one.iter().zip(other).take_while(|(one, other)| one == other).count();
            [one.get(shared), other.get(shared)].into_iter().flatten().copied()
        });
        differences
            .chain(self.mentioned(evidence).into_iter().take(2 * MAX_LISTED))
            .collect_compact()
    }

    pub(super) fn mentioned(&self, evidence: &Evidence) -> Vec<ValueId> {
        let written = |step: StepId| self.all[step.transaction].steps().get(step.step)?.written();
        match evidence {
            Evidence::Cycle(links) => links
                .iter()
                .flat_map(|link| [link.before, link.after])
                .filter_map(written)
                .collect(),
            Evidence::Seen { value, .. } | Evidence::Early { element: value, .. } => vec![*value],
            Evidence::Repeated { element, .. } => vec![*element],
            Evidence::Unexpected { expected, is_end: true, .. } => expected.clone(),
            Evidence::Unwritten(read) => {
                let read = self.micro_operation(*read).shown().into_iter().flatten();
                read.copied().filter(|value| self.known.values[*value].writer.is_none()).collect()
            }
            _ => vec![],
        }
    }
}
