//! Explains why a key is not linearizable, with a small set of results that can't all be true.

mod contradiction;
pub(super) mod describe;
mod excerpt;

use std::collections::BTreeMap;

use serde::Serialize;

use self::contradiction::{UnexplainedAnswers, find};
use self::excerpt::Excerpt;
use super::check::key_history::{KeyAction, KeyOperation, by_key};
use super::check::search::{NumberedKey, SearchOutcome, Stuck};
use crate::compact::CollectCompact;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{Failure, History, Kind};
use crate::text::{ID, cut};
use crate::time::Time;
use crate::workload::explanation::{MAX_EXPLAINED, got};
use crate::workload::imported::Notation;

/// The maximum length of `ImpossibleAnswers::order`.
const MAX_SHOWN: usize = 10;

/// An explanation lists the writes that produced the observed values, unless there are more than this many.
const MAX_SOURCES: usize = 2;

/// Operations on one key whose results can't all be true, whatever the other operations did.
///
/// A value is *observed* if an operation in `answers` read it, or expected it in a `cas`.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct ImpossibleAnswers {
    pub key: i64,
    /// The results, in the order of invocation.
    pub answers: Vec<ShownOperation>,
    /// Whether each operation started after the previous one had completed.
    pub one_by_one: bool,
    /// An observed value that only the operations in `answers` can have written, if there is such a value.
    pub only_source: Option<JsonValue>,
    /// Indeterminate writes of an observed value. They may have taken effect at any time, or never.
    pub in_doubt: Vec<ShownOperation>,
    /// Rejected writes that seem to have taken effect: their value was observed, and no other operation wrote it.
    pub refused: Vec<ShownOperation>,
    /// The last few operations of the longest linearization that the search found before `failing`.
    pub order: Vec<ShownOperation>,
    /// The successful writes of the observed values, if there were too many to include in `answers`.
    #[serde(skip)]
    omitted_sources: Vec<ShownOperation>,
    /// The first result that is impossible in every order of the operations.
    #[serde(skip)]
    failing: ShownOperation,
    /// The operations to show alongside `failing`, if `answers` is too long to show in full.
    #[serde(skip)]
    excerpt: Option<Excerpt<ShownOperation>>,
}

/// An operation on a key, as it appears in an explanation.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct ShownOperation {
    /// The node that received the request.
    pub node: String,
    /// What the operation wrote or, for a read, what it returned.
    pub action: KeyAction,
    /// The index of the invocation in the history.
    #[serde(skip)]
    pub invoked: usize,
    /// When the client sent the request.
    pub asked: Time,
    /// When the operation ended, if it did.
    pub ended: Option<Time>,
    /// Why the operation failed, if it did: `error 11`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The operation's earliest possible time in the linearization shown. `None` if it isn't in that linearization.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub effect: Option<Time>,
    #[serde(skip)]
    notation: Notation,
}

/// Explains why each of the `keys` is not linearizable. Only the first `MAX_EXPLAINED` keys are explained.
pub fn explain(
    keys: &[i64],
    max_steps: u64,
    nodes: &NodeNames,
    history: &History,
) -> Vec<ImpossibleAnswers> {
    let mut histories = by_key(history);
    let histories = keys.iter().take(MAX_EXPLAINED).filter_map(|key| histories.remove_entry(key));
    let explained = histories.filter_map(|(key, operations)| {
        let numbered = NumberedKey::new(&operations, None);
        let SearchOutcome::Stuck(stuck) = numbered.search(max_steps) else { return None };
        Some(ImpossibleAnswers::new(key, &numbered, stuck, nodes, &Notation::default()))
    });
    explained.collect()
}

impl ImpossibleAnswers {
    /// Shows the whole contradiction, unless an excerpt proves it.
    pub(super) fn show_in_full(&mut self) {
        self.excerpt.take_if(|excerpt| matches!(excerpt, Excerpt::Recent(_)));
    }

    /// Explains why the search on `key` got `stuck`.
    pub(super) fn new(
        key: i64,
        numbered: &NumberedKey,
        stuck: Stuck,
        nodes: &NodeNames,
        notation: &Notation,
    ) -> ImpossibleAnswers {
        let UnexplainedAnswers { mut answers, failing, order } = find(numbered, stuck);
        let observed = Observed::new(numbered, &answers);

        // The writes that produced the observed values join the answers, if there are only a few.
        let mut omitted_sources = observed.all_writers(Kind::Ok, |_| true);
        omitted_sources.retain(|index| answers.binary_search(index).is_err());
        if omitted_sources.len() <= MAX_SOURCES {
            answers.append(&mut omitted_sources);
            answers.sort();
        }

        let only_source = observed.last_written_only_by(&answers);
        let in_doubt = observed.all_writers(Kind::Info, |_| true);
        let refused = observed.all_writers(Kind::Fail, |value| observed.is_unwritten(value));

        let operations = numbered.operations;
        let presenter = Presenter { operations, nodes, notation };
        ImpossibleAnswers {
            key,
            answers: presenter.show_all(&answers),
            one_by_one: are_one_by_one(numbered, &answers),
            only_source: only_source.and_then(|value| numbered.values[value].cloned()),
            in_doubt: presenter.show_all(&in_doubt),
            refused: presenter.show_all(&refused),
            order: presenter.show_end_of_order(&order),
            omitted_sources: presenter.show_all(&omitted_sources),
            failing: presenter.show(&operations[failing]),
            excerpt: excerpt::choose(operations, &answers, &operations[failing], |operation| {
                presenter.show(operation)
            }),
        }
    }
}

/// Whether each of the `answers` follows the previous one: it has the same client, or started after that one ended.
fn are_one_by_one(key: &NumberedKey, answers: &[usize]) -> bool {
    answers.array_windows().all(|&[earlier, later]| {
        let client = key.calls[earlier].client;
        let has_same_client = client.is_some() && client == key.calls[later].client;
        has_same_client || key.operations[earlier].end() < key.operations[later].invocation.index
    })
}

/// Converts a key's operations to the form in which an explanation shows them.
struct Presenter<'a> {
    operations: &'a [KeyOperation<'a>],
    nodes: &'a NodeNames,
    notation: &'a Notation,
}

impl Presenter<'_> {
    fn show(&self, operation: &KeyOperation) -> ShownOperation {
        ShownOperation::new(operation, self.nodes, self.notation)
    }

    fn show_all(&self, indexes: &[usize]) -> Vec<ShownOperation> {
        indexes.iter().map(|&index| self.show(&self.operations[index])).collect()
    }

    /// The last `MAX_SHOWN` operations of a linearization, each with the earliest time at which it can take effect.
    fn show_end_of_order(&self, order: &[usize]) -> Vec<ShownOperation> {
        let (earlier, last) = order.split_at(order.len().saturating_sub(MAX_SHOWN));
        let mut shown = self.show_all(last);

        // An operation can't take effect before its invocation, or before the previous operation in `order`.
        let invocations = earlier.iter().map(|&index| self.operations[index].invocation.time);
        let mut earliest = invocations.max().unwrap_or(Time::ZERO);
        for operation in &mut shown {
            earliest = earliest.max(operation.asked);
            operation.effect = Some(earliest);
        }
        shown
    }
}

/// The values that the answers of a contradiction observed, as numbers, and the operations that tried to write them.
struct Observed<'a> {
    operations: &'a [KeyOperation<'a>],
    /// The values, in the order of the answers.
    values: Vec<usize>,
    /// For each value, its writes that were invoked before the last answer completed.
    writes: BTreeMap<usize, Vec<usize>>,
}

impl<'a> Observed<'a> {
    fn new(key: &NumberedKey<'a>, answers: &[usize]) -> Observed<'a> {
        let calls = || answers.iter().map(|index| key.calls[*index]);
        let last = calls().map(|call| call.end).max().unwrap_or_default();
        let values: Vec<usize> = calls().filter_map(|call| call.kind.needs()).collect();
        let mut writes: BTreeMap<_, _> =
            values.iter().map(|value| (*value, vec![])).collect_compact();
        for (index, call) in key.calls.iter().enumerate().take_while(|(_, call)| call.start < last)
        {
            if let Some(writes) = call.kind.writes().and_then(|value| writes.get_mut(&value)) {
                writes.push(index);
            }
        }
        Observed { operations: key.operations, values, writes }
    }

    /// The writes of `value` with the outcome `kind`.
    fn writers(&self, value: usize, kind: Kind) -> impl Iterator<Item = usize> {
        let writes = self.writes[&value].iter().copied();
        writes.filter(move |index| self.operations[*index].ending() == kind)
    }

    fn has_writer(&self, value: usize, kind: Kind) -> bool {
        self.writers(value, kind).next().is_some()
    }

    /// Whether no write of `value` succeeded, or may have succeeded.
    fn is_unwritten(&self, value: usize) -> bool {
        !self.has_writer(value, Kind::Ok) && !self.has_writer(value, Kind::Info)
    }

    /// The last observed value that was written by some of the sorted `answers`, and can have no other writer.
    fn last_written_only_by(&self, answers: &[usize]) -> Option<usize> {
        self.values.iter().copied().rfind(|&value| {
            self.has_writer(value, Kind::Ok)
                && !self.has_writer(value, Kind::Info)
                && self
                    .writers(value, Kind::Ok)
                    .all(|writer| answers.binary_search(&writer).is_ok())
        })
    }

    /// The writes of all values that pass `filter`, with the outcome `kind`, in the order of their invocations.
    fn all_writers(&self, kind: Kind, filter: impl Fn(usize) -> bool) -> Vec<usize> {
        let values = self.writes.keys().copied().filter(|value| filter(*value));
        let mut writers: Vec<usize> = values.flat_map(|value| self.writers(value, kind)).collect();
        writers.sort_unstable();
        writers
    }
}

impl ShownOperation {
    pub(super) fn reply(&self) -> Option<(String, Time)> {
        Some((self.node.clone(), self.ended?))
    }

    pub(super) fn new(
        operation: &KeyOperation,
        nodes: &NodeNames,
        notation: &Notation,
    ) -> ShownOperation {
        let failure = operation.completion.and_then(|event| event.failure.as_ref());
        let describe = |failure: &Failure| match failure {
            // Other tools have no error codes.
            Failure::Reply { text, .. } if notation.is_imported() => cut(text, 2 * ID),
            _ => got(failure),
        };
        ShownOperation {
            node: nodes[operation.node].to_owned(),
            action: operation.action.clone(),
            invoked: operation.invocation.index,
            asked: operation.invocation.time,
            ended: operation.completion.map(|event| event.time),
            failure: failure.map(describe),
            effect: None,
            notation: notation.clone(),
        }
    }
}
