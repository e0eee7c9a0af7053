//! Outages: periods during which a node was down, paused or destroyed.

use serde::{Deserialize, Serialize};

use crate::compact::IndexMap;
use crate::record::faults::InjectedFault;
use crate::record::history::History;
use crate::record::nemesis::DESTROYED_DISK;
pub use crate::record::verb::{OutageKind, Verb};
use crate::text::{distinct_names, joined};
use crate::time::Time;

/// A period during which a node was down, paused or destroyed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredOutage", into = "StoredOutage")]
pub struct Outage {
    /// The node's name.
    pub node: String,
    /// Whether the node was killed, paused or destroyed.
    pub kind: OutageKind,
    /// When it began.
    pub from: Time,
    /// When the node was restarted or resumed, or lost its memory while paused. `None` if that never happened.
    pub until: Option<Time>,
    /// What a simulated kill did to the disk, if anything: `lost a write that was not synced`.
    pub disk: Option<String>,
}

impl Outage {
    /// The node and the time at which the outage began. Together, they identify it.
    pub fn start(&self) -> (String, Time) {
        (self.node.clone(), self.from)
    }

    /// Whether it overlaps the interval from `from` to `to`.
    pub fn meets(&self, from: Time, to: Time) -> bool {
        self.from <= to && self.until.is_none_or(|until| until >= from)
    }

    /// When the cluster could stop waiting for the node, because it returned or was destroyed. So a destruction ends at
    /// the moment when it starts. `all` holds the outages of the run.
    pub fn awaited_until(&self, all: &[Outage]) -> Option<Time> {
        self.until.or_else(|| {
            let mut destructions = all.iter().filter(|other| other.kind == OutageKind::Destroyed);
            Some(destructions.find(|destruction| destruction.node == self.node)?.from)
        })
    }

    /// Whether the other nodes may have waited for the node at some time between `from` and `to`.
    pub fn is_awaited(&self, all: &[Outage], from: Time, to: Time) -> bool {
        self.from <= to && self.awaited_until(all).is_none_or(|until| until >= from)
    }

    /// Describes the outage: `n1 was killed at 3.100 s and restarted at 5.000 s`.
    pub fn in_words(&self) -> String {
        let Outage { node, kind, from, until, disk } = self;
        let words = match (kind, until) {
            (OutageKind::Killed, Some(until)) => {
                format!("was killed at {from} and restarted at {until}")
            }
            (OutageKind::Killed, None) => format!("was killed at {from}"),
            (OutageKind::Paused, Some(until)) => format!("was paused from {from} to {until}"),
            (OutageKind::Paused, None) => format!("was paused from {from} to the end of the run"),
            (OutageKind::Destroyed, _) => format!("and its disk were destroyed at {from}"),
        };
        let disk = disk.as_ref().map(|damage| format!("; its disk {damage}"));
        format!("{node} {words}{}", disk.unwrap_or_default())
    }
}

/// An [`Outage`] in a file. As in the history's files, a destruction is written as a kill that destroys the disk.
#[derive(Serialize, Deserialize)]
struct StoredOutage {
    node: String,
    kind: StoredOutageKind,
    from: Time,
    until: Option<Time>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    disk: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StoredOutageKind {
    Killed,
    Paused,
}

impl From<Outage> for StoredOutage {
    fn from(Outage { node, kind, from, until, disk }: Outage) -> StoredOutage {
        let (kind, disk) = match kind {
            OutageKind::Killed => (StoredOutageKind::Killed, disk),
            OutageKind::Paused => (StoredOutageKind::Paused, disk),
            OutageKind::Destroyed => (StoredOutageKind::Killed, Some(DESTROYED_DISK.to_owned())),
        };
        StoredOutage { node, kind, from, until, disk }
    }
}

impl From<StoredOutage> for Outage {
    fn from(StoredOutage { node, kind, from, until, disk }: StoredOutage) -> Outage {
        let (kind, disk) = match (kind, disk.as_deref()) {
            (StoredOutageKind::Killed, Some(DESTROYED_DISK)) => (OutageKind::Destroyed, None),
            (StoredOutageKind::Killed, _) => (OutageKind::Killed, disk),
            (StoredOutageKind::Paused, _) => (OutageKind::Paused, disk),
        };
        Outage { node, kind, from, until, disk }
    }
}

/// The outages of a run, in the order in which they began.
pub fn outages(history: &History) -> Vec<Outage> {
    let mut outages: Vec<Outage> = vec![];
    let mut open: IndexMap<&str, usize> = IndexMap::default();
    let start = |node: &str, kind, from, disk| Outage {
        node: node.to_owned(),
        kind,
        from,
        until: None,
        disk,
    };
    for (time, fault) in history.faults() {
        if let InjectedFault::Nodes { verb, hit, .. } = fault {
            for (node, damage) in hit {
                if let Some(ended) = open.swap_remove(node.as_str()) {
                    outages[ended].until = Some(time);
                }
                if let Some(kind) = verb.begins() {
                    open.insert(node, outages.len());
                    outages.push(start(node, kind, time, damage.clone()));
                }
            }
        } else if let InjectedFault::Destruction { nodes } = fault {
            let mut by_name: Vec<&String> = nodes.iter().collect();
            by_name.sort();
            for node in by_name {
                // A node that is already down never restarts, so only a pause ends here.
                if let Some(ended) = open.swap_remove(node.as_str())
                    && outages[ended].kind == OutageKind::Paused
                {
                    outages[ended].until = Some(time);
                }
                outages.push(start(node, OutageKind::Destroyed, time, None));
            }
        }
    }
    outages
}

/// The first kill or destruction of `node` between `from` and `to`, inclusive.
pub fn kill_between<'a>(
    outages: &'a [Outage],
    node: &str,
    from: Time,
    to: Time,
) -> Option<&'a Outage> {
    let mut kills = outages.iter().filter(|outage| outage.kind.loses_memory());
    kills.find(|kill| kill.node == node && (from..=to).contains(&kill.from))
}

/// Groups consecutive outages in the list that have the same kind, start and end. Yields the first outage of each
/// group, and the names of the group's nodes: `n0 and n2`.
pub fn grouped(outages: &[Outage]) -> impl Iterator<Item = (&Outage, String)> {
    let span = |outage: &Outage| (outage.kind, outage.from, outage.until);
    let groups = outages.chunk_by(move |one, other| span(one) == span(other));
    groups.map(|group| {
        let nodes = distinct_names(group.iter().map(|outage| outage.node.as_str()));
        (&group[0], joined(nodes.into_iter(), "and"))
    })
}

/// Describes the start and the end of each outage, in time order: `n0 and n2 are killed`.
pub fn changes(outages: &[Outage]) -> Vec<(Time, String)> {
    let mut changes: Vec<(Time, &str, &str)> = vec![];
    for Outage { node, kind, from, until, .. } in outages {
        let Some([begin, end]) = kind.verbs() else {
            changes.push((*from, kind.state(), node));
            continue;
        };
        changes.push((*from, begin.done(), node));
        let is_back =
            |at: &Time| end == Verb::Start || kill_between(outages, node, *at, *at).is_none();
        changes.extend(until.filter(is_back).map(|until| (until, end.done(), node.as_str())));
    }
    changes.sort_by_key(|(time, ..)| *time);
    let groups = changes.chunk_by(|one, other| (one.0, one.1) == (other.0, other.1));
    let sentences = groups.map(|group| {
        let (time, done, _) = group[0];
        let nodes = distinct_names(group.iter().map(|(.., node)| *node));
        let are = if nodes.len() == 1 { "is" } else { "are" };
        (time, format!("{} {are} {done}", joined(nodes.into_iter(), "and")))
    });
    sentences.collect()
}
