//! Decides whether a run's kills have tested a restart. Otherwise, even a server without a disk would pass.
//!
//! A kill can reveal lost state only if the node had state to lose, and answers a client after its restart. A node is
//! assumed to have state if it answered a client before the kill. If the servers exchange messages, they may share
//! state, so an earlier answer from any node is enough.

use crate::record::classification::answering_nodes;
use crate::record::history::Kind;
use crate::record::outages::{Outage, OutageKind, outages};
use crate::time::Time;
use crate::workload::Input;

/// Says why the run has tested no restart, and what to change. Returns `None` if it has tested one.
pub(super) fn why_untested(input: &Input) -> Option<&'static str> {
    let mut kills = outages(input.history);
    kills.retain(|outage| outage.kind == OutageKind::Killed);
    if kills.is_empty() {
        return Some("no node was killed. Raise --time-limit, lower --nemesis-interval");
    }

    let answers = answers(input);
    let share_state = input.traffic.servers.messages > 0;
    let had_state = |kill: &Outage| {
        answers.iter().any(|&(node, at)| at <= kill.from && (share_state || node == kill.node))
    };
    kills.retain(had_state);
    if kills.is_empty() {
        return Some("no node had answered a client before it was killed. Raise --time-limit");
    }

    let has_answered_again = |kill: &Outage| {
        let Some(restart) = kill.until else { return false };
        answers.iter().any(|&(node, at)| at >= restart && node == kill.node)
    };
    if kills.iter().any(has_answered_again) {
        return None;
    }
    Some("no node that had state answered after its restart. Raise --time-limit")
}

/// The node and the time of each successful reply.
fn answers<'a>(input: &Input<'a>) -> Vec<(&'a str, Time)> {
    let Input { history, nodes, .. } = *input;
    let mut answers = vec![];
    for (operation, _, completed) in history.pairs() {
        let Some(ok) = completed.filter(|event| event.kind == Kind::Ok) else { continue };
        for node in answering_nodes(operation, ok, nodes) {
            answers.push((&nodes[node], ok.time));
        }
    }
    answers
}
