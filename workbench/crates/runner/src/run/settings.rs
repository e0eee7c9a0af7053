//! The settings that the event loop takes from a run's flags.

use std::time::Duration;

use world::checker::{CheckFlags, Targets};
use world::names::NodeNames;
use world::network::NetworkFlags;
use world::plan::{FaultFlags, Plan, RECOVERY};
use world::record::serving::MustServe;
use world::time::Time;
use world::workload::broadcast::topology::Topology;
use world::workload::{AnyWorkload, SessionOptions};

/// The settings that apply to a whole run. Operations and faults are not included: they are in the run's plan.
#[derive(Debug, Clone)]
pub struct RunSettings {
    /// The workload that clients run.
    pub workload: AnyWorkload,
    /// The names of the nodes.
    pub nodes: NodeNames,
    /// The number of clients, and the options for their operations.
    pub session: SessionOptions,
    /// The expected number of operations.
    pub operations: u64,
    /// How the network delivers messages.
    pub network: NetworkFlags,
    /// What faults do to the nodes and their clients.
    pub faults: FaultFlags,
    /// The limits on messages, failures and latency.
    pub targets: Targets,
    /// The optional checks.
    pub checks: CheckFlags,
    /// Who must serve clients once the faults have ended. Unless `checks` names them too, the run sends no probes, and
    /// the rule applies only to the final requests.
    pub must_serve: MustServe,
    /// The topology to send to nodes, if the workload has one.
    pub topology: Topology,
    /// Whether every message is shown when it is sent.
    pub log_net_send: bool,
    /// Whether every message is shown when it is delivered.
    pub log_net_recv: bool,
}

impl RunSettings {
    /// How long the serving check retries its probes. A short `--recovery-time` doesn't reduce it.
    pub(super) fn serving_limit(&self) -> Duration {
        2 * self.faults.recovery().max(RECOVERY)
    }

    /// When the final operations of `plan` start, if the network healed at the time `healed`.
    pub fn final_time(&self, plan: &Plan, healed: Time) -> Time {
        // A scenario can set the time of the final operations. But a liveness check delays the heal, possibly past that
        // time. In that case, ignore the scenario's time, so that the nodes can still recover.
        let planned =
            plan.final_time().filter(|time| self.checks.liveness.is_none() || *time > healed);
        planned.map_or(healed + self.faults.recovery(), |time| time.max(healed))
    }
}
