//! Reports what a run has not tested. A check that had nothing to judge has not passed.
//!
//! If a flag asked for the check, the verdict is unknown. Otherwise the verdict stays Maelstrom's, with a warning.

use std::collections::BTreeMap;

use super::answers::MIN_SAMPLE;
use super::downtime::Downtime;
use super::excuses::excused_kinds;
use super::serving::{abandoned_nodes, plausibly_refused};
use super::{Check, Priority};
use crate::checker::unreachable::failed_operations;
use crate::checker::{Finding, targets};
use crate::compact::IndexMap;
use crate::record::classification::{Purpose, is_success, operations_for};
use crate::record::final_reader;
use crate::record::history::History;
use crate::record::hottest_key::HottestKey;
use crate::record::judgement::ObjectionKind;
use crate::record::liveness::liveness_start;
use crate::record::serving::{MustServe, ServingRecord, first_probe, has_judged_probes};
use crate::record::steady_state::{DiskSizes, DiskWrites, Measurement};
use crate::text::{joined, listed};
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
        let history = input.history;
        let is_final_state_required = input.workload().requires_final_reads(input);
        let required = disks(history)
            .or_else(|| unasked_nodes(history))
            .or_else(|| refused_kinds(input))
            .or_else(|| Downtime::check(history)?.why_undecided())
            .or_else(|| final_state(input).filter(|_| is_final_state_required));
        let is_required = required.is_some();
        let what = required
            .or_else(|| final_state(input))
            .or_else(|| unread_nodes(input))
            .or_else(|| recovery(input))
            .or_else(|| hot_key(history))?;
        Some(Untested { finding: Finding::UNTESTED, what, is_required })
    }

    /// A *vacuous* pass: the checker of a custom workload says that it had nothing to judge.
    pub fn vacuous(history: &History) -> Option<Untested> {
        let objection = history.judgement()?.objection.as_ref();
        let what = objection.filter(|it| it.kind == ObjectionKind::Untested)?.message.clone();
        Some(Untested { finding: Finding::VACUOUS, what, is_required: false })
    }
}

/// Empty disks prove nothing, because a real process may write its files where the workbench doesn't measure them.
fn disks(history: &History) -> Option<String> {
    let has_no_size = DiskSizes::find(history)
        .is_some_and(|(_, sizes)| sizes.disks.values().all(|size| *size == 0));
    let has_no_writes = DiskWrites::find(history).is_some_and(|(_, writes)| !writes.are_disks_used);
    (has_no_size || has_no_writes).then(|| {
        "the use of disks, which are empty: save the state with node.disk(), or in $WORKBENCH_DISK".into()
    })
}

fn unasked_nodes(history: &History) -> Option<String> {
    let unasked = ServingRecord::find(history)?.1.probes?.unasked;
    let names = listed(unasked.iter());
    (!unasked.is_empty()).then(|| format!("{names}, where some kind of operation neither started nor succeeded. If that is intended, use --must-serve cluster"))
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
    let must_serve = match input.workload().may_elect_leader() {
        true => MustServe::Cluster,
        false => MustServe::EveryNode,
    };
    let nodes = abandoned_nodes(input, must_serve);
    let names = listed(nodes.iter().map(|node| &input.nodes[*node]));
    (!nodes.is_empty()).then(|| format!("the final state of {names}, whose final requests failed"))
}

/// Names the nodes that have answered only probes at the end, if the checker couldn't judge those.
fn unread_nodes(Input { history, nodes, .. }: &Input) -> Option<String> {
    ServingRecord::find(history).filter(|_| !has_judged_probes(history))?;
    let was_asked = |node, purpose| {
        operations_for(history, &[purpose]).any(|(operation, ..)| operation.node == node)
    };
    operations_for(history, &[Purpose::Final])
        .next()
        .filter(|_| !final_reader::is_recorded(history))?;
    let unread: Vec<_> = (0..nodes.count())
        .filter(|&node| was_asked(node, Purpose::ServingProbe) && !was_asked(node, Purpose::Final))
        .collect();
    let names = listed(unread.iter().map(|node| &nodes[*node]));
    (!unread.is_empty()).then(|| format!("the final state of {names}, which had no final request"))
}

/// Names a kind of operation that wasn't succeeding when the run ended, if no probes have tested it since.
fn recovery(input @ Input { history, nodes, .. }: &Input) -> Option<String> {
    if first_probe(history).is_some() || liveness_start(history).is_some() {
        return None;
    }
    if let Some(f) = excused_kinds(input).first() {
        return Some(format!(
            "{f}, which never succeeded, perhaps because of faults or conflicts. See --must-serve"
        ));
    }
    let mut last_successes = IndexMap::default();
    let completions = history.pairs().filter_map(|(.., completed)| completed);
    last_successes.extend(completions.filter(|end| is_success(end)).map(|end| (end.f, end.time)));
    let mut trailing: BTreeMap<&str, usize> = BTreeMap::new();
    for failed in failed_operations(history, nodes, Purpose::WORKLOAD) {
        let is_late =
            last_successes.get(failed.invoked.f).is_some_and(|ok| *ok < failed.invoked.time);
        let is_excused = failed.is_unreachable || failed.failure.is_about_data();
        *trailing.entry(failed.invoked.f).or_default() += usize::from(is_late && !is_excused);
    }
    let (f, _) = trailing.into_iter().find(|(_, count)| *count >= MIN_SAMPLE)?;
    let since = last_successes[f];
    Some(format!("whether the cluster recovers: no {f} succeeded after {since}. See --must-serve"))
}

fn hot_key(history: &History) -> Option<String> {
    (HottestKey::find(history).is_some() && targets::check_hot_key(history).is_none())
        .then(|| "--max-key-share, because too few operations succeeded".into())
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
