//! The settings that the event loop takes from a run's flags.

use std::time::Duration;

use world::names::NodeNames;
use world::network::Conditions;
use world::workload::broadcast::topology::Topology;
use world::workload::{SessionOptions, WorkloadKind};

/// The settings that apply to a whole run. Operations and faults are not included: they are in the run's plan.
#[derive(Debug, Clone)]
pub struct RunSettings {
    /// The workload that clients run.
    pub workload: WorkloadKind,
    /// The names of the nodes.
    pub nodes: NodeNames,
    /// The number of clients, and the options for their operations.
    pub session: SessionOptions,
    /// The expected number of operations.
    pub operations: u64,
    /// The network's latency, and its rates of loss and duplication.
    pub conditions: Conditions,
    /// When the network stops adding latency, relative to the start of the main phase.
    pub latency_until: Option<Duration>,
    /// The topology to send to nodes, if the workload has one.
    pub topology: Topology,
    /// Whether every message is shown when it is sent.
    pub log_net_send: bool,
    /// Whether every message is shown when it is delivered.
    pub log_net_recv: bool,
}
