//! Finds the operations that show a run's failure, so that an abridged story keeps them.

use std::io;

use world::record::history::{Event, History, Value};
use world::time::Time;
use world::workload::explanation::FocusMessages;

use crate::output::run_info::{RunInfo, RunOutcome};

/// How many operations are returned from each end of a longer list.
const ENDS: usize = 4;

/// The operations that the run's first explanation is about, each by the index of its invocation. If there is no
/// explanation, the operations that did not succeed take their place.
pub fn find(info: &RunInfo, history: &History) -> Vec<usize> {
    if info.outcome != RunOutcome::Invalid {
        return vec![];
    }
    // The journal would add causes, but the history alone says which operations are wrong.
    let explanation = info.check(history).explain(&info.nodes, history, io::empty());
    let reason = explanation.ok().and_then(|explanation| explanation.reasons.into_iter().next());
    let focus = reason.map(|reason| reason.focus().messages);
    let failing = history.pairs().filter(|&(operation, invoked, completed)| match &focus {
        Some(focus) => is_in_focus(focus, &info.nodes[operation.node], invoked, completed),
        None => completed.is_none_or(|event| event.failure.is_some()),
    });
    let mut indices: Vec<usize> = failing.map(|(_, invoked, _)| invoked.index).collect();
    if indices.len() > 2 * ENDS {
        indices.drain(ENDS..indices.len() - ENDS);
    }
    indices
}

/// Whether an explanation with that focus is about an operation at `node`.
pub fn is_in_focus(
    focus: &FocusMessages,
    node: &str,
    invoked: &Event,
    completed: Option<&Event>,
) -> bool {
    match focus {
        FocusMessages::Value(value) => invoked.value == Value::Json((*value).into()),
        FocusMessages::Requests(_, times) => times.contains(&invoked.time),
        FocusMessages::AskedAt(moments) => has(moments, node, invoked),
        FocusMessages::Answers(moments) => completed.is_some_and(|event| has(moments, node, event)),
        FocusMessages::Replies(content, moments) => completed.is_some_and(|event| {
            has(moments, node, event) && event.value.json().as_ref() == Some(content)
        }),
    }
}

fn has(moments: &[(String, Time)], node: &str, event: &Event) -> bool {
    moments.iter().any(|(name, time)| name == node && *time == event.time)
}
