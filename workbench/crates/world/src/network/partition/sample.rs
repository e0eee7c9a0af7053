//! Samples random partitions in Maelstrom's four shapes.

use fixedbitset::FixedBitSet;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

use super::{Partition, PartitionShape, describe_senders, names, set};
use crate::names::NodeNames;

const RANDOM_SHAPES: [PartitionShape; 4] = [
    PartitionShape::One,
    PartitionShape::MinorityThird,
    PartitionShape::Majority,
    PartitionShape::MajoritiesRing,
];

impl Partition {
    /// A random partition of `nodes`. All four shapes are equally likely.
    pub fn random(number: usize, nodes: &NodeNames, rng: &mut StdRng) -> Partition {
        let shape = RANDOM_SHAPES[rng.random_range(0..RANDOM_SHAPES.len() as u32) as usize];
        Partition::of_shape(number, shape, nodes, rng)
    }

    /// A random partition of `nodes` with the given shape. Panics if the shape is [`PartitionShape::Other`].
    pub fn of_shape(
        number: usize,
        shape: PartitionShape,
        nodes: &NodeNames,
        rng: &mut StdRng,
    ) -> Partition {
        let count = nodes.count();
        let mut order: Vec<usize> = (0..count).collect();
        order.shuffle(rng);
        let (senders, words) = match shape {
            PartitionShape::One => two_sides(nodes, &order, 1),
            PartitionShape::MinorityThird => two_sides(nodes, &order, (count - 1) / 3),
            PartitionShape::Majority => two_sides(nodes, &order, count / 2),
            PartitionShape::MajoritiesRing if count <= 5 => exact_ring(nodes, &order),
            PartitionShape::MajoritiesRing => linked_majorities(count, rng),
            PartitionShape::Other => unreachable!("a random partition never has this shape"),
        };
        Partition { number, shape, nodes: nodes.clone(), senders, words }
    }
}

/// Puts the first `size` nodes of `order` on one side, and the rest on the other.
fn two_sides(nodes: &NodeNames, order: &[usize], size: usize) -> (Vec<FixedBitSet>, String) {
    let (left, right) = order.split_at(size.min(order.len()));
    let [left, right] = [left, right].map(|side| set(order.len(), side));
    let senders = (0..order.len())
        .map(|node| if left.contains(node) { left.clone() } else { right.clone() })
        .collect();
    let sides = [&left, &right].map(|side| names(nodes, side));
    let words: Vec<&str> =
        sides.iter().map(String::as_str).filter(|side| !side.is_empty()).collect();
    (senders, words.join(" | "))
}

/// Builds a ring in which each node receives messages only from itself and its nearest neighbours. The node and those
/// neighbours form a bare majority.
fn exact_ring(nodes: &NodeNames, ring: &[usize]) -> (Vec<FixedBitSet>, String) {
    let majority = ring.len() / 2 + 1;
    let mut senders = vec![FixedBitSet::new(); ring.len()];
    for start in 0..ring.len() {
        let run: Vec<usize> =
            (start..start + majority).map(|index| ring[index % ring.len()]).collect();
        senders[run[majority / 2]] = set(ring.len(), &run);
    }
    let words = describe_senders(nodes, &senders);
    (senders, words)
}

/// Adds links until every node can receive messages from a majority. Each step picks the node with the fewest links,
/// and gives it a new neighbour. That neighbour also has as few links as possible.
fn linked_majorities(nodes: usize, rng: &mut StdRng) -> (Vec<FixedBitSet>, String) {
    let majority = nodes / 2 + 1;
    let mut senders: Vec<FixedBitSet> = (0..nodes).map(|node| set(nodes, &[node])).collect();
    let mut counts = vec![1; nodes];
    loop {
        // Shuffle before each search, so that ties are broken at random.
        let mut order: Vec<usize> = (0..nodes).collect();
        order.shuffle(rng);
        let least = order.iter().copied().min_by_key(|&node| counts[node]);
        let Some(least) = least.filter(|&node| counts[node] < majority) else { break };
        let unlinked = order.into_iter().filter(|&node| !senders[least].contains(node));
        let Some(other) = unlinked.min_by_key(|&node| counts[node]) else { break };
        for (receiver, sender) in [(least, other), (other, least)] {
            senders[receiver].insert(sender);
            counts[receiver] += 1;
        }
    }
    let words = format!("each of {nodes} nodes hears {majority} or more");
    (senders, words)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random;

    fn partitions(shape: PartitionShape, nodes: usize) -> impl Iterator<Item = Partition> {
        let sample = move |seed| {
            let mut rng = random::generator(seed, "test");
            Partition::of_shape(0, shape, &NodeNames::numbered(nodes), &mut rng)
        };
        (0..50).map(sample)
    }

    #[test]
    fn a_ring_is_described_in_the_order_of_the_nodes() {
        for partition in partitions(PartitionShape::MajoritiesRing, 5) {
            let words = partition.to_string();
            let hearers: Vec<_> = words.split(", ").map(|words| &words[..2]).collect();
            assert_eq!(hearers, ["n0", "n1", "n2", "n3", "n4"], "{words}");
        }
    }

    /// The sizes of a partition's sides, smallest first.
    fn sizes(partition: &Partition) -> Vec<usize> {
        for node in 0..partition.nodes() {
            assert!(partition.reachable_from(node, node), "n{node} reaches itself in {partition}");
        }
        partition.sides().expect("sides do not overlap").iter().map(Vec::len).collect()
    }

    #[test]
    fn the_sides_of_a_partition_have_the_sizes_of_its_shape() {
        for nodes in 3..=25 {
            for (shape, small) in [
                (PartitionShape::One, 1),
                (PartitionShape::MinorityThird, (nodes - 1) / 3),
                (PartitionShape::Majority, nodes / 2),
            ] {
                let expected: Vec<usize> =
                    [small, nodes - small].into_iter().filter(|&size| size > 0).collect();
                for partition in partitions(shape, nodes) {
                    assert_eq!(sizes(&partition), expected, "{shape:?} of {nodes}: {partition}");
                }
            }
        }
        assert!(
            partitions(PartitionShape::MinorityThird, 3).all(|of_three| sizes(&of_three) == [3])
        );
        assert!(partitions(PartitionShape::One, 1).all(|of_one| sizes(&of_one) == [1]));
    }

    #[test]
    fn every_node_can_be_cut_off() {
        for shape in RANDOM_SHAPES {
            let mut blocked_from_n0 = FixedBitSet::with_capacity(5);
            partitions(shape, 5).for_each(|partition| blocked_from_n0.extend(partition.blocked(0)));
            assert_eq!(
                names(&NodeNames::numbered(5), &blocked_from_n0),
                "n1 n2 n3 n4",
                "{shape:?}"
            );
        }
    }

    #[test]
    fn a_majorities_ring_gives_every_node_a_majority() {
        for nodes in 3..=25 {
            let majority = nodes / 2 + 1;
            for partition in partitions(PartitionShape::MajoritiesRing, nodes) {
                for (node, senders) in partition.senders.iter().enumerate() {
                    assert!(senders.contains(node), "n{node} hears itself: {partition}");
                    let count = senders.count_ones(..);
                    let most = if nodes <= 5 { majority } else { majority + 1 };
                    assert!(
                        (majority..=most).contains(&count),
                        "n{node} hears {count}: {partition}"
                    );
                    for (other, senders_of_other) in partition.senders.iter().enumerate() {
                        // Any two majorities overlap, so some node can reach both of these nodes.
                        assert!(
                            !senders.is_disjoint(senders_of_other),
                            "n{node}, n{other}: {partition}"
                        );
                        // With three nodes, links are one-way.
                        let both_ways = senders.contains(other) == senders_of_other.contains(node);
                        assert!(both_ways || nodes == 3, "n{node}, n{other}: {partition}");
                    }
                }
            }
        }
    }

    /// In a ring of three, a node needs only one neighbour for a majority. That neighbour is its predecessor.
    #[test]
    fn a_node_in_a_ring_is_reached_by_its_nearest_neighbours() {
        for (nodes, before, after) in [(3, 1, 0), (4, 1, 1), (5, 1, 1)] {
            let ring: Vec<usize> = (0..nodes).collect();
            let (senders, words) = exact_ring(&NodeNames::numbered(nodes), &ring);
            for (node, senders) in senders.iter().enumerate() {
                let run = (node + nodes - before..=node + nodes + after).map(|index| index % nodes);
                assert_eq!(*senders, set(nodes, &run.collect::<Vec<_>>()), "{words}");
            }
        }
    }

    #[test]
    fn each_node_in_a_small_ring_has_a_different_majority() {
        for nodes in 3..=5 {
            for partition in partitions(PartitionShape::MajoritiesRing, nodes) {
                for node in 0..nodes {
                    for other in 0..node {
                        assert_ne!(
                            partition.senders[node], partition.senders[other],
                            "{partition}"
                        );
                    }
                }
            }
        }
    }

    #[test]
    fn the_description_names_the_sides() {
        let words = |shape, nodes| {
            let mut rng = random::generator(1, "test");
            Partition::of_shape(0, shape, &NodeNames::numbered(nodes), &mut rng).to_string()
        };
        assert_eq!(words(PartitionShape::Majority, 5), "n3 n4 | n0 n1 n2");
        assert_eq!(words(PartitionShape::MinorityThird, 3), "n0 n1 n2", "no node is cut off");
        assert_eq!(
            words(PartitionShape::MajoritiesRing, 3),
            "n0 hears n0 n1, n1 hears n1 n2, n2 hears n0 n2"
        );
        assert_eq!(words(PartitionShape::MajoritiesRing, 7), "each of 7 nodes hears 4 or more");
    }

    #[test]
    fn a_partition_can_be_rebuilt_from_its_pairs() {
        for shape in RANDOM_SHAPES {
            for (nodes, drawn) in [4, 5, 7].map(|nodes| (nodes, partitions(shape, nodes))) {
                for drawn in drawn {
                    let names = NodeNames::numbered(nodes);
                    let described = Partition::blocking(0, &names, drawn.pairs());
                    assert_eq!(described.senders, drawn.senders);
                    // With fewer than seven nodes, `MinorityThird` cuts off one node, so the rebuilt partition is
                    // classified as `One`.
                    let is_one = shape == PartitionShape::MinorityThird && nodes < 7;
                    let expected = if is_one { PartitionShape::One } else { shape };
                    assert_eq!(described.shape, expected, "{drawn}");
                }
            }
        }
    }
}
