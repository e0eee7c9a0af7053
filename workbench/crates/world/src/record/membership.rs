//! The changes of a cluster's members during a run.

use crate::record::faults::{InjectedFault, MembershipEvent};
use crate::record::history::History;
use crate::text::joined;
use crate::time::Time;

/// The name of a reconfiguration in scenarios, and the type of its request.
pub const RECONFIGURE: &str = "reconfigure";

/// The membership events of a run, in order. Empty if the run has fixed members.
pub fn membership_events(history: &History) -> Vec<(Time, MembershipEvent)> {
    let events = history.faults().filter_map(|(time, fault)| match fault {
        InjectedFault::Membership(event) => Some((time, event.clone())),
        _ => None,
    });
    events.collect()
}

/// A request for new members, and what became of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MembershipChange {
    /// When the request was first sent.
    pub from: Time,
    /// When the request was acknowledged, or replaced by a newer request. `None` if neither happened.
    pub until: Option<Time>,
    /// The requested members.
    pub members: Vec<String>,
    /// The node that acknowledged the request, if any did.
    pub acknowledged_by: Option<String>,
}

/// The initial members of a run, and the requests for new members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MembershipHistory {
    /// The members at the start of the run.
    pub initial: Vec<String>,
    /// The requests, in order.
    pub changes: Vec<MembershipChange>,
}

impl MembershipHistory {
    /// Reads the changes from `history`. Returns `None` if the run has fixed members.
    pub fn of(history: &History) -> Option<MembershipHistory> {
        let mut events = membership_events(history).into_iter();
        let (_, MembershipEvent::Initial { members: initial }) = events.next()? else {
            return None;
        };
        let mut changes: Vec<MembershipChange> = vec![];
        for (time, event) in events {
            let open = changes.last_mut().filter(|change| change.until.is_none());
            match (event, open) {
                (MembershipEvent::Requested { members, .. }, open) => {
                    open.into_iter().for_each(|replaced| replaced.until = Some(time));
                    changes.push(MembershipChange {
                        from: time,
                        until: None,
                        members,
                        acknowledged_by: None,
                    });
                }
                (MembershipEvent::Acknowledged { node, .. }, Some(change)) => {
                    (change.until, change.acknowledged_by) = (Some(time), Some(node));
                }
                _ => {}
            }
        }
        Some(MembershipHistory { initial, changes })
    }

    /// The requests that were acknowledged.
    pub fn acknowledged(&self) -> impl Iterator<Item = &MembershipChange> {
        self.changes.iter().filter(|change| change.acknowledged_by.is_some())
    }

    /// The members at the end of the run.
    pub fn last_members(&self) -> &[String] {
        self.acknowledged().last().map_or(&self.initial, |change| &change.members)
    }
}

/// Describes each event: `n1 acknowledges change 2, which removes n0`.
pub fn changes(history: &History) -> Vec<(Time, String)> {
    let list = |nodes: &[String]| joined(nodes.iter(), "and");
    let members_are = |nodes: &[String]| match nodes {
        [only] => format!("the only member is {only}"),
        nodes => format!("the members are {}", list(nodes)),
    };
    let describe = |(time, event)| {
        let words = match event {
            MembershipEvent::Initial { members } => members_are(&members),
            MembershipEvent::Requested { version, members } => {
                format!("change {version} is requested, in which {}", members_are(&members))
            }
            MembershipEvent::Acknowledged { version, node, removed } if removed.is_empty() => {
                format!("{node} acknowledges change {version}")
            }
            MembershipEvent::Acknowledged { version, node, removed } => {
                format!("{node} acknowledges change {version}, which removes {}", list(&removed))
            }
            MembershipEvent::MalformedReply { node, text, .. } => {
                format!("the reply of {node} to {RECONFIGURE} is malformed: {text}")
            }
            MembershipEvent::Stalled { .. } => return None,
        };
        Some((time, words))
    };
    membership_events(history).into_iter().filter_map(describe).collect()
}
