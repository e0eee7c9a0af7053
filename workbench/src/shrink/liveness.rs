//! Shrinks runs that end with a liveness check, which tests that the cluster makes progress after the faults end.
//!
//! The liveness check and the checks after it add steps to the end of a run. The simulator generates these steps, so
//! shrinking can't remove them one by one. If one of these checks found the failure, we keep that check. Otherwise,
//! we replace the checks with ordinary scenario steps, which shrinking can remove. Those steps must keep the check's
//! guarantee that the nodes which it isolates get no more requests.

use std::collections::BTreeMap;
use std::time::Duration;

use world::checker::Finding;
use world::plan::generator::Assignment;
use world::plan::step::{Action, NodeFault, Step, StepKind};
use world::record::history::{History, Value};
use world::record::liveness::probes;
use world::record::membership::MembershipHistory;
use world::record::outages::Verb;
use world::record::serving::ServingRecord;
use world::record::serving_probes::without_probes;
use world::record::steady_state::{DiskWrites, DowntimeWindow};
use world::time::Time;

use super::case::Case;
use super::failure::FailureKind;

/// The smallest cluster in which a majority is not the whole cluster.
const MIN_NODES: usize = 3;

impl Case {
    /// Keeps only the end-of-run checks that are needed to detect `failure`. If none is needed, replaces the checks
    /// with ordinary steps that repeat the requests in `history`. Returns `None` if nothing changes.
    pub(super) fn with_fewer_checks(
        &self,
        failure: FailureKind,
        history: &History,
    ) -> Option<Case> {
        let mut case = self.clone();
        // Without faults, `--must-serve every-node` implies this limit, which must remain.
        if failure == FailureKind::Found(Finding::FAILURES)
            && history.measured::<ServingRecord>().is_some_and(|record| {
                record.is_fault_free && self.options.forbids_failures(record.must_serve)
            })
        {
            case.options.targets.max_failures = Some(0);
        }
        case.options
            .checks
            .must_serve
            .take_if(|_| failure != FailureKind::Found(Finding::NOT_SERVING));
        let (FailureKind::Found(finding), true) = (failure, failure.is_after_faults()) else {
            let as_steps = case.with_liveness_check_as_steps(&without_probes(history));
            return as_steps.or((case.options != self.options).then_some(case));
        };
        // Set the kind of link failure explicitly, so that the scenario file records it.
        case.options.checks.minority_links =
            self.options.downtime_check(self.seed).map(|check| check.links());
        // The check for write-free reads reports `NO_PROGRESS` if no read succeeds. In that case, keep the check.
        let has_rejected_reads =
            finding == Finding::NO_PROGRESS && history.measured::<DiskWrites>().is_some();
        let kept = if has_rejected_reads { Finding::WRITES_ON_READ } else { finding };
        case.options.keep_steady_state_check(Some(kept));
        (case.options != self.options).then_some(case)
    }

    /// Replaces the liveness check and the checks after it with ordinary steps.
    fn with_liveness_check_as_steps(&self, history: &History) -> Option<Case> {
        let mut check = self.options.liveness_check(self.seed)?;
        let (faults_end, nodes) = (self.scenario.end(), &self.options.nodes);
        let mut start = faults_end;
        if let Some(membership) = MembershipHistory::of(history) {
            let members: Vec<_> =
                membership.last_members().iter().filter_map(|name| nodes.place(name)).collect();
            check = check.among(&members);
            // The liveness check starts only after the last membership change has finished.
            start = start
                .max(membership.changes.last().and_then(|change| change.until).unwrap_or(start));
        }
        let partition = check.partition(0, nodes).map_or(Action::Heal, Action::Partition);
        let recoveries = [Verb::Resume, Verb::Start]
            .map(|verb| Action::Nodes(NodeFault { verb, nodes: (0..nodes.count()).collect() }));
        let (first, waited) = match start > faults_end {
            true => (Action::Heal, Some(Step { at: start, action: partition })),
            false => (partition, None),
        };
        let faults = [first]
            .into_iter()
            .chain(recoveries)
            .map(|action| Step { at: faults_end, action })
            .chain(waited);
        let probes = probes(history).filter(|(_, invoked, _)| !invoked.is_final);
        let probes = probes.map(|(operation, invoked, _)| {
            let value =
                if let Value::Json(value) = &invoked.value { Some(value.clone()) } else { None };
            let assignment = Assignment::Node(operation.node);
            Step { at: invoked.time, action: Action::Operation { assignment, f: invoked.f, value } }
        });
        let mut later: Vec<Step> =
            self.downtime_faults(history).into_iter().chain(probes).collect();
        later.sort_by_key(|step| step.at);
        let end = later
            .last()
            .map_or(start, |step| step.at + Duration::from_millis(1))
            .max(start + check.length());
        // The new steps make the scenario longer. End all earlier faults by `faults_end`, so they don't affect these
        // steps.
        let earlier = self.retimed(|time| time.min(faults_end)).scenario.steps;
        let mut case = self.with_steps(earlier.into_iter().chain(faults).chain(later)).renumbered();
        case.scenario.time_limit = Some(end);
        case.scenario.final_time.take_if(|time| *time <= end);
        case.options.remove_liveness_check();
        Some(case)
    }

    /// The partition that the downtime check made in `history`, and the heals before and after it.
    fn downtime_faults(&self, history: &History) -> Vec<Step> {
        let (Some(check), Some(window)) =
            (self.options.downtime_check(self.seed), history.measured::<DowntimeWindow>())
        else {
            return vec![];
        };
        let healed = Time::ZERO + window.failed.since(Time::ZERO + check.period());
        let cut = Step {
            at: window.failed,
            action: Action::Partition(check.partition(0, &self.options.nodes)),
        };
        let heal = |at| Step { at, action: Action::Heal };
        [heal(healed), cut].into_iter().chain(window.rejoins.map(heal)).collect()
    }

    /// The longest outage that shrinking may produce, or `None` if there is no limit.
    ///
    /// In a run with a liveness check, every outage ends, so a correct server may wait for a node to return. If
    /// shrinking lengthened an outage, that server's requests would fail, which looks like the original bug.
    pub(super) fn max_outage(&self, failure: FailureKind) -> Option<Duration> {
        let applies = failure == FailureKind::Found(Finding::FAILURES)
            && self.options.checks.liveness.is_some();
        applies.then(|| self.longest_outage())
    }

    /// The duration of the longest kill or pause. An outage without a recovery step lasts until the
    /// liveness check, or forever if there is no such check.
    pub(super) fn longest_outage(&self) -> Duration {
        let (mut since, mut longest) = (BTreeMap::new(), Duration::ZERO);
        for Step { at, action } in &self.scenario.steps {
            let Action::Nodes(NodeFault { verb, nodes }) = action else { continue };
            for node in nodes {
                let outage = (node, matches!(verb, Verb::Kill | Verb::Start));
                if matches!(verb, Verb::Kill | Verb::Pause) {
                    since.entry(outage).or_insert(*at);
                } else if let Some(start) = since.remove(&outage) {
                    longest = longest.max(at.since(start));
                }
            }
        }
        let end = self.options.checks.liveness.map(|_| self.scenario.end());
        let unfinished =
            since.into_values().map(|start| end.map_or(Duration::MAX, |end| end.since(start)));
        unfinished.fold(longest, Duration::max)
    }

    /// Whether the liveness check makes the only partitions. A correct server may then rely on getting no request while
    /// it is isolated. For example, the primary of an asynchronous backup would acknowledge a write that is then lost.
    pub(super) fn is_partitioned_only_by_checks(&self) -> bool {
        self.options.checks.liveness.is_some() && !self.scenario.has(StepKind::Partition)
    }

    /// Whether a request may go to a node that can't reach any other node.
    pub(super) fn has_request_at_isolated_node(&self) -> bool {
        /// A partition that starts in the same tick of the timers as a request may drop that request's messages.
        const TICK: Duration = Duration::from_millis(1);
        let steps = &self.scenario.steps;
        let changes: Vec<&Step> = self.scenario.steps_of(StepKind::Partition).collect();
        steps.iter().any(|step| {
            let Action::Operation { assignment, .. } = step.action else { return false };
            let latest = changes.iter().rfind(|change| change.at < step.at + TICK);
            let Some(Step { action: Action::Partition(partition), .. }) = latest else {
                return false;
            };
            let Assignment::Node(node) = assignment else { return true };
            let cut_links = partition.pairs().filter(|&(src, dest)| src == node && dest != node);
            cut_links.count() + 1 == self.options.nodes.count()
        })
    }

    /// Whether the case has a downtime check, but too few nodes to cut off a minority.
    pub(super) fn is_missing_a_minority(&self) -> bool {
        self.options.checks.max_downtime.is_some() && self.options.nodes.count() < MIN_NODES
    }

    /// Whether shrinking has changed the `original` case so much that even a correct server could fail the liveness
    /// check. For example, the cluster may have become too small.
    pub(super) fn is_unfair_to_liveness(&self, original: &Case) -> bool {
        self.options.nodes.count() < original.options.nodes.count().min(MIN_NODES)
            || (self.has_latency_after_faults() && !original.has_latency_after_faults())
    }

    fn has_latency_after_faults(&self) -> bool {
        let main_phase = self.scenario.end().since(Time::ZERO);
        !self.options.network.latency.is_zero()
            && self.options.network.latency_until.is_none_or(|until| until > main_phase)
    }
}
