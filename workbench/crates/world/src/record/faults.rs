//! The faults that a history records.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::record::verb::Verb;
use crate::time::Time;

pub(super) const START_PARTITION: &str = "start-partition";
pub(super) const STOP_PARTITION: &str = "stop-partition";

/// Something that the workbench did to the cluster. Nodes are identified by name.
///
/// In the history's files, a variant is one event with the variant's name and fields. The variants that serde skips
/// take Jepsen's form instead: see [`nemesis`](super::nemesis).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", rename_all_fields = "kebab-case")]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum InjectedFault {
    /// A partition starts, and replaces any earlier one. `shape` is Maelstrom's name for it. `blocked` maps each
    /// receiver to the senders that can't reach it.
    #[serde(skip)]
    Partition { shape: String, blocked: BTreeMap<String, Vec<String>> },
    /// The network heals.
    #[serde(skip)]
    Heal,
    /// Nodes are killed, restarted, paused or resumed. `targets` is `None` if the fault was meant for all nodes. `hit`
    /// has the nodes that it affected, with any damage to their disks.
    #[serde(skip)]
    Nodes { verb: Verb, targets: Option<Vec<String>>, hit: BTreeMap<String, Option<String>> },
    /// Nodes that a reconfiguration has removed are destroyed.
    #[serde(skip)]
    Destruction { nodes: Vec<String> },
    /// From now on, a node's wall clock is `offset` seconds ahead, and gains `drift` seconds per second.
    Clock { node: String, offset: f64, drift: f64 },
    /// The messages on a link are held `until` a later time. If `sent_before` is set, later messages aren't held.
    Hold {
        from: String,
        to: String,
        until: Time,
        #[serde(skip_serializing_if = "Option::is_none")]
        sent_before: Option<Time>,
    },
    /// The members change, or are asked to.
    Membership(MembershipEvent),
}

impl InjectedFault {
    /// Whether this may keep a correct cluster from serving. The end of a fault doesn't.
    pub fn disturbs(&self) -> bool {
        match self {
            InjectedFault::Heal => false,
            InjectedFault::Nodes { verb, hit, .. } => verb.begins().is_some() && !hit.is_empty(),
            InjectedFault::Partition { .. }
            | InjectedFault::Destruction { .. }
            | InjectedFault::Clock { .. }
            | InjectedFault::Hold { .. }
            | InjectedFault::Membership(_) => true,
        }
    }

    /// The name of the fault's events in the history.
    pub(super) fn name(&self) -> &'static str {
        match self {
            InjectedFault::Partition { .. } => START_PARTITION,
            InjectedFault::Heal => STOP_PARTITION,
            InjectedFault::Nodes { verb, .. } => verb.name(),
            InjectedFault::Destruction { .. } => Verb::Kill.name(),
            InjectedFault::Clock { .. } => "clock",
            InjectedFault::Hold { .. } => "hold",
            InjectedFault::Membership(_) => "membership",
        }
    }
}

/// Something that happened to the set of members. Nodes are identified by name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "kebab-case")]
#[expect(missing_docs, reason = "the variants explain their fields")]
pub enum MembershipEvent {
    /// The run starts with these members.
    Initial { members: Vec<String> },
    /// The workbench starts asking the cluster to change to these members.
    Requested { version: u64, members: Vec<String> },
    /// `node` acknowledges the latest request.
    Acknowledged { version: u64, node: String, removed: Vec<String> },
    /// `node` answers the latest request with neither an acknowledgement nor an error. The other fields are those of
    /// [`Failure::Malformed`](super::history::Failure::Malformed).
    MalformedReply { node: String, text: String, kind: String, body: String },
    /// The latest request is still unacknowledged, although the faults have ended. `since` is the time when they ended.
    /// The workbench kept retrying after that time. `outcomes` holds the number of retries that ended in each way.
    Stalled { since: Time, outcomes: BTreeMap<String, u64> },
}
