//! Explains why a key is not linearizable, with a small set of results that can't all be true.

mod contradiction;
pub(super) mod describe;
mod excerpt;

use serde::Serialize;

use self::contradiction::{UnexplainedAnswers, find};
use self::excerpt::Excerpt;
use super::check::key_history::{KeyAction, KeyOperation, by_key};
use crate::compact::SortCompact;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{History, Kind};
use crate::time::Time;
use crate::workload::explanation::{MAX_EXPLAINED, got};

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
        Some(ImpossibleAnswers::new(key, &operations, find(&operations, max_steps)?, nodes))
    });
    explained.collect()
}

impl ImpossibleAnswers {
    fn new(
        key: i64,
        operations: &[KeyOperation],
        UnexplainedAnswers { mut answers, failing, order }: UnexplainedAnswers,
        nodes: &NodeNames,
    ) -> ImpossibleAnswers {
        let show = |index: &usize| ShownOperation::new(&operations[*index], nodes);
        let last = answers.iter().map(|index| operations[*index].end()).max().unwrap_or_default();
        let needed: Vec<&JsonValue> =
            answers.iter().filter_map(|index| operations[*index].action.needs()).collect();
        let writers = |value: &[&JsonValue], kind: Kind| -> Vec<usize> {
            let is_writer = |index: &usize| {
                let operation = &operations[*index];
                let wrote = operation.action.writes().is_some_and(|wrote| value.contains(&wrote));
                wrote && operation.ending() == kind && operation.invocation.index < last
            };
            (0..operations.len()).filter(is_writer).collect()
        };
        let mut sources = writers(&needed, Kind::Ok);
        sources.retain(|index| !answers.contains(index));
        if sources.len() <= MAX_SOURCES {
            answers.append(&mut sources);
            answers.sort_compact();
        }
        let is_source = |value: &&JsonValue| {
            let written = writers(&[*value], Kind::Ok);
            writers(&[*value], Kind::Info).is_empty()
                && !written.is_empty()
                && written.iter().all(|index| answers.contains(index))
        };
        let is_written = |value: &&JsonValue| {
            [Kind::Ok, Kind::Info].iter().any(|kind| !writers(&[*value], *kind).is_empty())
        };
        let unwritten: Vec<&JsonValue> =
            needed.iter().copied().filter(|value| !is_written(value)).collect();
        // An operation can't take effect before its invocation, or before the previous operation in `order`.
        let mut now = Time::ZERO;
        let mut order: Vec<ShownOperation> = order.iter().map(show).collect();
        for operation in &mut order {
            now = now.max(operation.asked);
            operation.effect = Some(now);
        }
        let failing = &operations[failing];
        let show_operation = |operation: &KeyOperation| ShownOperation::new(operation, nodes);
        ImpossibleAnswers {
            key,
            omitted_sources: sources.iter().map(show).collect(),
            failing: show_operation(failing),
            excerpt: excerpt::choose(operations, &answers, failing, show_operation),
            one_by_one: answers
                .windows(2)
                .all(|pair| operations[pair[0]].end() < operations[pair[1]].invocation.index),
            only_source: needed.iter().rev().find(|value| is_source(value)).copied().cloned(),
            in_doubt: writers(&needed, Kind::Info).iter().map(show).collect(),
            refused: writers(&unwritten, Kind::Fail).iter().map(show).collect(),
            answers: answers.iter().map(show).collect(),
            order: order.split_off(order.len().saturating_sub(MAX_SHOWN)),
        }
    }
}

impl ShownOperation {
    pub(super) fn reply(&self) -> Option<(String, Time)> {
        Some((self.node.clone(), self.ended?))
    }

    pub(super) fn new(operation: &KeyOperation, nodes: &NodeNames) -> ShownOperation {
        let failure = operation.completion.and_then(|event| event.failure.as_ref());
        ShownOperation {
            node: nodes[operation.node].to_owned(),
            action: operation.action.clone(),
            asked: operation.invocation.time,
            ended: operation.completion.map(|event| event.time),
            failure: failure.map(got),
            effect: None,
        }
    }
}
