//! Shows a transaction whose reads no order explains, with the writers that could have caused that.

use std::collections::BTreeSet;

use super::describe::Explainer;
use crate::json::value::JsonValue;
use crate::record::partitions::PartitionRecord;
use crate::time::Time;
use crate::workload::explanation::{Cited, Focus, FocusMessages, Paragraph, Reason};

#[derive(Debug)]
pub struct UnexplainedReads {
    /// A line for each transaction. The reader comes first.
    lines: Vec<String>,
    /// The node and the start of each transaction.
    requests: Vec<(String, Time)>,
    cited: Vec<Cited>,
}

impl UnexplainedReads {
    /// `reader` is the index of the transaction.
    pub fn new(reader: usize, explainer: &Explainer) -> UnexplainedReads {
        let transactions = explainer.transactions;
        let shown =
            transactions.all[reader].steps().iter().filter_map(|step| step.shown()).flatten();
        let mut writers: BTreeSet<usize> = BTreeSet::new();
        writers.extend(shown.filter_map(|value| transactions.known.values[*value].writer));
        writers.remove(&reader);

        let mut reads = UnexplainedReads { lines: vec![], requests: vec![], cited: vec![] };
        for (index, number) in [reader].into_iter().chain(writers).zip(1..) {
            let transaction = explainer.transaction(index, number);
            reads.lines.push(transaction.in_words());
            reads.requests.push(transaction.request());
            reads.cited.push(Cited::Operation(transaction.invoked));
        }
        reads
    }
}

impl Reason for UnexplainedReads {
    fn noun(&self) -> &'static str {
        "unexplained read"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(&serde_json::json!({"transactions": self.lines}))
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let heading = "No order of whole transactions produces what T1 read".to_owned();
        let mut paragraph = Paragraph::new(heading, self.requests[0].1);
        paragraph.lines.clone_from(&self.lines);
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = "the unexplained read".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(self.requests.clone()) }
    }

    fn cited(&self) -> Vec<Cited> {
        self.cited.clone()
    }
}
