//! What became of each request, for the check of service during the run: rule 3 of [`serving`](super::serving).
//!
//! A client that waits can't send its next request, so a node that hangs gets few. If it got 2 of 60 planned requests,
//! and each of the two took half of the run to time out, each has a *weight* of 30.

use std::collections::BTreeSet;
use std::time::Duration;

use super::refusals::may_keep_refusing;
use crate::checker::unreachable::failed_operations;
use crate::compact::CollectCompact;
use crate::record::classification::{
    Purpose, answering_nodes, is_success, max_wait, operations_for,
};
use crate::record::history::History;
use crate::record::serving::Unsent;
use crate::time::Time;
use crate::workload::Input;

/// The part of a run in which clients send the planned requests.
#[derive(Clone, Copy)]
pub struct MainPhase {
    /// How many requests were planned, including those that waiting clients never sent.
    pub planned: usize,
    pub end: Time,
}

impl MainPhase {
    pub fn of(history: &History) -> MainPhase {
        let mut phase = MainPhase { planned: 0, end: Time::ZERO };
        for (_, invoked, _) in operations_for(history, &[Purpose::Planned]) {
            phase.planned += 1;
            phase.end = invoked.time;
        }
        if let Some(unsent) = history.measured::<Unsent>() {
            phase.planned += unsent.count;
            phase.end = unsent.until;
        }
        phase
    }
}

pub struct SentRequest {
    /// The name of the operation, such as `read`.
    pub kind: &'static str,
    /// The node to which it was first sent.
    pub node: usize,
    pub sent: Time,
    pub ended: Time,
    /// The nodes that get the credit for its success. Empty unless it succeeded in time.
    pub succeeded_at: Vec<usize>,
    /// Whether it got a success or a credible refusal in time.
    pub is_answered: bool,
    /// Whether it failed while its node was down or paused.
    pub is_excused: bool,
    /// How many planned requests it represents.
    pub weight: usize,
}

impl SentRequest {
    pub fn has_succeeded(&self) -> bool {
        !self.succeeded_at.is_empty()
    }

    /// Whether the request succeeded, but not at the node to which it was first sent.
    pub fn succeeded_elsewhere(&self) -> bool {
        self.has_succeeded() && !self.succeeded_at.contains(&self.node)
    }

    /// How long the client waited.
    fn wait(&self) -> Duration {
        self.ended.since(self.sent)
    }

    /// Whether the node gave no answer and had no excuse, or left the work to another node.
    fn waited_in_vain(&self) -> bool {
        (!self.is_answered && !self.is_excused) || self.succeeded_elsewhere()
    }
}

/// The requests of the main phase, with their weights. An answer counts only within a third of the phase.
pub fn planned_requests(input: &Input, phase: MainPhase) -> Vec<SentRequest> {
    let mut requests =
        completed_requests(input, &[Purpose::Planned], phase.end, max_wait(phase.end));
    add_weights(&mut requests, phase);
    requests
}

/// The requests that have one of `purposes`, in a run whose main phase lasted until `end`. An answer counts only within
/// `max_wait`.
pub fn completed_requests(
    input: &Input,
    purposes: &[Purpose],
    end: Time,
    max_wait: Duration,
) -> Vec<SentRequest> {
    let refusals = credible_refusals(input, purposes, end);
    let failed_in_outage: BTreeSet<usize> = failed_operations(input.history, input.nodes, purposes)
        .filter(|failed| failed.is_unreachable)
        .map(|failed| failed.invoked.index)
        .collect_compact();

    let mut requests = Vec::new();
    for (operation, invoked, completed) in operations_for(input.history, purposes) {
        let Some(completed) = completed else { continue };

        let is_in_time = completed.time.since(invoked.time) <= max_wait;
        let has_succeeded = is_success(completed);
        let is_answered = is_in_time && (has_succeeded || refusals.contains(&completed.index));
        let succeeded_at = if is_in_time && has_succeeded {
            answering_nodes(operation, completed, input.nodes)
        } else {
            Vec::new()
        };

        requests.push(SentRequest {
            kind: invoked.f,
            node: operation.node,
            sent: invoked.time,
            ended: completed.time,
            succeeded_at,
            is_answered,
            is_excused: !is_answered && failed_in_outage.contains(&invoked.index),
            weight: 1,
        });
    }
    requests
}

/// The refusals that count as answers, as indices of events in the history.
fn credible_refusals(input: &Input, purposes: &[Purpose], end: Time) -> BTreeSet<usize> {
    // A built-in workload verifies its refusals itself.
    let mut refusals = input.workload.correct_errors(input.history);
    if !input.workload.is_custom() {
        return refusals;
    }

    // In a custom workload, a success of the same kind must vouch for each refusal.
    let mut successes = BTreeSet::new();
    for (_, invoked, completed) in operations_for(input.history, purposes) {
        if completed.is_some_and(is_success) {
            successes.insert((invoked.f, third_of(invoked.time, end)));
        }
    }

    // If the data can run out, a success vouches for the whole run, and otherwise for its third.
    let can_run_out = may_keep_refusing(input.history);
    for (_, invoked, completed) in operations_for(input.history, purposes) {
        let Some(completed) = completed else { continue };
        let is_vouched_for = if can_run_out {
            successes.iter().any(|(kind, _)| *kind == invoked.f)
        } else {
            successes.contains(&(invoked.f, third_of(invoked.time, end)))
        };
        if !is_vouched_for {
            refusals.remove(&completed.index);
        }
    }
    refusals
}

/// If a node got less than an equal share of the planned requests, divides the rest among the requests that waited there
/// in vain, in proportion to their waits.
fn add_weights(requests: &mut [SentRequest], phase: MainPhase) {
    let nodes: BTreeSet<usize> = requests.iter().map(|request| request.node).collect_compact();
    for &node in &nodes {
        let at_node: Vec<_> = requests.iter_mut().filter(|request| request.node == node).collect();
        let equal_share = phase.planned / nodes.len();
        let missing = equal_share.saturating_sub(at_node.len());

        // Clients wait concurrently, so their waits can add up to more than the main phase.
        let total_wait: Duration = at_node.iter().map(|request| request.wait()).sum();
        let total_time = total_wait.max(phase.end.since(Time::ZERO));

        for request in at_node {
            if request.waited_in_vain() {
                let fraction = request.wait().div_duration_f64(total_time);
                request.weight += (missing as f64 * fraction).round() as usize;
            }
        }
    }
}

/// Which third of the time until `end` contains `time`: 0, 1 or 2.
pub fn third_of(time: Time, end: Time) -> usize {
    let fraction = time.since(Time::ZERO).div_duration_f64(end.since(Time::ZERO));
    ((3.0 * fraction) as usize).min(2)
}
