//! Network partitions, which stop some nodes from reaching others.

mod sample;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use fixedbitset::FixedBitSet;
use serde::{Deserialize, Serialize};

use crate::compact::CollectCompact;
use crate::names::NodeNames;

/// The shape of a partition. It is serialised as its [name](PartitionShape::name).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PartitionShape {
    /// One random node is cut off from all others.
    One,
    /// Fewer than a third of the nodes, chosen at random, are cut off. In a cluster of three, no node is cut off.
    MinorityThird,
    /// A random split into two halves. If the count is odd, the second half has the extra node.
    Majority,
    /// Each node can be reached by a majority of the nodes. With up to five nodes, each node has a different majority.
    MajoritiesRing,
    /// Any other shape. `Partition::random` never produces this shape.
    Other,
}

impl PartitionShape {
    /// Maelstrom's name for the shape.
    pub fn name(self) -> &'static str {
        match self {
            PartitionShape::One => "one",
            PartitionShape::MinorityThird => "minority-third",
            PartitionShape::Majority => "majority",
            PartitionShape::MajoritiesRing => "majorities-ring",
            PartitionShape::Other => "other",
        }
    }

    /// Classifies a partition. `senders[i]` is the set of nodes that can reach node `i`.
    fn of(senders: &[FixedBitSet]) -> PartitionShape {
        let count = senders.len();
        let majority = count / 2 + 1;
        match sides(senders).as_deref() {
            Some([small, _]) => match small.count_ones(..) {
                1 => PartitionShape::One,
                size if size == count / 2 => PartitionShape::Majority,
                size if size == (count - 1) / 3 => PartitionShape::MinorityThird,
                _ => PartitionShape::Other,
            },
            None if senders.iter().all(|senders| senders.count_ones(..) >= majority) => {
                PartitionShape::MajoritiesRing
            }
            _ => PartitionShape::Other,
        }
    }
}

/// A partition: for each node, the nodes that can reach it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Partition {
    /// The partition's number. A run's partitions are numbered in order, from 0.
    pub number: usize,
    /// Its shape.
    pub shape: PartitionShape,
    nodes: NodeNames,
    senders: Vec<FixedBitSet>,
    words: String,
}

impl Partition {
    /// Creates a partition that blocks the given links. Each link is a pair `(sender, receiver)`.
    pub fn blocking(
        number: usize,
        nodes: &NodeNames,
        pairs: impl IntoIterator<Item = (usize, usize)>,
    ) -> Partition {
        let count = nodes.count();
        let everyone: Vec<usize> = (0..count).collect();
        let mut senders = vec![set(count, &everyone); count];
        for (sender, receiver) in pairs.into_iter().filter(|(sender, receiver)| sender != receiver)
        {
            senders[receiver].set(sender, false);
        }
        let words = match sides(&senders) {
            Some(sides) => {
                let sides: Vec<String> = sides.iter().map(|side| names(nodes, side)).collect();
                sides.join(" | ")
            }
            None => describe_senders(nodes, &senders),
        };
        let shape = PartitionShape::of(&senders);
        Partition { number, shape, nodes: nodes.clone(), senders, words }
    }

    /// The blocked links, as pairs of sender and receiver.
    pub fn pairs(&self) -> impl Iterator<Item = (usize, usize)> {
        let receivers = 0..self.nodes();
        receivers.flat_map(|receiver| self.blocked(receiver).map(move |sender| (sender, receiver)))
    }

    /// The sides, smallest first. A side is a fully connected group of nodes that is cut off from all other nodes.
    /// Returns `None` if the nodes don't divide into sides, as in a ring.
    pub fn sides(&self) -> Option<Vec<Vec<usize>>> {
        let sides = sides(&self.senders)?;
        Some(sides.iter().map(|side| side.ones().collect()).collect())
    }

    /// Whether messages from `sender` reach `receiver`. Every node reaches itself.
    pub fn reachable_from(&self, receiver: usize, sender: usize) -> bool {
        self.senders[receiver].contains(sender)
    }

    /// How many nodes there are.
    pub fn nodes(&self) -> usize {
        self.senders.len()
    }

    /// Maps each node to the nodes that cannot reach it. Empty lists are omitted. Jepsen calls this map a grudge.
    pub fn blocked_by_name(&self) -> BTreeMap<String, Vec<String>> {
        let name = |node: usize| self.nodes[node].to_owned();
        let blocked = |node: usize| self.blocked(node).map(name).collect::<Vec<_>>();
        let cut_off = (0..self.nodes()).filter(|&node| self.blocked(node).next().is_some());
        cut_off.map(|node| (name(node), blocked(node))).collect_compact()
    }

    /// The nodes that cannot reach `receiver`, in ascending order.
    pub fn blocked(&self, receiver: usize) -> impl Iterator<Item = usize> {
        self.senders[receiver].zeroes()
    }
}

/// Writes the sides: `n1 n4 | n0 n2 n3`. A partition without separate sides, such as a ring, is written as
/// `n0 hears n0 n1 n4, n1 hears …`. A random ring of more than five nodes is summarised as
/// `each of 25 nodes hears 13 or more`.
impl fmt::Display for Partition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.words)
    }
}

/// Formats blocked links as in a scenario: `n0 -> n1`, or `n0 <-> n1` if both directions are blocked.
/// Each link is a pair `(sender, receiver)`.
pub fn describe_links(pairs: &BTreeSet<(usize, usize)>, nodes: &NodeNames) -> Vec<String> {
    let links = pairs.iter().filter_map(|&(from, to)| {
        let both = pairs.contains(&(to, from));
        let arrow = if both { "<->" } else { "->" };
        (!both || from < to).then(|| format!("{} {arrow} {}", &nodes[from], &nodes[to]))
    });
    links.collect()
}

fn sides(senders: &[FixedBitSet]) -> Option<Vec<FixedBitSet>> {
    let mut sides: Vec<FixedBitSet> = vec![];
    for side in senders {
        if !sides.contains(side) {
            sides.push(side.clone());
        }
    }
    let members: usize = sides.iter().map(|side| side.count_ones(..)).sum();
    sides.sort_by_key(|side| (side.count_ones(..), side.minimum()));
    (members == senders.len()).then_some(sides)
}

fn set(nodes: usize, members: &[usize]) -> FixedBitSet {
    let mut set = FixedBitSet::with_capacity(nodes);
    set.extend(members.iter().copied());
    set
}

fn names(nodes: &NodeNames, members: &FixedBitSet) -> String {
    let names: Vec<&str> = members.ones().map(|node| &nodes[node]).collect();
    names.join(" ")
}

fn describe_senders(nodes: &NodeNames, senders: &[FixedBitSet]) -> String {
    let hears = |(node, senders): (usize, &FixedBitSet)| {
        format!("{} hears {}", &nodes[node], names(nodes, senders))
    };
    senders.iter().enumerate().map(hears).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_partition_can_be_described() {
        let described = |pairs: &[(usize, usize)]| {
            let nodes = NodeNames::numbered(3);
            let partition = Partition::blocking(0, &nodes, pairs.iter().copied());
            (partition.shape, partition.to_string())
        };
        let all_apart = [(0, 1), (1, 0), (0, 2), (2, 0), (1, 2), (2, 1)];
        assert_eq!(described(&all_apart), (PartitionShape::Other, "n0 | n1 | n2".into()));
        assert_eq!(described(&all_apart[..4]), (PartitionShape::One, "n0 | n1 n2".into()));
        let one_way = "n0 hears n0 n1 n2, n1 hears n1 n2, n2 hears n0 n1 n2";
        assert_eq!(described(&[(0, 1)]).1, one_way);
    }

    #[test]
    fn irregular_partitions_have_the_shape_other() {
        let shape = |nodes, pairs: &[(usize, usize)]| {
            Partition::blocking(0, &NodeNames::numbered(nodes), pairs.iter().copied()).shape
        };
        // With nine nodes, the named shapes cut off 1, 2 or 4 nodes. No named shape cuts off 3.
        let apart = |size: usize| {
            let pairs =
                (0..size).flat_map(|one| (size..9).flat_map(move |two| [(one, two), (two, one)]));
            shape(9, &pairs.collect::<Vec<_>>())
        };
        assert_eq!(apart(1), PartitionShape::One);
        assert_eq!(apart(2), PartitionShape::MinorityThird);
        assert_eq!(apart(3), PartitionShape::Other);
        assert_eq!(apart(4), PartitionShape::Majority);
        // In a ring of five, at least three nodes reach each node.
        assert_eq!(shape(5, &[(1, 0), (2, 0)]), PartitionShape::MajoritiesRing);
        assert_eq!(shape(5, &[(1, 0), (2, 0), (3, 0)]), PartitionShape::Other);
    }
}
