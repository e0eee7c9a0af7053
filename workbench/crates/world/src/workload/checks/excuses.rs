//! Decides which failures in a *scenario* (a short, scripted run) could also have happened to a correct server.
//!
//! Maelstrom requires each kind of operation to succeed at least once. That rule is fair for hundreds of random
//! operations, but not for a scenario. For example, a scenario may have a single `cas` that is meant to fail, or a
//! single read that goes to a crashed node. Such failures are *excused*: they don't count against the rule.

use std::collections::BTreeSet;
use std::time::Duration;

use super::run_workload::RunWorkload;
use crate::checker::{Unreachable, stats};
use crate::compact::CollectCompact;
use crate::error_code::ErrorCode;
use crate::record::absences::{Absence, absences};
use crate::record::classification::{Purpose, is_success, is_unavailability, operations_for};
use crate::record::history::{Event, Failure, History};
use crate::record::serving::first_probe;
use crate::time::Time;
use crate::workload::Input;

/// How long a correct cluster may need to recover from a fault, or to elect its first leader.
const RECOVERY: Duration = Duration::from_secs(5);

/// The names of the operations that had at least one unexcused failure.
pub fn unexcused(input: &Input) -> BTreeSet<&'static str> {
    // If the servers never send each other messages, a fault at one node can't make another node fail.
    unexcused_given(input, input.traffic.servers.sent > 0)
}

/// The kinds of operation that never succeeded, but whose failures are all excused. In a custom workload, an operation
/// may need one particular node, which random faults can keep down for a whole run, or it may lose every conflict.
///
/// Empty for Maelstrom's workloads, which keep Maelstrom's rule. Also empty if running nodes were asked, but nothing
/// succeeded, unless the run had faults and the serving check decides.
pub fn excused_kinds(input: &Input) -> Vec<&'static str> {
    let RunWorkload::Custom(_) = input.workload() else { return vec![] };
    let mut never_ok = stats::check(input.history, |_| true).never_ok;
    let all = || operations_for(input.history, Purpose::WORKLOAD);
    let has_success = all().any(|(.., completed)| completed.is_some_and(is_success));
    let had_chance = Unreachable::find(input.history, input.nodes, true).count() < all().count();
    let has_faults = !absences(input.history).is_empty() || !partitions(input.history).is_empty();
    let is_left_to_probes = has_faults && first_probe(input.history).is_some();
    if never_ok.is_empty() || (had_chance && !has_success && !is_left_to_probes) {
        return vec![];
    }
    let unexcused = unexcused_given(input, has_faults);
    never_ok.retain(|f| !unexcused.contains(f));
    never_ok
}

fn unexcused_given(input: &Input, depends_on_others: bool) -> BTreeSet<&'static str> {
    let (Input { nodes, history, .. }, workload) = (input, input.workload());
    let (absences, partitions) = (absences(history), partitions(history));
    let is_disturbed = |node: &str, from: Time, to: Time| {
        let disturbs = |absence: &Absence| match absence.node() == node {
            true => absence.stops_node(from, to),
            false => depends_on_others && absence.disturbs_peers(from, to),
        };
        let is_partitioned = partitions.iter().any(|(start, end)| *start <= to && *end >= from);
        absences.iter().any(disturbs) || (depends_on_others && is_partitioned)
    };
    let mut first_success = vec![usize::MAX; nodes.count()];
    for (operation, _, completed) in history.pairs() {
        if let Some(ok) = completed.filter(|event| is_success(event)) {
            first_success[operation.node] = first_success[operation.node].min(ok.index);
        }
    }
    // A new cluster may reject requests for up to `RECOVERY`, while it elects a leader. Messages between the nodes are
    // a sign of an election. But a short run can end before the first election timeout, with no messages sent. So we
    // also accept an "unavailable" reply as a sign that there is no leader yet.
    let may_have_no_leader = |failure: &Failure, from: Time| {
        let is_waiting = failure.code() == Some(ErrorCode::TemporarilyUnavailable);
        workload.may_elect_leader() && from < Time::ZERO && (depends_on_others || is_waiting)
    };
    let refusals = workload.refusals(history);
    let failed =
        operations_for(history, Purpose::WORKLOAD).filter_map(|(operation, invoked, completed)| {
            let Event { index, time, failure, .. } = completed?;
            let (failure, from) = (failure.as_ref()?, invoked.time - RECOVERY);
            let has_served = first_success[operation.node] < invoked.index;
            let has_reason = (!has_served && may_have_no_leader(failure, from))
                || is_disturbed(&nodes[operation.node], from, *time);
            let is_excused = refusals.contains(index) || (is_unavailability(failure) && has_reason);
            (!is_excused).then_some(invoked.f)
        });
    failed.collect_compact()
}

fn partitions(history: &History) -> Vec<(Time, Time)> {
    let mut partitions: Vec<(Time, Time)> = vec![];
    for event in history.events() {
        match (event.f, partitions.last_mut().filter(|(_, end)| *end == Time::MAX)) {
            ("start-partition", None) => partitions.push((event.time, Time::MAX)),
            ("stop-partition", Some((_, end))) => *end = event.time,
            _ => {}
        }
    }
    partitions
}
