//! Races: plans that aim for one coincidence of requests and faults, which churn almost never produces.
//!
//! A run repeats one [`Race`] in rounds, each with a new key, other roles and other random delays. Like churn, a race
//! knows nothing about the protocol and never looks at a reply. It covers unknown timeouts by repetition instead.
//!
//! A round divides the cluster into three groups, so that it works the same way with any number of nodes.
//! With three nodes, each group is one node.

mod planner;

use std::time::Duration;

use rand::RngExt;
use rand::seq::SliceRandom;

use self::planner::Group::{self, Left, Middle, Right};
use self::planner::Planner;
use super::Draw;
use super::liveness::probed_node;
use super::scenario::Scenario;
use crate::workload::WorkloadKind;

/// The smallest cluster that has three groups.
pub const MIN_NODES: usize = 3;

/// A coincidence that a run aims for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Race {
    /// One node handles several writes at once. Finds timestamps that are not unique.
    ConcurrentWrites,
    /// Two nodes that can't reach each other compete for a third, which restarts. Finds promises that are not saved.
    Duel,
    /// A node restarts between two writes that reach different majorities. Finds ballots that are used twice.
    RestartedWriter,
    /// All nodes restart at once. Finds acknowledged writes that are not saved.
    Blackout,
    /// One node misses many writes, and is then the only one to get requests. Finds nodes that never catch up.
    Straggler,
    /// A node rejoins just as another is cut off. Finds leases that outlive their leader's term.
    Handover,
    /// A node is cut off, and later gets the replies that were in flight. Finds reads that old replies confirm.
    LateReplies,
    /// Two nodes compete for a third, whose replies to one of them are late. Finds votes that count in a later term.
    SlowLink,
    /// Two nodes start an election at about the same time, and their voter keeps restarting. Finds votes that are not saved.
    RestartedVoter,
    /// A minority is cut off, and keeps getting reads while the majority writes. Finds reads that no majority confirms.
    StaleLeader,
    /// A node's acknowledgements are so late that it seems to need a snapshot. Finds snapshots that discard later entries.
    NeedlessSnapshot,
}

/// What a race is planned for, besides the [`Draw`].
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct RaceSetting {
    workload: WorkloadKind,
    has_cas: bool,
    latency: Duration,
}

impl RaceSetting {
    /// `latency` is the network's mean latency. `has_cas` matters only for `lin-kv`.
    pub fn new(workload: WorkloadKind, has_cas: bool, latency: Duration) -> RaceSetting {
        RaceSetting { workload, has_cas, latency }
    }
}

impl Race {
    /// Its name, for a run's introduction.
    pub fn name(self) -> &'static str {
        match self {
            Race::ConcurrentWrites => "concurrent writes",
            Race::Duel => "duel",
            Race::RestartedWriter => "restarted writer",
            Race::Blackout => "blackout",
            Race::Straggler => "straggler",
            Race::Handover => "handover",
            Race::LateReplies => "late replies",
            Race::SlowLink => "slow link",
            Race::RestartedVoter => "restarted voter",
            Race::StaleLeader => "stale leader",
            Race::NeedlessSnapshot => "needless snapshot",
        }
    }

    /// Whether it restarts nodes.
    pub fn has_kills(self) -> bool {
        matches!(self, Race::Duel | Race::RestartedWriter | Race::Blackout | Race::RestartedVoter)
    }

    /// The plan of `seed`: as many rounds as fit into the time limit. The nemesis interval of `draw` is the guess at
    /// the servers' election timeout, and its rate is ignored.
    ///
    /// # Panics
    ///
    /// If there are fewer than [`MIN_NODES`] nodes.
    pub fn plan(self, draw: &Draw, setting: RaceSetting, seed: u64) -> Scenario {
        assert!(draw.nodes.count() >= MIN_NODES, "a race needs three groups of nodes");
        let mut plan = Planner::new(draw, setting, seed);
        plan.wait(plan.timeout);
        while !plan.is_over() {
            match self {
                Race::ConcurrentWrites => concurrent_writes(&mut plan),
                Race::Duel => duel(&mut plan),
                Race::RestartedWriter => restarted_writer(&mut plan),
                Race::Blackout => blackout(&mut plan),
                Race::Straggler => straggler(&mut plan, probed_node(draw.nodes.count(), seed)),
                Race::Handover => handover(&mut plan),
                Race::LateReplies => late_replies(&mut plan),
                Race::SlowLink => slow_link(&mut plan),
                Race::RestartedVoter => restarted_voter(&mut plan),
                Race::StaleLeader => stale_leader(&mut plan),
                Race::NeedlessSnapshot => needless_snapshot(&mut plan),
            }
        }
        plan.finish()
    }
}

/// The writes overtake each other on the network, so replicas get them in different orders. Each read uses another
/// majority, which includes a replica that the previous read could not repair.
fn concurrent_writes(plan: &mut Planner) {
    plan.start_round();
    for _ in 0..plan.rng.random_range(2..=3) {
        plan.write(Left);
        plan.wait_up_to(plan.latency);
    }
    plan.settle();
    plan.settle();
    for mut groups in [[Left, Middle, Right], [Middle, Right, Left], [Right, Left, Middle]] {
        groups[1..].shuffle(&mut plan.rng);
        let [excluded, reader, _] = groups;
        plan.isolate(excluded);
        plan.read(reader);
        plan.settle();
    }
    plan.heal();
}

/// The restart is aimed between the first and the second round trip of both requests.
fn duel(plan: &mut Planner) {
    plan.start_round();
    let initial = plan.write(Middle);
    plan.settle();
    plan.cut(&[(Left, Right), (Right, Left)]);
    plan.update(Left, initial);
    plan.wait_up_to(plan.latency);
    plan.update(Right, initial);
    plan.wait(plan.latency);
    plan.wait_up_to(plan.latency);
    plan.restart(&[Middle]);
    plan.settle();
    plan.heal();
    read_in_turn(plan, [Left, Right]);
}

/// The first restart makes both writes the first of an incarnation.
fn restarted_writer(plan: &mut Planner) {
    plan.start_round();
    plan.restart(&[Left]);
    if plan.rng.random() {
        plan.isolate(Middle);
    }
    plan.write(Left);
    plan.wait(plan.latency * 2);
    plan.wait_up_to(plan.latency * 6);
    plan.restart(&[Left]);
    plan.settle();
    plan.isolate(Right);
    plan.write(Left);
    plan.settle();
    plan.isolate(Left);
    read_in_turn(plan, [Middle, Right]);
    plan.heal();
}

/// The requests are far apart, so that even slow servers have elected a leader for some of them.
fn blackout(plan: &mut Planner) {
    plan.start_round();
    for group in [Left, Middle, Right] {
        plan.wait(plan.timeout);
        plan.write(group);
    }
    plan.settle();
    plan.restart(&[Left, Middle, Right]);
    for group in [Left, Middle, Right] {
        plan.wait(plan.timeout);
        plan.read(group);
    }
}

/// A single round, which lasts until the liveness check probes `node`.
fn straggler(plan: &mut Planner, node: usize) {
    plan.start_round_with(node);
    plan.repeat_values();
    plan.isolate(Left);
    while !plan.is_over() {
        plan.write(Right);
        plan.settle();
    }
}

/// Right is cut off until it wants to lead. Nothing is written meanwhile, so its log stays up to date.
fn handover(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    plan.isolate(Right);
    plan.wait(plan.timeout * 2);
    plan.isolate(Left);
    for _ in 0..8 {
        plan.wait(plan.timeout / 16);
        plan.write(Right);
        plan.wait(plan.timeout / 16);
        plan.read(Left);
    }
    plan.heal();
    plan.wait(plan.timeout * 2);
}

/// Only Middle reaches Left, and its replies date from before Left was cut off, unless it starts an election.
fn late_replies(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    plan.cut(&[(Left, Right), (Right, Left)]);
    let start = plan.now();
    plan.wait(plan.timeout / 3);
    plan.cut(&[(Left, Right), (Right, Left), (Left, Middle)]);
    for writer in [Right, Middle, Right, Middle] {
        plan.wait(plan.timeout / 2);
        plan.write(writer);
    }
    plan.wait(plan.timeout / 4);
    plan.read(Left);
    plan.wait(plan.latency);
    plan.hold_since(start, Middle, Left);
    plan.settle();
    plan.heal();
    plan.wait(plan.timeout);
}

/// Left and Right keep deposing each other through Middle. Both get requests when the replies are released.
fn slow_link(plan: &mut Planner) {
    plan.start_round();
    plan.cut(&[(Left, Right), (Right, Left)]);
    let start = plan.now();
    plan.wait(plan.timeout * 2);
    plan.wait_up_to(plan.timeout * 3);
    plan.write(Right);
    plan.hold_since(start, Middle, Left);
    plan.write(Left);
    plan.wait(plan.latency);
    plan.write(Left);
}

/// Restarting all nodes starts their timers together. Holding its vote keeps Left from changing Middle's log.
fn restarted_voter(plan: &mut Planner) {
    plan.start_round();
    plan.restart(&[Left, Middle, Right]);
    plan.cut(&[(Left, Right), (Right, Left)]);
    let start = plan.now();
    for _ in 0..8 {
        plan.wait(plan.timeout / 5);
        plan.restart(&[Middle]);
    }
    if plan.rng.random() {
        plan.hold_since(start, Middle, Left);
    }
    plan.settle();
    plan.write(Left);
    plan.write(Right);
    plan.settle();
    read_in_turn(plan, [Left, Right]);
    plan.heal();
    plan.wait(plan.timeout * 2);
}

/// The last replies to Left are late, so a leader there notices its isolation later than its followers do.
fn stale_leader(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    let start = plan.now();
    plan.wait(plan.timeout / 4);
    plan.cut(&[(Left, Middle), (Left, Right)]);
    plan.wait(plan.timeout / 2);
    plan.hold_since(start, Middle, Left);
    plan.hold_since(start, Right, Left);
    plan.wait(plan.latency);
    plan.isolate(Left);
    for _ in 0..10 {
        plan.wait(plan.timeout / 8);
        plan.write(Right);
        plan.settle();
        plan.read(Left);
    }
    plan.heal();
    plan.wait(plan.timeout);
}

/// If Left leads, it commits the first writes with Right and the last write with Middle. In between, it compacts its
/// log, and sends Middle a snapshot without the last write. Middle and Right must then remember that write without Left.
fn needless_snapshot(plan: &mut Planner) {
    plan.start_round_with(plan.node(Right));
    let start = plan.now();
    for _ in 0..plan.rng.random_range(4..=12) {
        plan.write(Left);
    }
    plan.settle();
    plan.cut(&[(Left, Right)]);
    plan.write(Left);
    plan.settle();
    plan.hold_since(start, Right, Left);
    // Until the next heartbeat.
    plan.wait(plan.timeout / 3);
    plan.cut(&[(Left, Middle), (Left, Right)]);
    plan.hold_since(start, Middle, Left);
    plan.settle();
    plan.isolate(Left);
    plan.wait(plan.timeout * 3);
    plan.write(Right);
    plan.settle();
    plan.read(Right);
    plan.heal();
    plan.wait(plan.timeout);
}

/// Reads at each of the groups, in random order.
fn read_in_turn<const N: usize>(plan: &mut Planner, mut groups: [Group; N]) {
    groups.shuffle(&mut plan.rng);
    for group in groups {
        plan.read(group);
        plan.settle();
    }
}
