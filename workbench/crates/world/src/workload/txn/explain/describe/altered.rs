//! Describes a reply that doesn't match its request, by quoting both.

use serde_json::value::RawValue;

use super::Explainer;
use crate::json::value::JsonValue;
use crate::text::{ID, abbreviated, cut};
use crate::workload::txn::check::replication::first_mismatch;

impl Explainer<'_> {
    /// Quotes a transaction's request and reply. Adds a sentence if the reply matches another transaction's request.
    pub(super) fn altered(&self, index: usize) -> Vec<String> {
        let transactions = self.transactions;
        let altered = &transactions.all[index];
        let mismatch = first_mismatch(&altered.requested, altered.steps());
        let quote = |event: Option<usize>| {
            let json = event.and_then(|event| self.history.events()[event].value.json());
            let steps: Vec<&RawValue> =
                json.as_ref().and_then(JsonValue::parse).unwrap_or_default();
            let step = |index: usize| cut(steps[index].get(), 2 * ID);
            format!("[{}]", abbreviated(steps.len(), |index| Some(index) == mismatch, step))
        };
        let mut sentences = vec![
            format!("T1's request was {}", quote(Some(altered.invoked))),
            format!("but its reply was {}", quote(altered.completed)),
        ];
        // No two requests write the same value to a key, so a write in the reply identifies the request it came from.
        let writer = altered.writes().find_map(|value| transactions.known.values[value].writer);
        if let Some(other) = writer.map(|writer| &transactions.all[writer])
            && first_mismatch(&other.requested, altered.steps()).is_none()
        {
            let (node, at) = (&self.nodes[other.node], self.history.events()[other.invoked].time);
            sentences.push(format!("that reply matches another request, sent to {node} at {at}"));
        }
        sentences
    }
}
