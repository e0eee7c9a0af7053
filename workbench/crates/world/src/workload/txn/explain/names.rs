//! Gives an example of an anomaly its common name, in runs and in imported histories alike.
//!
//! Elle's classes of cycles are wider than the anomalies in textbooks. Both of these cycles are `G-single-item`, because
//! T2 misses one write of T1, and yet follows T1:
//!
//! ```text
//! T1: write x = 1, write y = 1     T2: read x = null, read y = 1      read skew: T2 sees half of T1
//! T1: write x = 1, write y = 1     T2: read x = null, overwrite y     no textbook name
//! ```
//!
//! So a cycle gets a textbook name only if it has the textbook's shape. Otherwise, it is a "dependency cycle".

use std::collections::{BTreeMap, BTreeSet};

use crate::text::{counted, joined, listed};
use crate::workload::txn::check::anomaly::{Anomaly, CycleKind};
use crate::workload::txn::check::evidence::{Dependency, Evidence};
use crate::workload::txn::check::graph::Relation;
use crate::workload::txn::check::reads::ignored_write;
use crate::workload::txn::check::transaction::{KeyId, Transactions};
use crate::workload::txn::objects::Objects;

/// One item of a list of counts.
pub struct AnomalyCount {
    /// Such as `1 lost update and 2 read skews (G-single-item)`.
    pub words: String,
    /// How many examples the `words` count.
    pub examples: usize,
}

/// The examples that have the same common name.
#[derive(Default)]
struct NounCount {
    examples: usize,
    /// The positions of their anomalies in the list that is being counted.
    anomalies: BTreeSet<usize>,
}

impl Transactions {
    /// The common name for one example of an anomaly.
    pub fn noun(&self, anomaly: Anomaly, example: &Evidence, objects: Objects) -> &'static str {
        let specific = match (anomaly, example) {
            (Anomaly::Internal, Evidence::Unexpected { read, .. }) => {
                let ignored = ignored_write(self, read.transaction, objects == Objects::Lists);
                ignored.is_none().then_some(Anomaly::NonRepeatableRead.noun())
            }
            // To Elle, a lost write looks like a misordered write.
            (Anomaly::Cycle(CycleKind::Writes, Some(_)), _) => {
                self.lost_element(example, objects).map(|_| Anomaly::LostWrite.noun())
            }
            (_, Evidence::Cycle(links)) => self.textbook_name(links),
            _ => None,
        };
        specific.unwrap_or(anomaly.noun())
    }

    /// Counts the examples by their common names: `1 lost update and 2 read skews (G-single-item)`. A name that several of
    /// Elle's anomalies share has one count, as in the explanations: `3 lost updates (lost-update, G-single-item)`.
    pub fn counts(
        &self,
        anomalies: &[(Anomaly, &[Evidence])],
        objects: Objects,
    ) -> Vec<AnomalyCount> {
        let mut by_noun: BTreeMap<&str, NounCount> = BTreeMap::new();
        for (position, (anomaly, examples)) in anomalies.iter().enumerate() {
            for example in *examples {
                let count = by_noun.entry(self.noun(*anomaly, example, objects)).or_default();
                count.examples += 1;
                count.anomalies.insert(position);
            }
        }

        let mut groups: BTreeMap<BTreeSet<usize>, Vec<(&str, usize)>> = BTreeMap::new();
        for (noun, count) in by_noun {
            groups.entry(count.anomalies).or_default().push((noun, count.examples));
        }

        let mut counts = vec![];
        for (positions, nouns) in groups {
            let group = Vec::from_iter(positions.into_iter().map(|position| anomalies[position].0));
            let names = match group[..] {
                [only] => only.name_in_brackets(),
                _ => format!(" ({})", listed(group.into_iter().map(Anomaly::name))),
            };
            let words =
                joined(nouns.iter().map(|(noun, examples)| counted(*examples, noun)), "and");
            let examples = nouns.iter().map(|(_, examples)| examples).sum();
            counts.push(AnomalyCount { words: words + &names, examples });
        }
        counts
    }

    fn textbook_name(&self, links: &[Dependency]) -> Option<&'static str> {
        // In each of these links, the step `before` is a read that missed the write `after`.
        let misses =
            Vec::from_iter(links.iter().filter(|link| link.relation == Relation::ReadWrite));
        let key = |miss: &Dependency| self.micro_operation(miss.before).key;
        let sees = |one: &Dependency, other: &Dependency| {
            self.keys_seen(one.before.transaction, other.after.transaction)
                .any(|seen| seen != key(one))
        };
        let is_completed = |miss: &Dependency| {
            self.all[miss.after.transaction].is_before(&self.all[miss.before.transaction])
        };
        match misses[..] {
            [] => None,
            [_] if is_stale_read(links) => Some("stale read"),
            [miss] if links.iter().any(is_ordered) && is_completed(miss) => Some("stale read"),
            _ if self.is_lost_update(links) => Some(Anomaly::LostUpdate.noun()),
            // The remaining names would claim that the history isn't serializable, which such a cycle doesn't show.
            _ if links.iter().any(is_ordered) => None,
            [miss] if sees(miss, miss) => Some("read skew"),
            [miss] if links.len() == 2 && self.is_read_again(miss) => {
                Some(Anomaly::NonRepeatableRead.noun())
            }
            [one, other] if key(one) == key(other) => None,
            [_, _] if links.len() == 2 => Some("write skew"),
            [one, other] if sees(one, other) && sees(other, one) => Some("long fork"),
            _ => None,
        }
    }

    /// The keys in which `reader` saw a write of `writer`, if those are different transactions.
    fn keys_seen(&self, reader: usize, writer: usize) -> impl Iterator<Item = KeyId> {
        let shown = self.all[reader].steps().iter().filter_map(|step| step.shown()).flatten();
        shown
            .map(|value| &self.known.values[*value])
            .filter(move |value| reader != writer && value.writer == Some(writer))
            .map(|value| value.key)
    }

    /// Whether another read in the same transaction saw the write that was missed.
    fn is_read_again(&self, miss: &Dependency) -> bool {
        let missed = self.micro_operation(miss.after).written();
        let steps = self.all[miss.before.transaction].steps().iter().enumerate();
        let others = steps.filter(|(index, _)| *index != miss.before.step);
        others.filter_map(|(_, step)| step.shown()).flatten().any(|value| Some(*value) == missed)
    }

    /// Whether a cycle involves only one key, and each transaction that missed a write of that key also wrote it.
    fn is_lost_update(&self, links: &[Dependency]) -> bool {
        let mut first_key = None;
        links.iter().filter(|link| !is_ordered(link)).all(|link| {
            let key = self.micro_operation(link.before).key;
            let steps = &self.all[link.before.transaction].steps()[link.before.step..];
            *first_key.get_or_insert(key) == key
                && steps.iter().any(|step| step.key == key && step.written().is_some())
        })
    }
}

/// Whether the reader started after the write that it missed. A real-time step elsewhere doesn't show that.
fn is_stale_read(links: &[Dependency]) -> bool {
    let mut pairs = links.iter().zip(links.iter().cycle().skip(1));
    pairs.any(|(link, next)| is_ordered(link) && next.relation == Relation::ReadWrite)
}

fn is_ordered(link: &Dependency) -> bool {
    matches!(link.relation, Relation::Ordered(_))
}
