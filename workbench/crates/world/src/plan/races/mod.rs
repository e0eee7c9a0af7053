//! Races: plans that aim for one specific interleaving of requests and faults, which random faults rarely produce.
//!
//! A run repeats one [`Race`] in rounds. Each round has a new key, new roles for the nodes and new random delays. A
//! race knows nothing about the protocol, and never looks at a reply. It doesn't know the servers' timeouts either, so
//! it runs many rounds in the hope that some have the right timing.
//!
//! The roles are three groups of nodes, not three single nodes. So a race works for any cluster of three or more.
//!
//! These races test consensus. A [`GeneralRace`] suits any workload, and a `DirectedRace` tests one guarantee of a
//! challenge.

mod directed;
mod general;
mod logs;
mod planner;
mod registers;

use std::time::Duration;

use clap::ValueEnum;

pub use self::directed::DirectedRace;
pub use self::general::GeneralRace;
use self::planner::Planner;
use super::Draw;
use super::liveness::probed_node;
use super::scenario::Scenario;
use crate::workload::WorkloadKind;

/// The smallest cluster that has three groups.
pub const MIN_NODES: usize = 3;

/// An interleaving of requests and faults that a run aims for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Race {
    /// One node handles several writes at once.
    ///
    /// Finds timestamps that are not unique.
    ConcurrentWrites,
    /// Two nodes that can't reach each other compete for a third node's vote. The third node restarts.
    ///
    /// Finds Paxos promises that are not saved.
    Duel,
    /// A node restarts between two writes that reach different majorities.
    ///
    /// Finds ballots that are used twice.
    RestartedWriter,
    /// All nodes restart at once.
    ///
    /// Finds acknowledged writes that are not saved.
    Blackout,
    /// One node misses many writes, and is then the only one to get requests.
    ///
    /// Finds nodes that never catch up.
    Straggler,
    /// A node rejoins just as another is cut off.
    ///
    /// Finds leases that outlive their leader's term.
    Handover,
    /// A node is cut off, and later gets the replies that were in flight.
    ///
    /// Finds leaders that trust outdated replies.
    LateReplies,
    /// Two nodes compete for a third node's vote, and one link is slow.
    ///
    /// Finds nodes that accept an old term's vote.
    SlowLink,
    /// Two nodes start elections at about the same time, while a third node keeps restarting.
    ///
    /// Finds unsaved votes.
    RestartedVoter,
    /// A minority is cut off, and gets reads while the majority writes.
    ///
    /// Finds reads that don't consult a majority.
    StaleLeader,
    /// A node's acknowledgements are delayed, so the leader sends it a snapshot that it doesn't need.
    ///
    /// Finds nodes that install the snapshot and discard the log entries that follow it.
    NeedlessSnapshot,
    /// A leader is re-elected while its old requests are still in flight, and is then cut off.
    ///
    /// Finds leaders that confirm a read with outdated replies, such as replies to requests from an earlier term.
    Reelection,
    /// A delayed request arrives long after its own retry.
    ///
    /// Finds deduplication that forgets old requests.
    LateDuplicate,
    /// All nodes restart during a burst of writes.
    ///
    /// Finds updates that should be atomic but are saved in two steps.
    InterruptedSaves,
    /// Messages are slow, so that an election causes more downtime than `--max-downtime` allows.
    ///
    /// Finds needless elections, even in servers with short election timeouts.
    SlowElection,
    /// A node that has missed writes is reachable for a moment, and then takes over.
    ///
    /// Finds leaders that count a returning node as up to date too early.
    BriefRejoin,
}

/// The settings of a run that a race needs in addition to the [`Draw`].
#[derive(Debug, Clone, Copy)]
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
    /// The race's name, as printed at the start of a run.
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
            Race::Reelection => "reelection",
            Race::LateDuplicate => "late duplicate",
            Race::InterruptedSaves => "interrupted saves",
            Race::SlowElection => "slow election",
            Race::BriefRejoin => "brief rejoin",
        }
    }

    /// Whether the race kills and restarts nodes.
    pub fn has_kills(self) -> bool {
        use Race::*;
        matches!(self, Duel | RestartedWriter | Blackout | RestartedVoter | InterruptedSaves)
    }

    /// Generates the plan for `seed`, with as many rounds as fit into the time limit. `draw.nemesis_interval` serves as
    /// an estimate of the servers' election timeout. `draw.rate` is ignored.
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
                Race::ConcurrentWrites => registers::concurrent_writes(&mut plan),
                Race::Duel => registers::duel(&mut plan),
                Race::RestartedWriter => registers::restarted_writer(&mut plan),
                Race::Blackout => registers::blackout(&mut plan),
                Race::Straggler => {
                    registers::straggler(&mut plan, probed_node(draw.nodes.count(), seed))
                }
                Race::Handover => logs::handover(&mut plan),
                Race::LateReplies => logs::late_replies(&mut plan),
                Race::SlowLink => logs::slow_link(&mut plan),
                Race::RestartedVoter => logs::restarted_voter(&mut plan),
                Race::StaleLeader => logs::stale_leader(&mut plan),
                Race::NeedlessSnapshot => logs::needless_snapshot(&mut plan),
                Race::Reelection => logs::reelection(&mut plan),
                Race::LateDuplicate => logs::late_duplicate(&mut plan),
                Race::InterruptedSaves => logs::interrupted_saves(&mut plan),
                Race::BriefRejoin => logs::brief_rejoin(&mut plan),
                // This race has no steps. It consists only of a high latency, which the caller sets.
                Race::SlowElection => break,
            }
        }
        plan.finish()
    }
}
