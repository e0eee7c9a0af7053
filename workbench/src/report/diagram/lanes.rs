//! Orders the lanes of a diagram. A *lane* is the horizontal lifeline of a node or service. This module also finds the
//! *walls*: a wall is a line between two adjacent lanes whose nodes are on different sides of a partition.

use std::collections::BTreeSet;

use world::compact::CollectCompact;
use world::endpoint::Endpoint;
use world::names::NodeNames;
use world::record::partitions::PartitionRecord;
use world::service::Service;

/// The lifelines, from top to bottom: nodes first, then services.
pub struct Lanes<'a> {
    names: &'a NodeNames,
    nodes: Vec<usize>,
    services: Vec<Service>,
}

impl<'a> Lanes<'a> {
    /// Orders the lanes so that nodes that can reach each other during a partition are adjacent, where possible.
    pub fn new(
        names: &'a NodeNames,
        nodes: &BTreeSet<usize>,
        services: &BTreeSet<Service>,
        partitions: &[&PartitionRecord],
    ) -> Lanes<'a> {
        let mut order: Vec<usize> = nodes.iter().copied().collect();
        let sided: Vec<&PartitionRecord> =
            partitions.iter().copied().filter(|partition| has_two_sides(partition)).collect();
        match partitions.iter().find_map(|partition| ring(partition, names, nodes)) {
            Some(ring) if sided.is_empty() => order = ring,
            _ => order.sort_by_key(|&node| (place(&names[node], &names[0], &sided), node)),
        }
        Lanes { names, nodes: order, services: services.iter().copied().collect() }
    }

    pub fn count(&self) -> usize {
        self.nodes.len() + self.services.len()
    }

    /// The names of the lanes, from top to bottom.
    pub fn names(&self) -> impl Iterator<Item = &'a str> {
        let nodes = self.nodes.iter().map(|&node| &self.names[node]);
        nodes.chain(self.services.iter().map(|service| service.name()))
    }

    /// The lane of a node or service, if it has one.
    pub fn lane(&self, end: Endpoint) -> Option<usize> {
        match end {
            Endpoint::Node(node) => self.nodes.iter().position(|&other| other == node),
            Endpoint::Service(service) => {
                let place = self.services.iter().position(|&other| other == service);
                place.map(|place| self.nodes.len() + place)
            }
            Endpoint::Client(_) => None,
        }
    }

    /// The lanes that have a wall below them. Empty unless `partition` has exactly two sides.
    pub fn walls(&self, partition: &PartitionRecord) -> Vec<usize> {
        if !has_two_sides(partition) {
            return vec![];
        }
        let name = |lane: usize| &self.names[self.nodes[lane]];
        let apart = |lane: &usize| partition.cuts(name(*lane), name(lane + 1));
        (0..self.nodes.len().saturating_sub(1)).filter(apart).collect()
    }
}

/// Whether the partition splits the nodes into two sides. In that case, each node blocks exactly the other side.
/// For example, the partition `a b | c` has `blocked = {a: [c], b: [c], c: [a, b]}`.
fn has_two_sides(partition: &PartitionRecord) -> bool {
    let sets: BTreeSet<&Vec<String>> = partition.blocked.values().collect_compact();
    let members = sets.iter().map(|set| set.len()).sum::<usize>();
    sets.len() == 2 && members == partition.blocked.len()
}

/// A node's sort key, which keeps nodes on the same side of a partition together where possible.
///
/// Each partition puts the node on side 0 or 1, so two partitions give four groups of nodes. The groups are sorted in
/// Gray code order: 00, 01, 11, 10. That way, only one partition separates each group from the next.
fn place(node: &str, first: &str, partitions: &[&PartitionRecord]) -> Vec<bool> {
    let mut mirrored = false;
    let side = |partition: &&PartitionRecord| {
        // Side 0 is the side of the cluster's first node, even if that node has no lane.
        let far = partition.cuts(node, first) != mirrored;
        mirrored = far;
        far
    };
    partitions.iter().map(side).collect()
}

/// The nodes in ring order. `None` unless `partition` is a ring, where each node receives only from its two neighbours.
fn ring(
    partition: &PartitionRecord,
    names: &NodeNames,
    nodes: &BTreeSet<usize>,
) -> Option<Vec<usize>> {
    let all = 0..partition.blocked.len();
    let receives =
        |node: usize, other: usize| node != other && !partition.cuts(&names[node], &names[other]);
    let is_named = |node: usize| partition.blocked.contains_key(&names[node]);
    let receives_from_two =
        |node: usize| all.clone().filter(|&other| receives(node, other)).count() == 2;
    if all.is_empty() || !all.clone().all(|node| is_named(node) && receives_from_two(node)) {
        return None;
    }
    let mut ring = vec![0];
    while let Some(next) =
        all.clone().find(|&next| receives(ring[ring.len() - 1], next) && !ring.contains(&next))
    {
        ring.push(next);
    }
    let is_whole = ring.len() == all.len();
    ring.retain(|node| nodes.contains(node));
    is_whole.then_some(ring)
}

#[cfg(test)]
mod tests {
    use world::network::partition::{Partition, PartitionShape};
    use world::random;
    use world::record::partitions::PartitionSpan;
    use world::time::Time;

    use super::*;

    fn partition(shape: PartitionShape, nodes: usize, seed: u64) -> PartitionRecord {
        let (names, mut rng) = (NodeNames::numbered(nodes), random::generator(seed, "test"));
        let partition = Partition::of_shape(0, shape, &names, &mut rng);
        PartitionRecord::from(&PartitionSpan { partition, from: Time::ZERO, until: None })
    }

    fn lanes<'a>(names: &'a NodeNames, partitions: &[&PartitionRecord]) -> Lanes<'a> {
        Lanes::new(names, &(0..names.count()).collect(), &BTreeSet::new(), partitions)
    }

    #[test]
    fn each_side_stays_together() {
        use PartitionShape::{Majority, One};
        for (shape, nodes) in [(One, 5), (Majority, 5), (Majority, 25)] {
            let names = NodeNames::numbered(nodes);
            for seed in 0..20 {
                let partition = partition(shape, nodes, seed);
                let walls = lanes(&names, &[&partition]).walls(&partition);
                assert_eq!(walls.len(), 1, "{}", partition.sides);
            }
        }
    }

    #[test]
    fn two_partitions_have_three_walls_at_most() {
        let names = NodeNames::numbered(5);
        for seed in 0..20 {
            let [first, second] =
                [seed, seed + 100].map(|seed| partition(PartitionShape::Majority, 5, seed));
            let lanes = lanes(&names, &[&first, &second]);
            assert_eq!(lanes.walls(&first).len(), 1, "{}", first.sides);
            assert!(lanes.walls(&second).len() <= 2, "{}, {}", first.sides, second.sides);
        }
    }

    #[test]
    fn a_ring_keeps_neighbours_adjacent_and_has_no_wall() {
        for nodes in 4..=5 {
            let names = NodeNames::numbered(nodes);
            for seed in 0..20 {
                let partition = partition(PartitionShape::MajoritiesRing, nodes, seed);
                let lanes = lanes(&names, &[&partition]);
                assert!(lanes.walls(&partition).is_empty());
                for &[one, other] in lanes.nodes.array_windows() {
                    let [one, other] = [one, other].map(|node| &names[node]);
                    assert!(!partition.cuts(one, other), "{}", partition.sides);
                }
            }
        }
    }

    #[test]
    fn an_empty_partition_has_no_wall_and_hidden_nodes_have_no_lane() {
        let names = NodeNames::numbered(3);
        let none = partition(PartitionShape::MinorityThird, 3, 1);
        let lanes = Lanes::new(&names, &[1, 2].into(), &BTreeSet::new(), &[&none]);
        assert_eq!(lanes.nodes, [1, 2]);
        assert!(lanes.walls(&none).is_empty());
        let lane = |node| lanes.lane(Endpoint::Node(node));
        assert_eq!((lane(2), lane(0)), (Some(1), None));
    }
    #[test]
    fn services_come_last_and_behind_no_wall() {
        let names = NodeNames::numbered(5);
        let services = [Service::LinTso, Service::SeqKv].into();
        for seed in 0..20 {
            let partition = partition(PartitionShape::Majority, 5, seed);
            let lanes = Lanes::new(&names, &(0..5).collect(), &services, &[&partition]);
            let shown: Vec<&str> = lanes.names().skip(5).collect();
            assert_eq!(shown, ["seq-kv", "lin-tso"]);
            assert_eq!(lanes.lane(Endpoint::Service(Service::LinTso)), Some(6));
            assert_eq!(lanes.walls(&partition).len(), 1, "{}", partition.sides);
        }
    }
}
