//! The settings of the *general races*, which suit any workload and need no `--consensus`.
//! `world::plan::races::GeneralRace` plans their runs.
//!
//! Their faults are harsher than a challenge's, so a correct server may fail requests. A general race therefore checks
//! only safety, and that the cluster serves again after the faults.

use std::time::Duration;

use world::checker::Availability;
use world::network::Distribution::Spiky;
use world::plan::RECOVERY;
use world::plan::races::GeneralRace::{self, LateRequest, LongFault, SuddenKill};
use world::random;
use world::record::serving::MustServe;

use super::sample::pick;
use super::{Concurrency, Options};

/// The fields that a general race overwrites.
const REPLACED: [&str; 11] = [
    "rate",
    "time_limit",
    "concurrency",
    "nemesis_interval",
    "latency",
    "latency_dist",
    "latency_until",
    "availability",
    "max_failures",
    "max_staleness",
    "liveness",
];

/// How long a late message takes, in milliseconds. Some bugs need a request that arrives soon after its timeout, which
/// is usually about a second. Others need a request that arrives after the whole operation.
const SPIKES: [u64; 4] = [1_200, 1_500, 2_500, 6_000];

/// A spike takes this many times the mean latency.
const SPIKE_FACTOR: u64 = 10;

impl Options {
    /// Whether this run is a general or a directed race, whose requests and faults replace those of the flags.
    pub(crate) fn is_small_race(&self) -> bool {
        self.added().general_race.is_some() || self.is_directed_race()
    }

    /// Why the flags keep `race` from running, if they do.
    pub(super) fn obstacle_to(&self, race: GeneralRace) -> Option<String> {
        let can_partition = self.has_partitions() && self.nodes.count() > 1;
        match race {
            SuddenKill if !self.has_kills() => Some("it needs kills".into()),
            LongFault if !can_partition && self.outage_kinds().is_empty() => {
                Some("it needs partitions, kills or pauses".into())
            }
            _ => self.fixed_flag(&REPLACED),
        }
    }

    pub(super) fn draw_general_race(&mut self, race: GeneralRace, seed: u64) {
        self.require_only_eventual_service();
        // The serving check doesn't count latency as a fault, so it would blame a node for every timeout.
        if race == LateRequest && self.serving_check_forbids_failures() {
            self.added_mut().must_serve = Some(MustServe::Cluster);
        }
        let spike = pick(&SPIKES, &mut random::generator(seed, "race conditions"));
        let (seconds, rate, latency) = match race {
            // At a high rate, the fault interrupts many requests. But a cluster with a leader needs time to elect it.
            LongFault if self.must_serve() == MustServe::EveryNode => (60, 300.0, 2),
            LongFault => (60, 3.0, 5),
            LateRequest => (80, 3.0, spike / SPIKE_FACTOR),
            // Sudden kills.
            _ => (12, 15.0, 5),
        };
        (self.time_limit, self.rate) = (Duration::from_secs(seconds), rate);
        self.latency = Duration::from_millis(latency);
        (self.latency_dist, self.latency_until) =
            (race == LateRequest).then_some((Spiky, self.time_limit)).unzip();
        // The plan adds a client whenever it needs one.
        self.concurrency = Concurrency::PerNode(1);
        self.nemesis_interval = None;

        // A backoff that keeps doubling can grow as long as the fault.
        let recovery = if race == LongFault { self.time_limit + RECOVERY } else { 2 * RECOVERY };
        let (nodes, added) = (self.nodes.count(), self.added_mut());
        added.recovery_time = added.recovery_time.max(Some(recovery));
        added.initial_members = added.initial_members.map(|_| nodes);
        added.general_race = Some(race);
    }

    /// Whether `--must-serve` allows no operation to fail in a run without faults.
    fn serving_check_forbids_failures(&self) -> bool {
        self.must_serve() == MustServe::EveryNode
            && self.built_in_workload().is_some()
            && !self.workload().may_elect_leader()
    }

    /// Replaces the checks that have deadlines with the serving check.
    fn require_only_eventual_service(&mut self) {
        let who = match (self.availability.take(), self.targets.max_failures.take()) {
            (Some(Availability::Total), _) | (_, Some(0)) => MustServe::EveryNode,
            _ => MustServe::Cluster,
        };
        self.added_mut().must_serve.get_or_insert(who);
        self.workload_options.max_staleness = None;
        self.remove_liveness_check();
    }
}
