//! Builds the parts of an event loop that depend on the run's settings and plan.

use world::network::Network;
use world::plan::Plan;
use world::record::history::History;
use world::service::Services;
use world::time::Time;

use super::reconfigurations::Operator;
use crate::cluster::Cluster;
use crate::run::limits::message_limits::MessageLimits;
use crate::run::limits::pace::Pace;
use crate::run::limits::traffic_limits::TrafficLimits;
use crate::run::settings::RunSettings;

/// An empty history, with room for the expected operations.
pub(super) fn history(settings: &RunSettings, plan: &Plan) -> History {
    match plan.written_operations() {
        0 => History::with_capacity(settings.operations as usize),
        in_scenario => History::with_capacity(in_scenario),
    }
}

pub(super) fn message_limits(
    settings: &RunSettings,
    plan: &Plan,
    cluster: &Cluster,
) -> MessageLimits {
    MessageLimits::new(&settings.nodes, settings.session.workers as u64, operations(settings, plan))
        .lasting(plan.end().since(Time::ZERO))
        .described_by(cluster.describe())
}

pub(super) fn traffic_limits(settings: &RunSettings, plan: &Plan) -> TrafficLimits {
    let mut limits = TrafficLimits::new(&settings.nodes);
    if let Some(target) = settings.targets.max_msgs_per_op {
        limits.set_target(target, operations(settings, plan), plan.end().since(Time::ZERO));
    }
    limits
}

pub(super) fn pace(settings: &RunSettings, plan: &Plan) -> Pace {
    Pace::new(settings.nodes.count() as u64, operations(settings, plan))
}

/// The limits grow with the number of operations. But idle nodes send messages too, so count at least one operation
/// per second.
fn operations(settings: &RunSettings, plan: &Plan) -> u64 {
    let seconds = plan.end().since(Time::ZERO).as_secs();
    settings.operations.max(plan.written_operations() as u64).max(seconds)
}

/// The network, which takes the faults of single messages out of `plan`.
pub(super) fn network(settings: &RunSettings, plan: &mut Plan, seed: u64) -> Network {
    let mut network = Network::new(settings.network.conditions(), plan.take_message_faults(), seed);
    if let Some(delays) = &plan.delays {
        network.track_delays(delays);
    }
    if settings.network.fifo {
        network.order_links();
    }
    network
}

pub(super) fn services(settings: &RunSettings, seed: u64) -> Services {
    let mut services = Services::new(seed);
    if settings.checks.max_key_share.is_some() || settings.checks.max_service_bytes.is_some() {
        services.count_writes();
    }
    services
}

/// The operator that requests membership changes. `None` if all nodes are members throughout the run.
pub(super) fn operator(settings: &RunSettings, plan: &Plan) -> Option<Operator> {
    let nodes = settings.nodes.count();
    match settings.faults.initial_members {
        Some(members) => Some(Operator::new(nodes, members)),
        None if plan.has_reconfigurations() => Some(Operator::new(nodes, nodes)),
        None => None,
    }
}
