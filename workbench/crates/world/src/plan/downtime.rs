//! Plans a downtime check, which tests that a minority with faulty links can't disturb a connected majority.
//!
//! An isolated node is harmless, because its messages reach nobody. But a node with only some working links can do
//! harm. If it is the leader, its heartbeats may stop the followers from electing a new leader, even though it can't
//! commit anything. If it is a follower, it may keep starting elections, and so depose one leader after another.
//!
//! The check has three periods of equal length. `--liveness` sets that length, which is 5 s in this example:
//!
//! ```text
//!  0 s  the network heals          any election from the earlier faults has time to finish
//!  5 s  the minority's links fail  the leader may be in the minority, so the majority gets time to recover
//! 10 s  the measurement starts     from now on, operations must succeed without a long gap
//! 15 s  the measurement ends
//! ```

use std::time::Duration;

use clap::ValueEnum;
use rand::RngExt;
use rand::seq::SliceRandom;

use super::generator::ScheduledOperation;
use super::liveness::{probes_in_turn, schedule, spaced};
use crate::checker::{CheckFlags, PROBE_INTERVAL};
use crate::names::NodeNames;
use crate::network::partition::Partition;
use crate::random;
use crate::record::history::History;
use crate::record::steady_state::{DowntimeWindow, MinorityLinks};
use crate::time::Time;
use crate::workload::Session;

/// The plan of a downtime check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DowntimeCheck {
    majority: Vec<usize>,
    minority: Vec<usize>,
    links: MinorityLinks,
    /// The only majority node that stays connected to the minority. Used only if `links` is `Partial`.
    bridge: usize,
    period: Duration,
    max_millis: u64,
}

impl DowntimeCheck {
    /// Plans the check that `flags` ask for, if any, in a cluster of `nodes` nodes.
    pub fn requested(flags: &CheckFlags, nodes: usize, seed: u64) -> Option<DowntimeCheck> {
        Some(DowntimeCheck::new(
            nodes,
            flags.minority_links,
            flags.liveness?,
            flags.max_downtime?,
            seed,
        ))
    }

    /// Plans a check for a cluster of `nodes` nodes. `seed` chooses the minority. If `links` is `None`, `seed` also
    /// chooses how the minority's links fail.
    pub fn new(
        nodes: usize,
        links: Option<MinorityLinks>,
        period: Duration,
        max_millis: u64,
        seed: u64,
    ) -> DowntimeCheck {
        let rng = &mut random::generator(seed, "downtime check");
        let kinds = MinorityLinks::value_variants();
        let links = links.unwrap_or(kinds[rng.random_range(0..kinds.len())]);
        let mut majority: Vec<usize> = (0..nodes).collect();
        majority.shuffle(rng);
        let (mut minority, bridge) = (majority.split_off(nodes / 2 + 1), majority[0]);
        majority.sort();
        minority.sort();
        DowntimeCheck { majority, minority, links, bridge, period, max_millis }
    }

    /// How the minority's links fail.
    pub fn links(&self) -> MinorityLinks {
        self.links
    }

    /// The length of each of the three periods.
    pub fn period(&self) -> Duration {
        self.period
    }

    /// The partition that breaks the minority's links. `number` is the partition's position in the run.
    pub fn partition(&self, number: usize, nodes: &NodeNames) -> Partition {
        let mut blocked = vec![];
        for &faulty in &self.minority {
            for other in 0..nodes.count() {
                match self.links {
                    MinorityLinks::SendOnly => blocked.push((other, faulty)),
                    MinorityLinks::Partial if other == self.bridge => {}
                    _ => blocked.extend([(other, faulty), (faulty, other)]),
                }
            }
        }
        Partition::blocking(number, nodes, blocked)
    }

    /// Describes the measurement period, given that the minority's links failed at the time `failed`.
    pub fn window(&self, failed: Time, nodes: &NodeNames) -> DowntimeWindow {
        let name = |node: &usize| nodes[*node].to_owned();
        let start = failed + self.period;
        DowntimeWindow {
            majority: self.majority.iter().map(name).collect(),
            minority: self.minority.iter().map(name).collect(),
            links: self.links,
            bridge: (self.links == MinorityLinks::Partial).then(|| name(&self.bridge)),
            failed,
            rejoins: (self.links == MinorityLinks::Rejoining).then(|| start + self.period / 5),
            until: start + self.period,
            max_millis: self.max_millis,
        }
    }

    /// Schedules the check's requests (probes), given that the minority's links failed at the time `failed`.
    ///
    /// A few probes are sent while the majority recovers, because some servers elect a leader only when a request
    /// arrives. During the measurement, every node that could be the leader gets a probe once per `PROBE_INTERVAL` or
    /// more often, because some servers accept requests only at the leader.
    pub fn probes(
        &self,
        failed: Time,
        session: &dyn Session,
        history: &History,
    ) -> Vec<ScheduledOperation> {
        let nodes = self.possible_leaders();
        let count = nodes.len() as u64;
        let millis = (PROBE_INTERVAL.as_millis() as u64).div_ceil(count);
        // Probe more often if necessary, so that the gap between a node's probes doesn't exceed the allowed downtime.
        let short_gap = Duration::from_millis(millis.min(self.max_millis / count).max(1));
        let recovery = spaced(failed, PROBE_INTERVAL, self.period);
        let measurement = spaced(failed + self.period, short_gap, self.period);
        schedule(probes_in_turn(&nodes, recovery.chain(measurement)), session, history)
    }

    /// The nodes that are connected to a quorum. Usually these are just the majority's nodes. The exception is a
    /// three-node cluster with `Partial` links, where the minority's only node forms a quorum with `bridge`.
    fn possible_leaders(&self) -> Vec<usize> {
        let has_quorum = self.links == MinorityLinks::Partial && self.majority.len() == 2;
        self.majority.iter().chain(self.minority.iter().filter(|_| has_quorum)).copied().collect()
    }
}
