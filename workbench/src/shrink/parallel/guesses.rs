//! Builds *guesses*: small test cases that may reproduce a failure. Each guess is based on a *clue*, which consists of
//! the operations and the time that a failure report mentions.
//!
//! Delta debugging takes several rounds to find the one operation that matters, but the report often names it: "value
//! 17 was lost, and its copies were dropped at 1.3 s". One guess is then a case with only the broadcast of 17 and the
//! partition that was active at 1.3 s. A wrong guess costs one run.

use std::time::Duration;

use world::network::faults::{MessageFaults, MessagePlace};
use world::plan::generator::Assignment;
use world::plan::scenario::DEFAULT_SEED;
use world::plan::step::{Action, Step};
use world::record::outages::Verb;
use world::time::Time;

use super::rank::MARGIN;
use crate::shrink::case::{Case, Span};
use crate::shrink::evidence::Clue;

/// A latency that is much longer than the scheduler's jitter, so that simultaneous operations always overlap.
const RACE_LATENCY: Duration = Duration::from_millis(50);

/// The first guesses use only the clue's operations. Later guesses add this many operations from around the same time.
const NEIGHBOURS: [usize; 3] = [0, 2, 6];

/// The number of nearby operations in the last guess, which is an [`excerpt`] of the run.
const EXCERPT: usize = 16;

/// The guesses for a clue, the most likely first. The operations of `case` must be assigned to nodes, and be
/// in the order of invocation. `message_faults` are the losses and duplicates of the failing run.
pub fn from_clue(case: &Case, clue: &Clue, message_faults: &MessageFaults) -> Vec<Case> {
    let mut guesses = vec![];
    for count in NEIGHBOURS {
        // Don't add nearby reads, because a read rarely causes a failure.
        let operations = suspects(case, clue, count, |f| f != "read");
        let Some(first) = operations.first().map(|step| step.at) else { continue };
        let with = |spans: &[Span]| case.with(&operations, spans).plain();
        if let Some(partition) = partition_at(case, clue.at) {
            let partitioned = with(&[vec![Step { at: first, ..partition.clone() }]]).spaced();
            let node = partitioned.involved_nodes()[0];
            let mut indices = 0..partitioned.scenario.steps.len();
            let cut_off = indices.find_map(|index| partitioned.with_one_cut_off(index, node));
            guesses.extend(cut_off.map(|case| case.with_nodes(2)));
            guesses.push(partitioned);
        }
        guesses.extend(kill_after(case, first).map(|kill| with(&[vec![kill.clone()]]).spaced()));
        if !message_faults.is_empty() {
            let firsts = message_faults.iter();
            let firsts = firsts.map(|(place, fault)| (MessagePlace { nth: 1, ..place }, fault));
            guesses.push(with(&[]).spaced().with_faults(firsts));
        }
        guesses.extend((operations.len() > 1).then(|| with(&[]).racing().with_nodes(2)));
        guesses.push(with(&[]).spaced());
    }
    guesses.push(excerpt(case, &suspects(case, clue, EXCERPT, |_| true)));
    guesses
}

/// Versions of the case with smaller clusters. Only nodes without operations are removed.
pub fn smaller_clusters(case: &Case) -> Vec<Case> {
    [2, 3, case.options.nodes.count() / 2].map(|count| case.with_nodes(count)).into()
}

/// Versions of a flaky case that depend less on timing.
pub fn steadier(case: &Case) -> Vec<Case> {
    let calm = case.without_latency().with_default_ends();
    vec![calm.spaced(), calm.with_spacing(1_000), calm.racing(), calm.spaced().with_race_latency()]
}

/// Selects the clue's operations, and adds up to `count` nearby operations.
fn suspects(case: &Case, clue: &Clue, count: usize, is_wanted: fn(&str) -> bool) -> Vec<Step> {
    let operations = case.operations();
    let is_other = |position: &usize| {
        !clue.operations.contains(position)
            && matches!(operations[*position].action, Action::Operation { f, .. } if is_wanted(f))
    };
    let mut positions: Vec<usize> = (0..operations.len()).filter(is_other).collect();
    positions.sort_by_key(|&other| operations[other].at.nanos().abs_diff(clue.at.nanos()));
    positions.truncate(count);
    positions.extend(&clue.operations);
    positions.sort();
    positions.into_iter().filter_map(|position| operations.get(position).cloned()).collect()
}

/// Finds the partition that is active at `time`, or else one that starts soon afterwards.
fn partition_at(case: &Case, time: Time) -> Option<&Step> {
    let changes = case.scenario.steps.iter();
    let changes = changes.filter(|step| matches!(step.action, Action::Partition(_) | Action::Heal));
    let active = changes.clone().take_while(|step| step.at <= time).last();
    let soon = changes.filter(|step| time < step.at && step.at <= time + MARGIN);
    active.into_iter().chain(soon).find(|step| step.action != Action::Heal)
}

fn kill_after(case: &Case, time: Time) -> Option<&Step> {
    let mut later = case.scenario.steps.iter().filter(|step| step.at >= time);
    later.find(|step| matches!(&step.action, Action::Nodes(fault) if fault.verb == Verb::Kill))
}

/// Keeps only these operations, at their original spacing. Removes partitions that heal before the first operation.
fn excerpt(case: &Case, operations: &[Step]) -> Case {
    let start = operations.first().map_or(Time::ZERO, |step| step.at);
    let mut spans = case.spans();
    spans.retain(|span| span.get(1).is_none_or(|heal| heal.at > start));
    case.with(operations, &spans).with_earlier_start(1).with_default_ends()
}

impl Case {
    /// Switches to a reliable network and as few settings as possible.
    ///
    /// The checker reports a value as lost only if the very last read omits it. Nodes without operations are the most
    /// likely to be missing a value, so their final reads are moved to the end.
    fn plain(&self) -> Case {
        let case = self.without_latency().with_faults_by_name(MessageFaults::default());
        let mut case = case.with_faults(std::iter::empty()).with_default_ends();
        let involved = case.involved_nodes();
        if let Some(order) = &mut case.scenario.final_order {
            order.sort_by_key(|node| !involved.contains(node));
        }
        Case { seed: DEFAULT_SEED, ..case }
    }

    /// Spaces the steps out, so that a node has time to handle one step before the next.
    fn spaced(&self) -> Case {
        self.with_spacing(MARGIN.as_millis() as i64)
    }

    /// Makes the operations start together, and adds enough latency for them to overlap.
    fn racing(&self) -> Case {
        self.with_bursts(true).spaced().with_race_latency()
    }

    /// Sets [`RACE_LATENCY`] for the main phase only, so that the latency doesn't slow down recovery.
    fn with_race_latency(mut self) -> Case {
        self.options.network.latency = RACE_LATENCY;
        self.options.network.latency_until = Some(self.scenario.end().since(Time::ZERO));
        self
    }

    /// The nodes to which operations are assigned, with one entry per operation.
    fn involved_nodes(&self) -> Vec<usize> {
        let nodes = self.scenario.steps.iter().filter_map(|step| match step.action {
            Action::Operation { assignment: Assignment::Node(node), .. } => Some(node),
            _ => None,
        });
        nodes.collect()
    }

    /// Reduces the cluster to `count` nodes, or as near as possible. Only nodes without operations are removed.
    fn with_nodes(&self, count: usize) -> Case {
        let (all, involved) = (self.options.nodes.count(), self.involved_nodes());
        let idle = (0..all).rev().filter(|node| !involved.contains(node));
        let gone = idle.take(all.saturating_sub(count));
        gone.fold(self.clone(), |case, node| case.without_node(node).unwrap_or(case))
    }
}
