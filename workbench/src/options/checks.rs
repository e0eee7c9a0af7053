//! Derives the rules of a run from its flags, and turns checks off for runs to which they don't apply.

use world::plan::liveness::LivenessCheck;
use world::record::history::History;
use world::record::serving::MustServe;
use world::workload::WorkloadKind;

use super::Options;

/// The workloads that support `--liveness`. This text is used in error messages.
pub(super) const LIVENESS_WORKLOADS: &str = "lin-kv, txn-list-append and unique-ids";

impl Options {
    pub(crate) fn liveness_check(&self, seed: u64) -> Option<LivenessCheck> {
        LivenessCheck::requested(&self.checks, self.nodes.count(), seed)
    }

    pub(super) fn supports_liveness(&self) -> bool {
        self.session().probe(&History::new(), 0, 0).is_some()
    }

    /// Who must serve at the end. Maelstrom requires nothing, and a liveness check proves more than this check does.
    pub(crate) fn must_serve(&self) -> MustServe {
        let needs_proof = self.strict && self.checks.liveness.is_none();
        let is_required = needs_proof || self.workload.is_custom();
        self.checks.must_serve.unwrap_or(if is_required {
            MustServe::Cluster
        } else {
            MustServe::None
        })
    }

    /// Whether `must_serve` allows no failed operation in a run without faults. In some workloads, an election or a
    /// conflict can make a correct node reject a request.
    pub(crate) fn forbids_failures(&self, must_serve: MustServe) -> bool {
        must_serve == MustServe::EveryNode
            && self.workload.built_in().is_some_and(|workload| !workload.may_elect_leader())
    }

    /// Makes the default of `--must-serve` explicit, so that the run sends probes. A scenario sends only the requests
    /// that it lists, unless it sets the flag itself. With `--capacity`, probes would add to the load.
    pub(crate) fn with_serving_probes(mut self) -> Options {
        let may_probe = self.scenario.is_none() && self.network.capacity.is_none();
        if may_probe && self.must_serve() != MustServe::None {
            self.checks.must_serve = Some(self.must_serve());
        }
        self
    }

    /// Removes the limits on messages, bytes, hot keys and latency.
    pub(crate) fn remove_cost_limits(&mut self) {
        self.checks.remove_cost_limits();
        self.targets.max_msgs_per_op = None;
        (self.targets.max_median_latency, self.targets.max_latency) = (None, None);
    }

    /// Removes `--liveness`, and the flags that depend on it.
    pub(crate) fn remove_liveness_check(&mut self) {
        (self.checks.liveness, self.checks.probe_one_node) = (None, false);
        self.keep_steady_state_check(None);
    }

    /// Whether `--strict` or `--consensus` adds the rule that reads must find every written key. Returns false with `--no-cas`,
    /// because that flag already enforces the rule.
    pub(super) fn requires_keys(&self) -> bool {
        let is_required = self.consensus || self.strict;
        is_required && self.workload == WorkloadKind::LinKv && !self.workload_options.no_cas
    }

    /// Whether the run is allowed to pass without a successful `cas`. With `--read-fraction`, there can be so few
    /// writes that no `cas` finds the value that it expects.
    pub(crate) fn is_mostly_reads(&self) -> bool {
        let has_fraction = self.workload_options.read_fraction.is_some();
        has_fraction && self.workload == WorkloadKind::LinKv && self.availability.is_none()
    }
}
