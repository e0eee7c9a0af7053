//! Finds the shortest cycle of each kind in a dependency graph.

use std::collections::BTreeSet;

use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use petgraph::visit::EdgeRef;

use super::anomaly::CycleKind::*;
use super::anomaly::{CycleKind, TransactionOrder};
use super::graph::{Graph, Relation};
use crate::compact::CollectCompact;

/// The search for a shortest cycle gives up after following this many edges. For most kinds of cycle, a separate fast
/// test still tells us whether a cycle exists. There is no such test for [`OneOverwritten`], so we may miss that kind.
const MAX_EDGES: usize = 1_000_000;

/// A cycle's kind, and which ordering edges it uses: process order, real-time order, or neither (`None`).
pub type CycleName = (CycleKind, Option<TransactionOrder>);

/// The cycles of a graph.
#[derive(Debug, Default)]
pub struct Cycles {
    /// The shortest cycle of each kind in each strongly connected component. A cycle is a list of transactions, and
    /// comes with the kind that was searched for.
    ///
    /// Redundant kinds are omitted. For example, every `Writes` cycle is also a `Flow` cycle. So if we find a `Writes`
    /// cycle in a component, we don't search that component for a `Flow` cycle.
    pub found: Vec<(Vec<usize>, CycleName)>,
    /// The kinds of cycle that are proven to exist, with or without an example.
    pub exist: BTreeSet<CycleName>,
    /// Whether a search reached its limit, and so may have missed a [`OneOverwritten`] cycle.
    pub is_cut_short: bool,
}

/// Finds the cycles in `graph`, which must include the edges of `order`. Nodes `0..transactions` are the transactions.
///
/// Two transactions may be linked by several kinds of edge, so one list of transactions can match several kinds of
/// cycle. The caller's `name` function decides which kind the list counts as, given the kind that is searched for.
pub fn find(
    graph: &Graph,
    transactions: usize,
    order: Option<TransactionOrder>,
    name: &dyn Fn(&[usize], CycleName) -> CycleName,
) -> Cycles {
    let mut cycles = Cycles::default();
    let mut components = kosaraju_scc(graph);
    // Besides transactions, the graph has helper nodes called junctions. No path leads from a transaction back to
    // itself through junctions alone, so a component with several nodes has at least two transactions.
    components.retain(|nodes| nodes.len() > 1);
    components.iter_mut().for_each(|nodes| nodes.sort());
    components.sort();
    let mut indices = vec![None; graph.node_count()];
    for nodes in components {
        for (index, node) in nodes.iter().enumerate() {
            indices[node.index()] = Some(index);
        }
        Component::new(graph, transactions, &nodes, &indices).search(order, name, &mut cycles);
        nodes.iter().for_each(|node| indices[node.index()] = None);
    }
    cycles
}

/// A strongly connected component of the graph.
struct Component<'a> {
    /// The component's nodes, as sorted indices into the whole graph.
    nodes: &'a [NodeIndex],
    /// How many of the nodes are transactions. The rest are junctions (see [`Graph`]).
    transactions: usize,
    /// Each node's outgoing edges, as a target and a relation.
    edges: Vec<Vec<(usize, Option<Relation>)>>,
}

impl<'a> Component<'a> {
    fn new(
        graph: &Graph,
        transactions: usize,
        nodes: &'a [NodeIndex],
        indices: &[Option<usize>],
    ) -> Component<'a> {
        let inside = |node: &NodeIndex| {
            let edges = graph.edges(*node);
            let edges =
                edges.filter_map(|edge| Some((indices[edge.target().index()]?, *edge.weight())));
            let mut edges: Vec<_> = edges.collect();
            edges.sort();
            edges.dedup();
            edges
        };
        Component {
            nodes,
            transactions: nodes.partition_point(|node| node.index() < transactions),
            edges: nodes.iter().map(inside).collect(),
        }
    }

    /// Searches for each kind of cycle, most serious first. Then searches again with the edges of `order` included.
    fn search(
        &self,
        order: Option<TransactionOrder>,
        name: &dyn Fn(&[usize], CycleName) -> CycleName,
        cycles: &mut Cycles,
    ) {
        let mut found: Vec<CycleKind> = vec![];
        let orders = [None].into_iter().chain(order.map(Some));
        for (order, kind) in orders.flat_map(|order| CycleKind::ALL.map(|kind| (order, kind))) {
            if found.iter().any(|worse| worse.is_a(kind)) {
                continue;
            }
            let mut walk = Walk { kind, order, seen: vec![None; 2 * self.nodes.len()], edges: 0 };
            let starts = self.starts(&walk);
            if kind != OneOverwritten && !starts.is_empty() {
                cycles.exist.insert((kind, order));
            }
            let mut shortest: Option<Vec<usize>> = None;
            for start in starts {
                let below = shortest.as_ref().map_or(usize::MAX, Vec::len);
                if below <= 2 || walk.edges > MAX_EDGES {
                    cycles.is_cut_short |= kind == OneOverwritten && shortest.is_none();
                    break;
                }
                let cycle = walk.cycle(self, start, below);
                let is_named = |cycle: &Vec<usize>| {
                    kind <= Flow || name(cycle, (kind, order)) == (kind, order)
                };
                shortest = cycle.filter(is_named).or(shortest);
            }
            if let Some(cycle) = shortest {
                found.push(kind);
                cycles.found.push((cycle, (kind, order)));
            }
        }
    }

    /// The transactions from which `walk` should search. For [`OneOverwritten`], these are only candidates. For every
    /// other kind, each of them is known to be on a cycle of that kind.
    fn starts(&self, walk: &Walk) -> BTreeSet<usize> {
        let edges = self.edges.iter().enumerate();
        let edges =
            edges.flat_map(|(from, edges)| edges.iter().map(move |(to, by)| (from, *to, *by)));
        let can_start = |by: Option<Relation>| by.is_some() && walk.first(by).is_some();
        if walk.kind == OneOverwritten {
            return edges
                .filter(|(_, _, by)| can_start(*by))
                .map(|(from, _, _)| from)
                .collect_compact();
        }
        let moves = edges.clone().flat_map(|(from, to, by)| {
            let moves =
                [0, 1].map(|state| Some((2 * from + state, 2 * to + walk.next(state, by)?)));
            moves.into_iter().flatten()
        });
        let graph = DiGraph::<(), (), usize>::from_edges(moves);
        let mut components = vec![None; 2 * self.nodes.len()];
        for (number, nodes) in kosaraju_scc(&graph).into_iter().enumerate() {
            nodes.iter().for_each(|node| components[node.index()] = Some(number));
        }
        let is_on_a_cycle = |(from, to, by): &(usize, usize, Option<Relation>)| {
            let to =
                walk.first(*by).filter(|_| by.is_some()).map(|state| components[2 * to + state]);
            to.is_some_and(|to| to.is_some() && to == components[2 * from])
        };
        edges.filter(is_on_a_cycle).map(|(from, _, _)| from).collect_compact()
    }

    /// Lists the transactions on the path to `trail[at]`. Returns `None` if a transaction appears twice. The path then
    /// contains a shorter cycle of a more serious kind, which an earlier search has already covered.
    fn along(&self, trail: &[Stop], mut at: usize) -> Option<Vec<usize>> {
        let mut nodes = vec![trail[0].node];
        while at > 0 {
            let Stop { node, before, .. } = trail[at];
            nodes.extend((node < self.transactions).then_some(node));
            at = before;
        }
        nodes[1..].reverse();
        let is_simple = nodes.iter().collect_compact::<BTreeSet<usize>>().len() == nodes.len();
        is_simple.then(|| nodes.iter().map(|node| self.nodes[*node].index()).collect())
    }
}

/// A search for cycles of one kind.
///
/// A [`SomeOverwritten`] cycle can't have two read-write edges in a row, so the search tracks a *state*. In state 1,
/// the next edge must not be a read-write edge. State 0 has no such restriction.
struct Walk {
    kind: CycleKind,
    order: Option<TransactionOrder>,
    /// The visited set, indexed by node and state. An entry holds the start node of the last search that visited it,
    /// so the set doesn't need to be cleared between searches.
    seen: Vec<Option<usize>>,
    edges: usize,
}

/// A node that a search has reached.
struct Stop {
    node: usize,
    state: usize,
    /// The index of the previous stop in `trail`, the list of all stops so far.
    before: usize,
}

impl Walk {
    /// The state after the first edge, or `None` if the cycle can't start with that edge. If this kind of cycle needs a
    /// [`Relation::ReadWrite`] edge, the search always starts with one.
    fn first(&self, by: Option<Relation>) -> Option<usize> {
        match by {
            Some(Relation::ReadWrite) => match self.kind {
                Writes | Flow => None,
                SomeOverwritten => Some(1),
                OneOverwritten | Overwritten => Some(0),
            },
            _ if self.kind > Flow => None,
            _ => self.next(0, by),
        }
    }

    /// The state after another edge, or `None` if this kind of cycle can't include that edge.
    fn next(&self, state: usize, by: Option<Relation>) -> Option<usize> {
        match by {
            None => Some(state),
            Some(Relation::WriteWrite) => Some(0),
            Some(Relation::WriteRead) => (self.kind != Writes).then_some(0),
            Some(Relation::ReadWrite) => match self.kind {
                Writes | Flow | OneOverwritten => None,
                SomeOverwritten => (state == 0).then_some(1),
                Overwritten => Some(0),
            },
            Some(Relation::Ordered(_)) => self.order.map(|_| 0),
        }
    }

    /// Finds the shortest cycle through `start`, breadth first. `below` is an exclusive limit on the cycle's length.
    fn cycle(&mut self, component: &Component, start: usize, below: usize) -> Option<Vec<usize>> {
        let mut trail = vec![Stop { node: start, state: 0, before: 0 }];
        let mut level = vec![0];
        let mut length = 0;
        while !level.is_empty() && length < below {
            let mut next_level = vec![];
            let mut end = None;
            while let Some(at) = level.pop() {
                let Stop { node, state, .. } = trail[at];
                if at > 0 && self.seen[2 * node + state].replace(start) == Some(start) {
                    continue;
                }
                for &(to, by) in &component.edges[node] {
                    self.edges += 1;
                    let state = if at == 0 { self.first(by) } else { self.next(state, by) };
                    let Some(state) = state else { continue };
                    if to != start || state != 0 {
                        trail.push(Stop { node: to, state, before: at });
                        let level = if by.is_some() { &mut next_level } else { &mut level };
                        level.push(trail.len() - 1);
                    } else if by.is_none() {
                        return component.along(&trail, at);
                    } else {
                        end.get_or_insert(at);
                    }
                }
            }
            if let Some(end) = end.filter(|_| length + 1 < below) {
                return component.along(&trail, end);
            }
            length += 1;
            level = next_level;
        }
        None
    }
}
