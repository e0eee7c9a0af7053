//! Analyses a history of transactions, and collects the anomalies with their evidence.

use std::collections::BTreeMap;

use super::anomaly::{Anomaly, CycleKind, TransactionOrder};
use super::cycles::CycleName;
use super::evidence::{Contradiction, Dependency, Evidence, Findings};
use super::graph::{Graph, Relation, Version};
use super::rules::Rules;
use super::transaction::{Access, StepId, Transactions};
use super::{cycles, graph, lists, registers};
use crate::record::history::History;
use crate::workload::txn::objects::Objects;

/// All anomalies in a history, whether or not the chosen consistency models forbid them.
#[derive(Debug)]
pub struct Analysis {
    pub transactions: Transactions,
    /// Each anomaly with its evidence.
    pub anomalies: BTreeMap<Anomaly, Vec<Evidence>>,
    /// Set if the replies violate the checker's assumptions, so that no consistency model can be checked.
    pub contradiction: Option<Contradiction>,
}

/// Finds the anomalies in `history`. `order` adds process or real-time edges to the dependency graph.
pub fn analyse(history: &History, objects: Objects, order: Option<TransactionOrder>) -> Analysis {
    let transactions = Transactions::of(history, objects == Objects::Lists);
    analyse_with(Rules::Maelstrom, transactions, objects, order).0
}

/// Like [`analyse`], with a choice of rules. Also returns the versions of the keys.
pub fn analyse_with(
    rules: Rules,
    transactions: Transactions,
    objects: Objects,
    order: Option<TransactionOrder>,
) -> (Analysis, Vec<Version>) {
    let findings = match objects {
        Objects::Registers => registers::check(&transactions, rules),
        Objects::Lists => lists::check(&transactions, rules),
    };
    let mut anomalies = BTreeMap::new();
    let (contradiction, versions) = match findings {
        Ok(Findings { anomalies: found, versions }) => {
            let found = found.into_iter().filter(|(_, cases)| !cases.is_empty());
            anomalies.extend(found);
            let transactions = &transactions;
            Dependencies { transactions, versions: &versions, objects, order, rules }
                .check(&mut anomalies);
            (None, versions)
        }
        Err(contradiction) => (Some(contradiction), vec![]),
    };
    (Analysis { transactions, anomalies, contradiction }, versions)
}

/// Everything that determines the dependency graph.
pub struct Dependencies<'a> {
    pub transactions: &'a Transactions,
    pub versions: &'a [Version],
    pub objects: Objects,
    pub order: Option<TransactionOrder>,
    pub rules: Rules,
}

impl Dependencies<'_> {
    pub fn graph(&self) -> Graph {
        graph::build(self.transactions, self.versions, self.objects, self.order, self.rules)
    }

    /// Adds the graph's cycles to `anomalies`. Also adds an anomaly if the graph is empty, or if the search gave up.
    pub fn check(&self, anomalies: &mut BTreeMap<Anomaly, Vec<Evidence>>) {
        let graph = self.graph();
        let is_ordered = self.order == Some(TransactionOrder::Realtime)
            && self.transactions.ok().next().is_some();
        if !is_ordered && graph.edge_weights().all(Option::is_none) {
            anomalies.insert(Anomaly::EmptyGraph, vec![Evidence::Certain]);
        }
        let name_of = |cycle: &[usize], wanted| name(&self.links(cycle, wanted));
        let cycles = cycles::find(&graph, self.transactions.all.len(), self.order, &name_of);
        for (cycle, wanted) in cycles.found {
            let links = self.links(&cycle, wanted);
            let (kind, order) = name(&links);
            let anomaly = Anomaly::Cycle(kind, order);
            anomalies.entry(anomaly).or_default().push(Evidence::Cycle(links));
        }
        for (kind, order) in cycles.exist {
            let anomaly = Anomaly::CycleExists(kind, order);
            let is_ruled_out = |model| anomalies.keys().any(|found| found.is_forbidden_by(model));
            if !anomaly.forbidden_by().iter().copied().all(is_ruled_out) {
                anomalies.insert(anomaly, vec![Evidence::Certain]);
            }
        }
        if cycles.is_cut_short {
            anomalies.insert(Anomaly::SearchLimit, vec![Evidence::Certain]);
        }
    }

    /// Whether this is one of the anomalies that [`Self::check`] adds.
    pub fn reports(anomaly: Anomaly) -> bool {
        use Anomaly::{Cycle, CycleExists, EmptyGraph, SearchLimit};
        matches!(anomaly, Cycle(..) | CycleExists(..) | EmptyGraph | SearchLimit)
    }

    fn links(&self, cycle: &[usize], wanted: CycleName) -> Vec<Dependency> {
        let next = cycle.iter().cycle().skip(1);
        cycle
            .iter()
            .zip(next)
            .filter_map(|(before, after)| self.link(*before, *after, wanted))
            .collect()
    }

    /// The dependency from `before` to `after`, if any. If there are several dependencies, picks the one that Elle
    /// (Jepsen's transaction checker) would report. The strict rules prefer one that fits the wanted kind of cycle.
    fn link(&self, before: usize, after: usize, (kind, order): CycleName) -> Option<Dependency> {
        let mut links = vec![];
        for (step, operation) in self.transactions.all[before].steps().iter().enumerate() {
            let id = StepId { transaction: before, step };
            let mut add = |relation, own: &[StepId], others: &[StepId]| {
                let first = others.partition_point(|other| other.transaction < after);
                let other = others.get(first).filter(|other| other.transaction == after);
                if let Some(&after) = other.filter(|_| own.binary_search(&id).is_ok()) {
                    links.push(Dependency { relation, before: id, after });
                }
            };
            match &operation.access {
                Access::Write(value) => {
                    let Version { writers, readers, overwriters } = &self.versions[*value];
                    add(Relation::WriteRead, writers, readers);
                    add(Relation::WriteWrite, writers, overwriters);
                }
                Access::Read(shown) => {
                    let version = self.transactions.known.version(operation.key, shown);
                    let Version { readers, overwriters, .. } = &self.versions[version];
                    add(Relation::ReadWrite, readers, overwriters);
                }
            }
        }
        if self.rules == Rules::Strict {
            let is_ordered = order.is_some() && self.ordered(before, after).is_some();
            links.retain(|link| match link.relation {
                Relation::ReadWrite => kind > CycleKind::Flow && !is_ordered,
                Relation::WriteRead => kind > CycleKind::Writes,
                _ => true,
            });
        }
        let is_later = |link: &Dependency| match (self.objects, link.relation) {
            (_, Relation::ReadWrite) => 2,
            (Objects::Registers, Relation::WriteWrite) | (Objects::Lists, Relation::WriteRead) => 1,
            _ => 0,
        };
        links
            .into_iter()
            .min_by_key(|link| (is_later(link), *link))
            .or_else(|| self.ordered(before, after))
    }

    /// The process or real-time edge from `before` to `after`, if that order is being checked.
    fn ordered(&self, before: usize, after: usize) -> Option<Dependency> {
        let [first, second] = [before, after].map(|index| &self.transactions.all[index]);
        let is_comparable =
            self.order == Some(TransactionOrder::Realtime) || first.process == second.process;
        let relation =
            Relation::Ordered(self.order.filter(|_| is_comparable && first.is_before(second))?);
        let id = |transaction| StepId { transaction, step: 0 };
        Some(Dependency { relation, before: id(before), after: id(after) })
    }
}

fn name(links: &[Dependency]) -> CycleName {
    let is_read = |link: &Dependency| link.relation == Relation::ReadWrite;
    let mut pairs = links.iter().zip(links.iter().cycle().skip(1));
    let kind = match links.iter().copied().filter(is_read).count() {
        0 if links.iter().any(|link| link.relation == Relation::WriteRead) => CycleKind::Flow,
        0 => CycleKind::Writes,
        1 => CycleKind::OneOverwritten,
        _ if pairs.any(|(link, next)| is_read(link) && is_read(next)) => CycleKind::Overwritten,
        _ => CycleKind::SomeOverwritten,
    };
    let orders = links.iter().filter_map(|link| match link.relation {
        Relation::Ordered(order) => Some(order),
        _ => None,
    });
    (kind, orders.max())
}
