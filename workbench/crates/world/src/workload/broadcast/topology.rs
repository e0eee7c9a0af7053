//! Broadcast topologies: the neighbours that the workbench assigns to each node.

use std::collections::BTreeMap;

use clap::ValueEnum;
use serde::Serialize;
use serde_json::{Value as Json, json};

use crate::compact::CollectCompact;
use crate::names::NodeNames;

/// Decides which neighbours each node is given in the `topology` message (`--topology`).
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Topology {
    /// Rows and columns: neighbours above, below, left and right.
    #[default]
    Grid,
    /// A chain: neighbours are the previous node and the next node.
    Line,
    /// A tree in which every node has up to two children.
    #[value(alias = "tree2")]
    Tree,
    /// A tree in which every node has up to three children.
    Tree3,
    /// A tree in which every node has up to four children.
    Tree4,
    /// Everyone is everyone's neighbour.
    Total,
}

impl Topology {
    /// Each node's neighbours in a cluster of size `nodes`, in ascending order.
    pub fn neighbours(self, nodes: usize) -> Vec<Vec<usize>> {
        let side = (1..).find(|side| side * side >= nodes).unwrap_or(1);
        let linked = |low: usize, high: usize| match self {
            Topology::Grid => high == low + side || (high == low + 1 && !high.is_multiple_of(side)),
            Topology::Line => high == low + 1,
            Topology::Tree => (high - 1) / 2 == low,
            Topology::Tree3 => (high - 1) / 3 == low,
            Topology::Tree4 => (high - 1) / 4 == low,
            Topology::Total => true,
        };
        let is_neighbour =
            |one: usize, other: usize| one != other && linked(one.min(other), one.max(other));
        (0..nodes)
            .map(|one| (0..nodes).filter(|&other| is_neighbour(one, other)).collect())
            .collect()
    }

    /// Each node's neighbours, by name: `{"n0": ["n1", "n3"], …}`.
    pub fn by_name(self, nodes: &NodeNames) -> BTreeMap<&str, Vec<&str>> {
        let neighbours = self.neighbours(nodes.count()).into_iter().enumerate();
        neighbours
            .map(|(node, of)| (&nodes[node], of.into_iter().map(|node| &nodes[node]).collect()))
            .collect_compact()
    }

    /// The message for each node: `{"type": "topology", "topology": {"n0": ["n1", "n3"], …}}`.
    pub fn message(self, nodes: &NodeNames) -> Json {
        json!({"type": "topology", "topology": self.by_name(nodes)})
    }
}

#[cfg(test)]
mod tests {
    use super::Topology;

    #[test]
    fn a_grid_is_as_wide_as_the_square_root_rounded_up() {
        // n0 n1 n2
        // n3 n4
        let neighbours = Topology::Grid.neighbours(5);
        assert_eq!(neighbours, [vec![1, 3], vec![0, 2, 4], vec![1], vec![0, 4], vec![1, 3]]);
        assert_eq!(Topology::Grid.neighbours(16)[5], [1, 4, 6, 9], "four rows of four");
    }

    #[test]
    fn trees_lines_and_full_meshes_link_the_expected_nodes() {
        assert_eq!(Topology::Line.neighbours(3), [vec![1], vec![0, 2], vec![1]]);
        assert_eq!(Topology::Total.neighbours(3), [vec![1, 2], vec![0, 2], vec![0, 1]]);
        let tree = Topology::Tree.neighbours(6);
        assert_eq!(tree[0], [1, 2]);
        assert_eq!(tree[1], [0, 3, 4]);
        assert_eq!(tree[2], [0, 5]);
        let tree = Topology::Tree3.neighbours(8);
        assert_eq!(tree[0], [1, 2, 3]);
        assert_eq!(tree[1], [0, 4, 5, 6]);
        assert_eq!(tree[2], [0, 7]);
        assert_eq!(Topology::Tree4.neighbours(6)[0], [1, 2, 3, 4]);
        assert_eq!(Topology::Grid.neighbours(1), [vec![0; 0]]);
    }
}
