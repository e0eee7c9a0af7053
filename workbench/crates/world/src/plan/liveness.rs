//! Plans a liveness check. After the main phase, only a bare majority of the nodes stays connected,
//! and clients send requests, called probes, to those nodes.
//!
//! Healing the whole network would be a weaker test: a cluster that needs all its nodes would pass.
//!
//! A second kind of check looks for a different bug: a lagging node that can't serve requests until a request to
//! another node brings it up to date. Probing the nodes in turn would hide that bug. So this check heals the network
//! and probes one node, the *solo* node, for a long time. Only then does it probe that node's peers.

use std::time::Duration;

use rand::RngExt;
use rand::seq::SliceRandom;

use super::generator::{Assignment, ScheduledOperation};
use crate::checker::{CheckFlags, PROBE_INTERVAL};
use crate::names::NodeNames;
use crate::network::partition::Partition;
use crate::random;
use crate::record::history::History;
use crate::time::Time;
use crate::workload::Session;

const SOLO_PROBES: u32 = 20;

/// How many probes each peer gets after the solo node has been probed. This is enough to try each kind of operation.
const PEER_PROBES: usize = 3;

pub(super) fn probed_node(nodes: usize, seed: u64) -> usize {
    random::generator(seed, "probed node").random_range(0..nodes)
}

/// The plan of a liveness check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LivenessCheck {
    majority: Vec<usize>,
    limit: Duration,
    solo: Option<usize>,
    seed: u64,
}

impl LivenessCheck {
    /// Plans the check that `flags` ask for, if any, in a cluster of `nodes` nodes.
    pub fn requested(flags: &CheckFlags, nodes: usize, seed: u64) -> Option<LivenessCheck> {
        let plan =
            if flags.probe_one_node { LivenessCheck::of_one_node } else { LivenessCheck::new };
        Some(plan(nodes, flags.liveness?, seed))
    }

    /// Plans a check in which a bare majority, chosen by `seed`, must answer within `limit`.
    pub fn new(nodes: usize, limit: Duration, seed: u64) -> LivenessCheck {
        let mut majority: Vec<usize> = (0..nodes).collect();
        majority.shuffle(&mut random::generator(seed, "majority"));
        majority.truncate(nodes / 2 + 1);
        majority.sort();
        LivenessCheck { majority, limit, solo: None, seed }
    }

    /// Plans a check in which all nodes are connected, and one node, chosen by `seed`, must answer. The node must
    /// answer within `2 * limit`, because the cluster may first need up to `limit` to recover.
    pub fn of_one_node(nodes: usize, limit: Duration, seed: u64) -> LivenessCheck {
        let solo = Some(probed_node(nodes, seed));
        LivenessCheck { majority: (0..nodes).collect(), limit: limit * 2, solo, seed }
    }

    /// The same kind of check for a cluster that consists only of `members`, which must be in ascending order.
    pub fn among(&self, members: &[usize]) -> LivenessCheck {
        let check = match self.solo {
            Some(_) => LivenessCheck::of_one_node(members.len(), self.limit / 2, self.seed),
            None => LivenessCheck::new(members.len(), self.limit, self.seed),
        };
        let majority = check.majority.iter().map(|index| members[*index]).collect();
        LivenessCheck { majority, solo: check.solo.map(|index| members[index]), ..check }
    }

    /// The node that is probed alone, if this is a check of one node.
    pub fn solo(&self) -> Option<usize> {
        self.solo
    }

    /// How long the check lasts.
    pub fn length(&self) -> Duration {
        let peers = if self.solo.is_some() { self.majority.len() - 1 } else { 0 };
        self.limit + PROBE_INTERVAL * (peers * PEER_PROBES) as u32
    }

    /// The indices of the nodes that can reach each other, in ascending order.
    pub fn majority(&self) -> &[usize] {
        &self.majority
    }

    /// How long the probed nodes have to answer.
    pub fn limit(&self) -> Duration {
        self.limit
    }

    /// The partition that isolates each node outside the majority, or `None` if the majority is the
    /// whole cluster. `number` is the partition's position in the run.
    pub fn partition(&self, number: usize, nodes: &NodeNames) -> Option<Partition> {
        let all = || 0..nodes.count();
        let isolated = all().filter(|node| !self.majority.contains(node));
        let pairs =
            isolated.flat_map(|one| all().flat_map(move |other| [(one, other), (other, one)]));
        (self.majority.len() < nodes.count()).then(|| Partition::blocking(number, nodes, pairs))
    }

    /// The probes of a check that starts at `start`. The nodes of the majority are probed in turn.
    ///
    /// Each node gets every kind of operation, so that a cluster can pass even if only its leader serves requests. To
    /// cover every kind, the check must be long enough. One second per node of the majority is enough.
    pub fn probes(
        &self,
        start: Time,
        session: &dyn Session,
        main_phase: &History,
    ) -> Vec<ScheduledOperation> {
        let probes = match self.solo {
            Some(node) => self.solo_probes(start, node),
            None => probes_in_turn(&self.majority, spaced(start, PROBE_INTERVAL, self.limit)),
        };
        schedule(probes, session, main_phase)
    }

    fn solo_probes(&self, start: Time, node: usize) -> Vec<Probe> {
        let alone = (0..SOLO_PROBES).map(|number| Probe {
            time: start + self.limit / SOLO_PROBES * number,
            node,
            turn: number as usize,
        });
        let peers = || self.majority.iter().copied().filter(|peer| *peer != node);
        let turns = (0..PEER_PROBES).flat_map(|turn| peers().map(move |peer| (peer, turn)));
        let afterwards = (0..).zip(turns).map(|(number, (node, turn))| Probe {
            time: start + self.limit + PROBE_INTERVAL * number,
            node,
            turn,
        });
        alone.chain(afterwards).collect()
    }
}

/// A planned probe. `turn` selects the kind of operation.
pub(super) struct Probe {
    time: Time,
    node: usize,
    turn: usize,
}

/// Times that are `gap` apart, from `start` until just before `start + length`.
pub(super) fn spaced(start: Time, gap: Duration, length: Duration) -> impl Iterator<Item = Time> {
    let offsets = (0_u32..).map(move |number| gap * number);
    offsets.take_while(move |offset| *offset < length).map(move |offset| start + offset)
}

/// Plans one probe for each of the `times`, and assigns the probes to `nodes` in turn.
pub(super) fn probes_in_turn(nodes: &[usize], times: impl Iterator<Item = Time>) -> Vec<Probe> {
    let probe = |(number, time): (usize, Time)| {
        let (round, position) = (number / nodes.len(), number % nodes.len());
        Probe { time, node: nodes[position], turn: round + position }
    };
    times.enumerate().map(probe).collect()
}

pub(super) fn schedule(
    probes: Vec<Probe>,
    session: &dyn Session,
    history: &History,
) -> Vec<ScheduledOperation> {
    let operation = |(number, Probe { time, node, turn })| {
        let request = session.probe(history, number, turn)?;
        Some(ScheduledOperation { time, assignment: Assignment::Node(node), request })
    };
    probes.into_iter().enumerate().filter_map(operation).collect()
}
