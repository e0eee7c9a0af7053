//! The explanation of an anomaly: its transactions, their steps, and the models that forbid it.

use serde::Serialize;

use crate::json::value::JsonValue;
use crate::record::partitions::PartitionRecord;
use crate::text::{joined, listed};
use crate::time::Time;
use crate::workload::explanation::{Cited, Focus, FocusMessages, Paragraph, Reason, TextBox};
use crate::workload::txn::check::anomaly::Anomaly;
use crate::workload::txn::model::Model;

/// An anomaly, and how it happened.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct AnomalyStory {
    /// The anomaly's name in Elle, Jepsen's transaction checker: `G1a`.
    pub anomaly: &'static str,
    /// The anomaly's common name: `aborted read`.
    #[serde(skip)]
    pub noun: &'static str,
    /// A sentence about the cause, which precedes the other sentences.
    #[serde(skip)]
    pub cause: Option<String>,
    /// A sentence about the dropped message behind a missing write, which ends the explanation.
    #[serde(skip)]
    pub dropped_write: Option<String>,
    #[serde(skip)]
    pub heading: String,
    /// See [`Paragraph::statement`].
    #[serde(skip)]
    pub statement: Option<String>,
    /// Which of the required models forbid the anomaly: `read-committed forbids this`.
    pub models: String,
    /// The transactions involved, which the sentences call `T1`, `T2`, and so on.
    pub transactions: Vec<StoryTransaction>,
    /// The sentences that describe what happened.
    pub sentences: Vec<String>,
    /// The final reads that the sentences mention.
    #[serde(skip)]
    pub final_reads: Vec<StoryTransaction>,
    /// The invocations of the reads from which the order of a cycle's writes was inferred.
    #[serde(skip)]
    pub ordering_reads: Vec<usize>,
    /// The keys that the transactions read or write.
    #[serde(skip)]
    pub keys: Vec<String>,
    /// The keys on which the anomaly happens.
    #[serde(skip)]
    pub deciding_keys: Vec<String>,
}

/// A transaction, as it appears in an explanation.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct StoryTransaction {
    /// The name that the sentences use, such as `T1`.
    pub name: String,
    /// The node that received the request.
    pub node: String,
    /// The index of the invocation in the history.
    #[serde(skip)]
    pub invoked: usize,
    /// When the client sent the request.
    pub asked: Time,
    /// `asked`, as the sentences write it.
    #[serde(skip)]
    pub when: String,
    /// How the transaction ended: `ok`, `fail` or `info`.
    pub outcome: &'static str,
    /// A description of each step, in order: `read key 5 = 2`.
    pub did: Vec<String>,
}

impl StoryTransaction {
    /// The node and the time of the request.
    pub fn request(&self) -> (String, Time) {
        (self.node.clone(), self.asked)
    }

    /// The label of the transaction: `T1, n0 at 0.012 s`.
    fn title(&self) -> String {
        let outcome = match self.outcome {
            "ok" => "",
            "fail" => ", failed",
            _ => ", outcome unknown",
        };
        format!("{}, {} at {}{outcome}", self.name, self.node, self.when)
    }

    /// The label and the steps: `T1, n0 at 0.012 s: read key 5 = 2`.
    pub fn in_words(&self) -> String {
        let did = match self.did.is_empty() {
            true => "the reply was empty".to_owned(),
            false => listed(self.did.iter()),
        };
        format!("{}: {did}", self.title())
    }
}

/// Says which of the `required` models forbid an anomaly, if any: `read-committed forbids this`.
pub fn prohibition(anomaly: Anomaly, required: &[Model], is_imported: bool) -> Option<String> {
    // An imported history is checked against one model at a time, and more strictly than by Elle.
    let models = required.iter().filter(|model| is_imported || anomaly.is_forbidden_by(**model));
    let names: Vec<String> = models.map(|model| model.name()).collect();
    let forbid = if names.len() == 1 { "forbids" } else { "forbid" };
    (!names.is_empty()).then(|| format!("{} {forbid} this", joined(names.iter(), "and")))
}

impl Reason for AnomalyStory {
    fn noun(&self) -> &'static str {
        self.noun
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let first = self.transactions.iter().map(|transaction| transaction.asked).min();
        let mut paragraph = Paragraph::new(self.heading.clone(), first.unwrap_or(Time::ZERO));
        paragraph.statement.clone_from(&self.statement);
        paragraph.lines.extend(self.cause.clone());
        // The transactions below show both lists, so a known cause is all that needs saying about them.
        if self.cause.is_none() || self.anomaly != Anomaly::IncompatibleOrder.name() {
            paragraph.lines.extend_from_slice(&self.sentences);
        }
        paragraph.lines.extend(self.transactions.iter().map(StoryTransaction::in_words));
        paragraph.lines.extend(self.dropped_write.clone());
        // Each sentence labels the arrow to the next box. In a cycle, the last arrow leads back to the first box.
        let mut arrows = self.sentences.iter().cloned();
        let boxes = self.transactions.iter().map(|transaction| TextBox {
            title: transaction.title(),
            lines: transaction.did.clone(),
            arrow: arrows.next(),
        });
        if self.transactions.len() > 1 {
            paragraph.boxes = boxes.collect();
        }
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = format!("the {}", self.noun);
        let requests = self.transactions.iter().map(StoryTransaction::request);
        Focus { words, messages: FocusMessages::AskedAt(requests.collect()) }
    }

    fn cited(&self) -> Vec<Cited> {
        let named = self.transactions.iter().map(|named| named.invoked);
        let named = named.chain(self.ordering_reads.iter().copied()).map(Cited::Operation);
        named.chain(self.final_reads.iter().map(|read| Cited::FinalRead(read.invoked))).collect()
    }

    fn keys(&self) -> Vec<String> {
        self.keys.clone()
    }

    fn deciding_keys(&self) -> Vec<String> {
        self.deciding_keys.clone()
    }

    fn suspects(&self) -> Vec<(String, Time)> {
        self.transactions.iter().chain(&self.final_reads).map(StoryTransaction::request).collect()
    }
}
