//! The faults of a run, for a user's checker. They are read from the history, so a stored run has them too.

use std::collections::BTreeMap;
use std::time::Duration;

use world::record::faults::InjectedFault;
use world::record::history::History;
use world::record::holds::{HeldLink, held_links};
use world::record::outages::{OutageKind, outages};
use world::time::Time;

/// A period during which a node or a link didn't work. Its times are on the same clock as the operations' times.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct FaultPeriod {
    /// What was broken.
    pub kind: FaultKind,
    /// When the fault started.
    pub start: Duration,
    /// When the fault ended. `None` if it never did. A restarted node gets `init` shortly after this time.
    pub end: Option<Duration>,
}

/// What was broken during a [`FaultPeriod`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum FaultKind {
    /// The node with this name was down, and lost its memory.
    Kill(String),
    /// The node with this name was paused.
    Pause(String),
    /// The node with this name was destroyed after a reconfiguration, and never returned.
    Destruction(String),
    /// A partition dropped the messages in one direction of a link. The other direction is a separate fault.
    Cut {
        /// The sender.
        from: String,
        /// The receiver.
        to: String,
    },
    /// Some or all messages in one direction of a link were delayed until the end of the fault.
    Hold {
        /// The sender.
        from: String,
        /// The receiver.
        to: String,
    },
}

impl FaultPeriod {
    fn new(kind: FaultKind, start: Time, end: Option<Time>) -> FaultPeriod {
        FaultPeriod {
            kind,
            start: start.since(Time::ZERO),
            end: end.map(|end| end.since(Time::ZERO)),
        }
    }

    /// Whether the fault had started by `time`, and had not yet ended.
    pub fn is_active_at(&self, time: Duration) -> bool {
        self.start <= time && self.end.is_none_or(|end| time < end)
    }
}

/// All faults, in the order in which they started.
pub(super) fn faults(history: &History) -> Vec<FaultPeriod> {
    let all = outages(history);
    let outages = all.iter().map(|outage| {
        let (node, end) = (outage.node.clone(), outage.awaited_until(&all));
        match outage.kind {
            OutageKind::Killed => FaultPeriod::new(FaultKind::Kill(node), outage.from, end),
            OutageKind::Paused => FaultPeriod::new(FaultKind::Pause(node), outage.from, end),
            OutageKind::Destroyed => {
                FaultPeriod::new(FaultKind::Destruction(node), outage.from, None)
            }
        }
    });
    let holds = held_links(history).into_iter().map(|HeldLink { at, until, from, to, .. }| {
        FaultPeriod::new(FaultKind::Hold { from, to }, at, Some(until))
    });
    let mut faults: Vec<FaultPeriod> = outages.chain(cuts(history)).chain(holds).collect();
    faults.sort_by_key(|fault| fault.start);
    faults
}

/// The cut links. If one partition replaces another, a link that both of them cut has a single fault.
fn cuts(history: &History) -> Vec<FaultPeriod> {
    let mut cuts: Vec<FaultPeriod> = vec![];
    let no_cuts = BTreeMap::new();
    // For each link that is cut now, its index in `cuts`.
    let mut active = BTreeMap::new();
    for (time, fault) in history.faults() {
        let blocked = match fault {
            InjectedFault::Partition { blocked, .. } => blocked,
            InjectedFault::Heal => &no_cuts,
            _ => continue,
        };
        let mut previous = std::mem::take(&mut active);
        for (to, senders) in blocked {
            for from in senders {
                let index = previous.remove(&(from, to)).unwrap_or_else(|| {
                    let kind = FaultKind::Cut { from: from.into(), to: to.into() };
                    cuts.push(FaultPeriod::new(kind, time, None));
                    cuts.len() - 1
                });
                active.insert((from, to), index);
            }
        }
        previous.into_values().for_each(|index| cuts[index].end = Some(time.since(Time::ZERO)));
    }
    cuts
}
