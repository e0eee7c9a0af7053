//! Finds the transactions that are involved in an anomaly.

mod decisive;
pub(super) mod describe;
pub(super) mod dropped_write;
mod lost_write;
mod names;
pub(super) mod unexplained;

use std::collections::BTreeSet;

use super::check::evidence::{Dependency, Evidence};
use super::check::graph::Relation;
use super::check::transaction::{KeyId, StepId, Transactions, ValueId};

impl Transactions {
    /// Whether a cycle depends on what follows a list with duplicates. Such a list doesn't end at one position of its
    /// key's order, so the cycle may not be real.
    pub(super) fn depends_on_duplicates(&self, cycle: &[Dependency]) -> bool {
        let anti_dependencies = cycle.iter().filter(|link| link.relation == Relation::ReadWrite);
        let lists = anti_dependencies.filter_map(|link| self.micro_operation(link.before).shown());
        lists.filter_map(<[ValueId]>::split_last).any(|(last, earlier)| earlier.contains(last))
    }

    /// The transactions in the `evidence`. An explanation calls them T1, T2, and so on, in this order.
    pub fn involved(&self, evidence: &Evidence) -> Vec<usize> {
        let reader = |list: &[ValueId]| self.reads().find(|(_, _, shown)| *shown == list);
        match evidence {
            Evidence::Certain | Evidence::NeverShown { .. } => vec![],
            Evidence::Cycle(links) => links.iter().map(|link| link.before.transaction).collect(),
            Evidence::Seen { read, writer, .. } | Evidence::Missing { read, writer, .. } => {
                without_duplicates([read.transaction, *writer].into_iter())
            }
            Evidence::Altered(transaction) => vec![*transaction],
            Evidence::Unwritten(read)
            | Evidence::Unexpected { read, .. }
            | Evidence::Early { read, .. } => vec![read.transaction],
            Evidence::Repeated { read, element, .. } => {
                let writer = self.known.values[*element].writer;
                without_duplicates([read.transaction].into_iter().chain(writer))
            }
            Evidence::Collision { transactions, .. } => transactions.clone(),
            Evidence::Kept { writers, .. } => writers.to_vec(),
            Evidence::Lists { lists, .. } => without_duplicates(
                lists.iter().filter_map(|list| Some(reader(list)?.0.transaction)),
            ),
            Evidence::Diverged { reads, .. } => self.writers(reads),
            Evidence::LostWrite { lost, known, reads, .. } => {
                let steps = known.iter().chain([lost]).map(|step| step.transaction);
                without_duplicates(steps.chain(self.writers(reads)))
            }
            Evidence::Versions { values, .. } => {
                let writers =
                    self.ok().filter(|(_, ok)| ok.writes().any(|value| values.contains(&value)));
                writers.map(|(index, _)| index).collect()
            }
        }
    }

    /// The keys on which the anomaly in the `evidence` happens.
    fn deciding_keys(&self, evidence: &Evidence) -> Vec<KeyId> {
        match evidence {
            Evidence::Certain | Evidence::NeverShown { .. } | Evidence::Altered(_) => vec![],
            Evidence::Cycle(links) => {
                let on_keys =
                    links.iter().filter(|link| !matches!(link.relation, Relation::Ordered(_)));
                without_duplicates(on_keys.map(|link| self.micro_operation(link.before).key))
            }
            Evidence::Seen { read, .. }
            | Evidence::Missing { read, .. }
            | Evidence::Unwritten(read)
            | Evidence::Unexpected { read, .. }
            | Evidence::Early { read, .. }
            | Evidence::Repeated { read, .. } => vec![self.micro_operation(*read).key],
            Evidence::Collision { key, .. }
            | Evidence::Kept { key, .. }
            | Evidence::Lists { key, .. }
            | Evidence::Diverged { key, .. }
            | Evidence::LostWrite { key, .. }
            | Evidence::Versions { key, .. } => vec![*key],
        }
    }

    /// The writer of each read's result, in the order of `reads` and without duplicates.
    fn writers(&self, reads: &[StepId]) -> Vec<usize> {
        without_duplicates(reads.iter().filter_map(|read| self.writer(*read)))
    }

    /// The transaction that wrote the value that `read` returned. For a list, that is the last element's writer.
    pub fn writer(&self, read: StepId) -> Option<usize> {
        let shown = self.micro_operation(read).shown()?;
        self.known.values[*shown.last()?].writer
    }
}

fn without_duplicates(indices: impl Iterator<Item = usize>) -> Vec<usize> {
    let mut seen = BTreeSet::new();
    indices.filter(|index| seen.insert(*index)).collect()
}
