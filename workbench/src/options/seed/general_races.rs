//! The settings of the *general races*, which suit any workload and need no `--consensus`.
//! `world::plan::races::GeneralRace` plans their runs.
//!
//! Their faults are harsher than a challenge's, so a correct server may fail requests. A general race therefore checks
//! only safety, and that the cluster serves again after the faults.

use std::time::Duration;

use world::checker::Availability;
use world::network::Distribution::Spiky;
use world::plan::RECOVERY;
use world::plan::races::GeneralRace::{self, LateRequest, LongFault};
use world::random;
use world::record::serving::MustServe;

use super::pick;
use crate::options::plan_kind::PlanKind;
use crate::options::{Concurrency, Options};

/// How long a late message takes, in milliseconds. Some bugs need a request that arrives soon after its timeout, which
/// is usually about a second. Others need a request that arrives after the whole operation.
const SPIKES: [u64; 4] = [1_200, 1_500, 2_500, 6_000];

/// A spike takes this many times the mean latency.
const SPIKE_FACTOR: u64 = 10;

/// `REPLACED_BY_GENERAL` must list the flags that this overwrites.
pub(super) fn draw(options: &mut Options, race: GeneralRace, seed: u64) {
    require_only_eventual_service(options);
    // The serving check doesn't count latency as a fault, so it would blame a node for every timeout.
    if race == LateRequest && serving_check_forbids_failures(options) {
        options.checks.must_serve = Some(MustServe::Cluster);
    }

    let spike = pick(&SPIKES, &mut random::generator(seed, "race conditions"));
    let (seconds, rate, latency) = match race {
        // At a high rate, the fault interrupts many requests. But a cluster with a leader needs time to elect it.
        LongFault if options.must_serve() == MustServe::EveryNode => (60, 300.0, 2),
        LongFault => (60, 3.0, 5),
        LateRequest => (80, 3.0, spike / SPIKE_FACTOR),
        // Sudden kills.
        _ => (12, 15.0, 5),
    };

    options.time_limit = Duration::from_secs(seconds);
    options.rate = rate;
    options.network.latency = Duration::from_millis(latency);
    if race == LateRequest {
        options.network.latency_dist = Some(Spiky);
        options.network.latency_until = Some(options.time_limit);
    } else {
        options.network.latency_dist = None;
        options.network.latency_until = None;
    }
    // The plan adds a client whenever it needs one.
    options.concurrency = Concurrency::PerNode(1);
    options.nemesis_interval = None;

    // A backoff that keeps doubling can grow as long as the fault.
    let recovery = if race == LongFault { options.time_limit + RECOVERY } else { 2 * RECOVERY };
    let (nodes, flags) = (options.nodes.count(), &mut options.fault_flags);
    flags.recovery_time = flags.recovery_time.max(Some(recovery));
    flags.initial_members = flags.initial_members.map(|_| nodes);
    options.plan_kind = PlanKind::GeneralRace(race);
}

/// Whether `--must-serve` allows no operation to fail in a run without faults.
fn serving_check_forbids_failures(options: &Options) -> bool {
    options.must_serve() == MustServe::EveryNode
        && !options.workload.is_custom()
        && !options.workload.may_elect_leader()
}

/// Replaces the checks that have deadlines with the serving check. Unless `--must-serve` says who
/// must serve, a challenge that allows no request to fail gets `every-node`, and others `cluster`.
fn require_only_eventual_service(options: &mut Options) {
    let who = match (options.availability.take(), options.targets.max_failures.take()) {
        (Some(Availability::Total), _) | (_, Some(0)) => MustServe::EveryNode,
        _ => MustServe::Cluster,
    };
    options.checks.must_serve.get_or_insert(who);
    options.workload_options.max_staleness = None;
    options.remove_liveness_check();
}
