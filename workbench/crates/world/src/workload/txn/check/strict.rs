//! The analysis that goes beyond Maelstrom's: it proves that a history satisfies a model, or that it doesn't.

use std::collections::BTreeMap;

use super::analysis::{Analysis, Dependencies, analyse_with};
use super::anomaly::{Anomaly, CycleKind, TransactionOrder};
use super::evidence::Evidence;
use super::graph::Version;
use super::judgement::order;
use super::rules::Rules;
use super::schedule::{self, Isolation, NoSchedule, WritePair, WriterOrder};
use super::transaction::Transactions;
use super::{inferred, lists, reads};
use crate::record::history::Kind;
use crate::workload::txn::model::Model;
use crate::workload::txn::objects::Objects;

/// Anomalies that the model forbids, each with its cases.
pub type Violations = BTreeMap<Anomaly, Vec<Evidence>>;

/// The analysis of a history for one model, including the anomalies that Maelstrom would miss.
#[derive(Debug)]
pub struct StrictAnalysis {
    pub analysis: Analysis,
    pub objects: Objects,
    pub model: Model,
    versions: Vec<Version>,
}

/// Whether some order of the writes satisfies the model.
pub enum OrderDecision {
    Satisfied(Isolation),
    /// The order that real time or process order forces on the writes has these violations.
    Inferred(Violations),
    /// Every order has a violation. These are the violations of a likely order.
    Assumed(Violations),
    /// No order explains the reads of the transaction with this index.
    Unexplained(usize),
    GivenUp,
    /// The model needs a check that is missing.
    Unchecked,
}

impl StrictAnalysis {
    pub fn new(mut transactions: Transactions, objects: Objects, model: Model) -> StrictAnalysis {
        if allows_dirty_reads(model) {
            // If dirty reads are allowed, a read doesn't prove that its writer committed.
            for unknown in transactions.all.iter_mut().filter(|one| one.kind == Kind::Info) {
                unknown.kind = Kind::Fail;
            }
        }
        let (mut analysis, versions) =
            analyse_with(Rules::Strict, transactions, objects, order(&[model]));
        let Analysis { transactions, anomalies, .. } = &mut analysis;
        anomalies.insert(Anomaly::UnwrittenValue, reads::unwritten(transactions));
        anomalies.insert(Anomaly::FutureRead, transactions.ok().filter_map(lists::early).collect());
        if objects == Objects::Lists {
            anomalies.insert(Anomaly::MisorderedAppend, lists::misordered(transactions));
        }
        for case in anomalies.remove(&Anomaly::Internal).unwrap_or_default() {
            let Evidence::Unexpected { read, .. } = case else { continue };
            match reads::ignored_write(transactions, read.transaction, objects == Objects::Lists) {
                Some(case) => anomalies.entry(Anomaly::IgnoredOwnWrite).or_default().push(case),
                None => anomalies.entry(Anomaly::NonRepeatableRead).or_default().push(case),
            }
        }
        anomalies.retain(|_, cases| !cases.is_empty());
        StrictAnalysis { analysis, objects, model, versions }
    }

    /// The analysis for another model. Only the search for cycles is repeated, and only if the order of transactions
    /// differs. Returns `None` if the two models disagree about which transactions have committed.
    pub fn for_model(mut self, model: Model) -> Option<StrictAnalysis> {
        if allows_dirty_reads(model) != allows_dirty_reads(self.model) {
            return None;
        }
        let has_other_graph = order(&[model]) != order(&[self.model]);
        self.model = model;
        if has_other_graph && self.analysis.contradiction.is_none() {
            let mut anomalies = std::mem::take(&mut self.analysis.anomalies);
            anomalies.retain(|anomaly, _| !Dependencies::reports(*anomaly));
            self.dependencies(&self.versions).check(&mut anomalies);
            self.analysis.anomalies = anomalies;
        }
        Some(self)
    }

    /// Gives back the transactions, unless the analysis has changed their outcomes.
    pub fn into_transactions(self) -> Option<Transactions> {
        (!allows_dirty_reads(self.model)).then_some(self.analysis.transactions)
    }

    /// The violations that the reads show directly.
    pub fn observed(&self) -> Violations {
        self.forbidden(self.analysis.anomalies.clone())
    }

    /// Whether the model needs [`Self::order_writes`]. Weak models accept any order that puts writers before their readers.
    pub fn needs_order(&self) -> bool {
        !Model::StrongReadCommitted.implies(self.model)
    }

    /// Finding no anomaly doesn't prove a model, because the reads show only part of the order of writes. This searches
    /// for the rest of that order.
    pub fn order_writes(&self, max_steps: u64) -> OrderDecision {
        let inferred = self.inferred();
        if !inferred.is_empty() {
            return OrderDecision::Inferred(inferred);
        }

        let has_snapshots = Model::StrongSnapshotIsolation.implies(self.model);
        let isolation = if has_snapshots { Isolation::Snapshot } else { Isolation::Serial };
        // Repeatable read differs from serializability only in predicate reads, which a history doesn't have.
        let needs_schedule =
            self.model.implies(Model::SnapshotIsolation) || self.model == Model::RepeatableRead;
        match self.schedule(isolation, max_steps) {
            Ok(()) => OrderDecision::Satisfied(isolation),
            Err(NoSchedule::GivenUp) => OrderDecision::GivenUp,
            Err(_) if !needs_schedule => OrderDecision::Unchecked,
            Err(NoSchedule::Cyclic(pairs)) => OrderDecision::Assumed(self.assuming(&pairs)),
            Err(NoSchedule::Unexplained(reader)) => OrderDecision::Unexplained(reader),
        }
    }

    /// The violations that appear once real time or process order has ordered the writes. That order follows only from
    /// models that also order a read before later writes.
    fn inferred(&self) -> Violations {
        let applies =
            self.objects == Objects::Registers && self.model.implies(Model::SnapshotIsolation);
        let Some(order) = order(&[self.model]).filter(|_| applies) else {
            return Violations::new();
        };
        let mut versions = self.versions.clone();
        inferred::add_overwriters(&self.analysis.transactions, &mut versions, order);
        self.cycles(&versions)
    }

    /// The violations that appear if each of the `pairs` was written in its given order.
    fn assuming(&self, pairs: &[WritePair]) -> Violations {
        let mut versions = self.versions.clone();
        for &[earlier, later] in pairs {
            versions[earlier].overwriters.extend(&self.versions[later].writers);
            versions[earlier].overwriters.sort_unstable();
        }
        self.cycles(&versions)
    }

    /// Searches for a schedule that explains every read.
    fn schedule(&self, isolation: Isolation, max_steps: u64) -> Result<(), NoSchedule> {
        let required = order(&[self.model]);
        let find = |order, writers, max_steps| {
            schedule::find(
                &Dependencies { order, ..self.dependencies(&self.versions) },
                isolation,
                writers,
                max_steps,
            )
        };
        // Most databases keep a stricter order than the model requires, and that order leaves far fewer choices.
        let [realtime, process] = [TransactionOrder::Realtime, TransactionOrder::Process].map(Some);
        let holds = |order, writers| find(order, writers, max_steps / 4).is_ok();
        if required < realtime
            && (holds(realtime, WriterOrder::Any) || holds(required, WriterOrder::Realtime))
            || required < process && holds(process, WriterOrder::Any)
        {
            return Ok(());
        }
        find(required, WriterOrder::Any, max_steps)
    }

    fn cycles(&self, versions: &[Version]) -> Violations {
        let mut anomalies = BTreeMap::new();
        self.dependencies(versions).check(&mut anomalies);
        self.forbidden(anomalies)
    }

    fn dependencies<'a>(&'a self, versions: &'a [Version]) -> Dependencies<'a> {
        let transactions = &self.analysis.transactions;
        let order = order(&[self.model]);
        Dependencies { transactions, versions, objects: self.objects, order, rules: Rules::Strict }
    }

    fn forbidden(&self, mut found: Violations) -> Violations {
        found.retain(|anomaly, _| {
            *anomaly == Anomaly::UnwrittenValue || anomaly.is_forbidden_by(self.model)
        });
        // These anomalies also form cycles on a single key, which must not be reported again as skews.
        let causes = [Anomaly::LostUpdate, Anomaly::NonRepeatableRead, Anomaly::IntermediateRead];
        if causes.iter().any(|cause| found.contains_key(cause)) {
            let key = |step| self.analysis.transactions.micro_operation(step).key;
            let has_two_keys = |case: &Evidence| match case {
                Evidence::Cycle(links) => {
                    links.iter().any(|link| key(link.before) != key(links[0].before))
                }
                _ => true,
            };
            found.retain(|anomaly, cases| {
                if matches!(anomaly, Anomaly::Cycle(kind, None) if *kind > CycleKind::Flow) {
                    cases.retain(has_two_keys);
                }
                !cases.is_empty()
            });
        }
        found
    }
}

fn allows_dirty_reads(model: Model) -> bool {
    !model.implies(Model::ReadCommitted)
}
