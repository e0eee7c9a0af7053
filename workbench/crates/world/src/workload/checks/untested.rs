//! Reports what a run has not tested. A check that had nothing to judge has not passed.
//!
//! If a flag asked for the check, or the run is distorted, the verdict is unknown. A gap that leaves the rest of the
//! evidence intact gets a warning.

use std::collections::{BTreeMap, BTreeSet};

use super::answers::MIN_SAMPLE;
use super::downtime::Downtime;
use super::excuses::excused_kinds;
use super::restarts;
use super::serving::{abandoned_nodes, plausibly_refused};
use super::{Check, Priority};
use crate::checker::unreachable::failed_operations;
use crate::checker::{Finding, targets};
use crate::compact::{CollectCompact, IndexMap};
use crate::record::classification::{Purpose, is_success, operations_for};
use crate::record::history::History;
use crate::record::hottest_key::HottestKey;
use crate::record::judgement::ObjectionKind;
use crate::record::liveness::liveness_start;
use crate::record::measurements::FinalReader;
use crate::record::queues::Queues;
use crate::record::serving::{MustServe, ServingRecord};
use crate::record::serving_probes::{first_probe, has_judged_probes};
use crate::record::steady_state::{DiskSizes, DiskWrites};
use crate::text::{escape_control, joined, listed};
use crate::time::Time;
use crate::workload::Input;

#[derive(Debug)]
pub struct Untested {
    finding: Finding,
    /// Completes "Not tested: …".
    what: String,
    is_required: bool,
}

impl Untested {
    /// The most important gap in the evidence of a run that no check has rejected.
    pub fn check(input: &Input) -> Option<Untested> {
        if let Some(what) = required_gap(input) {
            return Some(Untested { finding: Finding::UNTESTED, what, is_required: true });
        }
        let what = other_gap(input)?;
        Some(Untested { finding: Finding::UNTESTED, what, is_required: false })
    }

    /// A run of a built-in workload in which no client did anything before the final phase, as with `--rate 0`.
    pub fn idle(input: &Input) -> Option<Untested> {
        let mut operations =
            operations_for(input.history, &[Purpose::Planned, Purpose::LivenessProbe]);
        if input.workload.is_custom() || operations.next().is_some() {
            return None;
        }
        let what =
            "the workload, because the main phase had no request. Raise --rate or --time-limit"
                .into();
        Some(Untested { finding: Finding::VACUOUS, what, is_required: true })
    }

    /// A run whose flags ask for kills, but in which no kill could have revealed lost state.
    pub fn restarts(input: &Input) -> Option<Untested> {
        if !input.must_test_restart {
            return None;
        }
        let why = restarts::why_untested(input)?;
        let what = format!("restarts, because {why}, or try another seed or scenario");
        Some(Untested { finding: Finding::UNTRIED_RESTARTS, what, is_required: input.strict })
    }

    /// A *vacuous* pass: the checker of a custom workload says that it had nothing to judge.
    pub fn vacuous(history: &History, is_required: bool) -> Option<Untested> {
        let objection = history.judgement()?.objection.as_ref()?;
        if objection.kind != ObjectionKind::Untested {
            return None;
        }
        let what = escape_control(&objection.message).into_owned();
        Some(Untested { finding: Finding::VACUOUS, what, is_required })
    }
}

/// A gap in a check that a flag has asked for.
fn required_gap(input: &Input) -> Option<String> {
    let history = input.history;
    // In a custom workload, the serving check covers the final requests, unless the user has turned it off.
    let is_final_state_required =
        !input.workload.is_custom() && (input.strict || input.options.final_reads);
    disks(history)
        .or_else(|| side_channel(input).filter(|_| input.strict))
        .or_else(|| recovery(input).filter(|_| must_recover_without_probes(input)))
        .or_else(|| unasked_nodes(history))
        .or_else(|| refused_kinds(input))
        .or_else(|| Downtime::check(history)?.why_undecided())
        .or_else(|| final_state(input).filter(|_| is_final_state_required))
}

/// With `--capacity`, the cluster must serve at the end, although no probes test that by default.
fn must_recover_without_probes(Input { history, strict, .. }: &Input) -> bool {
    *strict
        && history.measured::<Queues>().is_some()
        && history.measured::<ServingRecord>().is_some()
}

/// A gap that is only worth a warning.
fn other_gap(input: &Input) -> Option<String> {
    final_state(input)
        .or_else(|| side_channel(input))
        .or_else(|| unread_nodes(input))
        .or_else(|| recovery(input))
        .or_else(|| hot_key(input.history))
}

/// Nodes that share data without messages escape the network's latency, faults and counts.
fn side_channel(input: &Input) -> Option<String> {
    let workload = input.workload.built_in()?;
    let is_silent = input.nodes.count() > 1 && input.traffic.servers.sent == 0;
    (is_silent && workload.has_spread(input.history)).then(|| {
        "the network, because data reached other nodes without any message. Don't share files, sockets or statics".into()
    })
}

/// Empty disks prove nothing, because a real process may write its files where the workbench doesn't measure them.
fn disks(history: &History) -> Option<String> {
    let has_no_size = history
        .measured::<DiskSizes>()
        .is_some_and(|sizes| sizes.disks.values().all(|size| *size == 0));
    let has_no_writes =
        history.measured::<DiskWrites>().is_some_and(|writes| !writes.are_disks_used);
    if !has_no_size && !has_no_writes {
        return None;
    }
    Some(
        "the use of disks, which are empty: save the state with node.disk(), or in $WORKBENCH_DISK"
            .into(),
    )
}

fn unasked_nodes(history: &History) -> Option<String> {
    let record = history.measured::<ServingRecord>()?;
    let unasked = &record.probes.as_ref()?.unasked;
    if unasked.is_empty() {
        return None;
    }
    let names = listed(unasked.iter());
    Some(format!(
        "{names}, where some kind of operation neither started nor succeeded. If that is intended, use --must-serve cluster"
    ))
}

fn refused_kinds(input: &Input) -> Option<String> {
    let refused = plausibly_refused(input);
    if refused.is_empty() {
        return None;
    }
    let kinds = joined(refused.iter(), "and");
    Some(format!(
        "{kinds}, whose probes were refused. Make a success more likely, for example with fewer keys"
    ))
}

fn final_state(input: &Input) -> Option<String> {
    let may_have_leader = input.workload.may_elect_leader();
    let must_serve = if may_have_leader { MustServe::Cluster } else { MustServe::EveryNode };
    let nodes = abandoned_nodes(input, must_serve);
    if nodes.is_empty() {
        return None;
    }
    let names = listed(nodes.iter().map(|node| &input.nodes[*node]));
    Some(format!("the final state of {names}, whose final requests failed"))
}

/// Names the nodes that have answered only probes at the end, if the checker couldn't judge those.
fn unread_nodes(Input { history, nodes, .. }: &Input) -> Option<String> {
    if first_probe(history).is_none() || has_judged_probes(history) {
        return None;
    }
    let read = asked_nodes(history, Purpose::Final);
    if read.is_empty() || history.measured::<FinalReader>().is_some() {
        return None;
    }

    let probed = asked_nodes(history, Purpose::ServingProbe);
    let unread: Vec<&str> = probed.difference(&read).map(|node| &nodes[*node]).collect();
    if unread.is_empty() {
        return None;
    }
    Some(format!("the final state of {}, which had no final request", listed(unread.iter())))
}

fn asked_nodes(history: &History, purpose: Purpose) -> BTreeSet<usize> {
    operations_for(history, &[purpose]).map(|(operation, ..)| operation.node).collect_compact()
}

/// Names a kind of operation that wasn't succeeding when the run ended, if no probes have tested it since.
fn recovery(input: &Input) -> Option<String> {
    if first_probe(input.history).is_some() || liveness_start(input.history).is_some() {
        return None;
    }
    if let Some(kind) = excused_kinds(input).first() {
        return Some(format!(
            "{kind}, which never succeeded, perhaps because of faults or conflicts. See --must-serve"
        ));
    }
    let (kind, since) = stopped_kind(input)?;
    Some(format!(
        "whether the cluster recovers: no {kind} succeeded after {since}. See --must-serve"
    ))
}

/// Finds a kind of operation that kept failing after its last success. Also returns the time of that success.
fn stopped_kind(Input { history, nodes, .. }: &Input) -> Option<(&'static str, Time)> {
    let mut last_successes = IndexMap::default();
    for (_, _, completed) in history.pairs() {
        if let Some(success) = completed.filter(|event| is_success(event)) {
            last_successes.insert(success.f, success.time);
        }
    }

    let mut later_failures: BTreeMap<&'static str, usize> = BTreeMap::new();
    for failed in failed_operations(history, nodes, Purpose::WORKLOAD) {
        let kind = failed.invoked.f;
        let is_later = last_successes.get(kind).is_some_and(|last| *last < failed.invoked.time);
        let is_excused = failed.is_unreachable || failed.failure.is_about_data();
        if is_later && !is_excused {
            *later_failures.entry(kind).or_default() += 1;
        }
    }

    let (kind, _) = later_failures.into_iter().find(|(_, count)| *count >= MIN_SAMPLE)?;
    Some((kind, last_successes[kind]))
}

fn hot_key(history: &History) -> Option<String> {
    if history.measured::<HottestKey>().is_none() || targets::check_hot_key(history).is_some() {
        return None;
    }
    Some("--max-key-share, because too few operations succeeded".into())
}

impl Check for Untested {
    fn priority(&self) -> Priority {
        if self.is_required { Priority::Undecided } else { Priority::Warning }
    }

    fn problem(&self) -> Option<(Finding, String)> {
        Some((self.finding, format!("Not tested: {}", self.what)))
    }

    fn row(&self) -> (&'static str, String) {
        ("Not tested", self.what.clone())
    }
}
