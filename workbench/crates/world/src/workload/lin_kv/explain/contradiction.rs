//! Finds a contradiction: a small set of results on one key that can't all be true, whatever the other operations did.

use std::collections::BTreeSet;

use crate::compact::CollectCompact;
use crate::json::value::JsonValue;
use crate::record::history::Kind;
use crate::workload::lin_kv::check::key_history::{KeyAction, KeyOperation};
use crate::workload::lin_kv::check::search::{SearchOutcome, search};

/// The step limit for each search in `is_contradiction`. If a search reaches it, we assume there is no contradiction.
const MAX_STEPS: u64 = 2_000;

/// A set of results that can't all be true. The fields identify operations by their index in the key's history.
pub struct UnexplainedAnswers {
    /// The results, in the order of invocation.
    pub answers: Vec<usize>,
    /// The first result that is impossible in every order of the operations.
    pub failing: usize,
    /// The longest valid order (linearization) of the operations before `failing`.
    pub order: Vec<usize>,
}

/// Searches the `operations` on one key for a contradiction, for at most `max_steps` steps.
pub fn find(operations: &[KeyOperation], max_steps: u64) -> Option<UnexplainedAnswers> {
    let SearchOutcome::Stuck(stuck) = search(operations, max_steps) else { return None };
    let order = stuck.orders.into_iter().next()?.operations;
    let end = operations[stuck.operation].end();
    let is_answer = |index: &usize| {
        let operation = &operations[*index];
        operation.ending() == Kind::Ok
            && operation.end() <= end
            && operation.action != KeyAction::Read(None)
    };
    let mut answers: Vec<usize> = (0..operations.len()).filter(is_answer).collect();
    // Remove as many results as possible. Try to remove large chunks first, and halve the chunk size after each pass.
    let mut length = answers.len().div_ceil(2);
    while length > 0 {
        let mut index = 0;
        while index < answers.len() {
            let mut fewer = answers.clone();
            fewer.drain(index..(index + length).min(answers.len()));
            if is_contradiction(operations, &fewer, end) {
                answers = fewer;
            } else {
                index += length;
            }
        }
        length /= 2;
    }
    Some(UnexplainedAnswers { answers, failing: stuck.operation, order })
}

/// Whether the results in `answers` contradict each other, whatever the other operations did. The other writes are
/// treated as unfinished: each may take effect at any time after its invocation, or never.
fn is_contradiction(operations: &[KeyOperation], answers: &[usize], end: usize) -> bool {
    let known: BTreeSet<usize> = answers.iter().copied().collect_compact();
    let mut useful: BTreeSet<&JsonValue> =
        answers.iter().filter_map(|index| operations[*index].action.needs()).collect_compact();
    let may_explain = |operation: &KeyOperation, useful: &BTreeSet<&JsonValue>| {
        operation.possible_write(end).is_some_and(|value| useful.contains(value))
    };
    // Find the values whose writes could explain a result. For example, a read of 3 makes the value 3 useful. If there
    // is also a `cas` from 2 to 3, then 2 is useful too.
    loop {
        let before = useful.len();
        for operation in operations {
            if may_explain(operation, &useful) {
                useful.extend(operation.action.needs());
            }
        }
        if useful.len() == before {
            break;
        }
    }
    let relaxed = operations.iter().enumerate().filter_map(|(index, operation)| {
        let completion = operation.completion.filter(|_| known.contains(&index));
        let matters = completion.is_some() || may_explain(operation, &useful);
        let KeyOperation { node, invocation, .. } = *operation;
        let action = operation.action.clone();
        matters.then_some(KeyOperation { node, invocation, completion, action })
    });
    let relaxed: Vec<KeyOperation> = relaxed.collect();
    matches!(search(&relaxed, MAX_STEPS), SearchOutcome::Stuck(_))
}
