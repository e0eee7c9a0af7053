//! Describes an anomaly: a heading, the transactions involved, and sentences about the evidence.

mod altered;
mod dependency;
mod sentences;
mod story;

use std::collections::{BTreeMap, BTreeSet};

use self::story::{AnomalyStory, StoryTransaction, prohibition};
use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::text::abbreviated;
use crate::workload::imported::Notation;
use crate::workload::txn::check::anomaly::Anomaly;
use crate::workload::txn::check::evidence::Evidence;
use crate::workload::txn::check::transaction::{
    Access, KeyId, MicroOperation, StepId, Transactions, ValueId,
};
use crate::workload::txn::model::Model;
use crate::workload::txn::objects::Objects;

/// How many transactions an explanation shows, unless the user asks for all of them.
pub const MAX_TRANSACTIONS: usize = 8;

const UNCHECKED: &str = "not checked by Maelstrom";

/// Describes the anomalies in one history.
pub struct Explainer<'a> {
    pub nodes: &'a NodeNames,
    pub history: &'a History,
    pub notation: &'a Notation,
    pub transactions: &'a Transactions,
    pub objects: Objects,
    /// The models that the user has asked for.
    pub models: &'a [Model],
    pub max_transactions: usize,
    /// The elements that the current explanation must show, even when it abbreviates a list.
    pub decisive: BTreeSet<ValueId>,
}

impl Explainer<'_> {
    /// Describes how an anomaly happened. Returns `None` if `evidence` holds no example of the anomaly.
    pub fn describe(&mut self, anomaly: Anomaly, evidence: &Evidence) -> Option<AnomalyStory> {
        let mut involved = self.transactions.involved(evidence);
        if let Evidence::Diverged { .. } = evidence {
            // There are no dependencies between these writers, so number them by start time.
            involved.sort_by_key(|index| self.transactions.all[*index].invoked);
        }
        let named = &involved[..involved.len().min(self.max_transactions)];
        self.decisive = self.transactions.decisive(evidence, named);
        let sentences = self.sentences(anomaly, evidence, named)?;

        let noun = self.transactions.noun(anomaly, evidence, self.objects);
        let title = match evidence {
            Evidence::Diverged { key, .. } => format!("Nodes disagree on {}", self.key(*key)),
            _ => format!("The {noun}{}", anomaly.name_in_brackets()),
        };
        let (heading, statement, models) =
            match prohibition(anomaly, self.models, self.notation.is_imported()) {
                Some(models) => {
                    (format!("{title}: {models}"), self.statement(anomaly, evidence, noun), models)
                }
                None => {
                    let step = self.deciding_step(evidence).unwrap_or_default();
                    let statement = format!("{title}{step}");
                    (format!("{statement} ({UNCHECKED})"), Some(statement), UNCHECKED.to_owned())
                }
            };

        let transactions =
            named.iter().zip(1..).map(|(index, number)| self.transaction(*index, number));
        Some(AnomalyStory {
            anomaly: anomaly.name(),
            noun,
            cause: self.lost_write(evidence),
            dropped_write: None,
            heading,
            statement,
            models,
            transactions: transactions.collect(),
            sentences,
            final_reads: self.final_reads(evidence),
            ordering_reads: self.ordering_reads(evidence, named),
            keys: named.iter().flat_map(|index| self.keys_of(*index)).collect(),
            deciding_keys: self
                .transactions
                .deciding_keys(evidence)
                .into_iter()
                .map(|key| self.key_name(key))
                .collect(),
        })
    }

    /// Says in plain words what a client could notice. `None` if the anomaly's name says it as well.
    fn statement(&self, anomaly: Anomaly, evidence: &Evidence, noun: &str) -> Option<String> {
        if let Some(lost) = self.transactions.lost_element(evidence, self.objects) {
            let key = self.key(self.transactions.known.values[lost].key);
            return Some(format!(
                "the acknowledged append of {} to {key} was lost",
                self.value(lost)
            ));
        }
        Some(match evidence {
            Evidence::Cycle(_) => format!("the transactions fit into no order ({noun})"),
            Evidence::Seen { .. } if anomaly == Anomaly::AbortedRead => {
                "a transaction took effect although it had failed".to_owned()
            }
            Evidence::Kept { .. } => "a transaction took effect although it had failed".to_owned(),
            Evidence::Seen { .. } => "a read saw only a part of a transaction".to_owned(),
            Evidence::Unexpected { .. } => "a transaction contradicted its own steps".to_owned(),
            Evidence::Collision { key, .. } => {
                format!("transactions missed each other's update of {}", self.key(*key))
            }
            Evidence::Repeated { element, .. } => {
                format!("the append of {} took effect more than once", self.value(*element))
            }
            Evidence::Lists { key, .. } => {
                format!("two reads of {} contradict each other", self.key(*key))
            }
            _ => return None,
        })
    }

    /// Continues a title with the step that went wrong, if there is a single one: ` at n1, which read key 5 = null`.
    fn deciding_step(&self, evidence: &Evidence) -> Option<String> {
        let (Evidence::Missing { read: step, .. }
        | Evidence::Unexpected { read: step, .. }
        | Evidence::Unwritten(step)
        | Evidence::LostWrite { lost: step, .. }) = evidence
        else {
            return None;
        };
        let node = &self.nodes[self.transactions.all[step.transaction].node];
        Some(format!(" at {node}, which {}", self.did(*step)))
    }

    fn keys_of(&self, transaction: usize) -> impl Iterator<Item = String> {
        let steps = self.transactions.all[transaction].steps().iter();
        steps.map(|step| self.key_name(step.key))
    }

    /// Names the lost write behind `evidence`, if there is one.
    fn lost_write(&self, evidence: &Evidence) -> Option<String> {
        let lost = self.transactions.lost_element(evidence, self.objects)?;
        let (value, key) = (self.value(lost), self.key(self.transactions.known.values[lost].key));
        let append = format!("the append of {value} to {key} was acknowledged");
        Some(format!("A lost write: {append}, but the list continued without it"))
    }

    fn final_reads(&self, evidence: &Evidence) -> Vec<StoryTransaction> {
        let (Evidence::Diverged { reads, .. } | Evidence::LostWrite { reads, .. }) = evidence
        else {
            return vec![];
        };
        reads.iter().map(|read| self.transaction(read.transaction, 0)).collect()
    }

    /// Describes the transaction `index`, under the name `T{number}`.
    pub fn transaction(&self, index: usize, number: usize) -> StoryTransaction {
        let transaction = &self.transactions.all[index];
        let steps = 0..transaction.steps().len();
        let asked = self.history.events()[transaction.invoked].time;
        StoryTransaction {
            name: format!("T{number}"),
            node: self.nodes[transaction.node].to_owned(),
            invoked: transaction.invoked,
            asked,
            when: self.notation.time(asked),
            outcome: transaction.kind.name(),
            did: steps.map(|step| self.did(StepId { transaction: index, step })).collect(),
        }
    }

    /// Describes a step: `read key 5 = 2`, `wrote key 5 = 3` or `appended 3 to key 5`.
    pub fn did(&self, step: StepId) -> String {
        let kind = self.transactions.all[step.transaction].kind;
        let MicroOperation { key, access } = self.transactions.micro_operation(step);
        let name = self.key(*key);
        match (access, self.objects) {
            (Access::Read(_), _) if kind != Kind::Ok => format!("asked for {name}"),
            (Access::Read(shown), _) => format!("read {name} = {}", self.shown(*key, shown)),
            (Access::Write(value), Objects::Registers) => {
                format!("wrote {name} = {}", self.value(*value))
            }
            (Access::Write(value), Objects::Lists) => {
                format!("appended {} to {name}", self.value(*value))
            }
        }
    }

    fn wrote(&self) -> &'static str {
        if self.objects == Objects::Registers { "wrote" } else { "appended" }
    }

    fn key(&self, key: KeyId) -> String {
        format!("key {}", self.key_name(key))
    }

    fn key_name(&self, key: KeyId) -> String {
        self.notation.value(&self.transactions.known.keys[key].name)
    }

    fn value(&self, value: ValueId) -> String {
        self.notation.value(&self.transactions.known.values[value].name)
    }

    /// Formats the result of a read: `2`, `null` or `[1, 2]`.
    fn shown(&self, key: KeyId, shown: &[ValueId]) -> String {
        let mut seen = BTreeMap::new();
        // Keep at most two occurrences of an element, which is enough to show a duplicate.
        let is_decisive = |index: usize| {
            self.decisive.contains(&shown[index])
                && *seen.entry(shown[index]).and_modify(|times| *times += 1).or_insert(1) <= 2
        };
        let values = abbreviated(shown.len(), is_decisive, |index| self.value(shown[index]));
        let is_null = shown == [self.transactions.known.keys[key].initial];
        if self.objects == Objects::Registers || is_null { values } else { format!("[{values}]") }
    }
}
