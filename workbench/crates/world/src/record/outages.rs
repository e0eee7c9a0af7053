//! Outages: periods during which a node was down or paused. They are recorded in the history.

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::compact::IndexMap;
use crate::record::history::{History, Value};
use crate::text::{distinct_names, joined};
use crate::time::Time;

/// The value of `Outage::disk` for a destroyed node. A node is destroyed after a reconfiguration removes it.
pub const DESTROYED: &str = "was destroyed";

/// What the nemesis (the fault injector) can do to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verb {
    /// Kills a running or paused node. The node loses its memory.
    Kill,
    /// Restarts a node that was killed.
    Start,
    /// Pauses a running node.
    Pause,
    /// Resumes a paused node.
    Resume,
}

impl Verb {
    /// All verbs.
    pub const ALL: [Verb; 4] = [Verb::Kill, Verb::Start, Verb::Pause, Verb::Resume];

    /// The verb's name in histories and scenarios.
    pub fn name(self) -> &'static str {
        match self {
            Verb::Kill => "kill",
            Verb::Start => "start",
            Verb::Pause => "pause",
            Verb::Resume => "resume",
        }
    }

    /// The past participle, such as `killed`.
    pub fn done(self) -> &'static str {
        match self {
            Verb::Kill => "killed",
            Verb::Start => "restarted",
            Verb::Pause => "paused",
            Verb::Resume => "resumed",
        }
    }

    /// The kind of outage that the verb starts, if any.
    pub fn begins(self) -> Option<OutageKind> {
        match self {
            Verb::Kill => Some(OutageKind::Killed),
            Verb::Pause => Some(OutageKind::Paused),
            Verb::Start | Verb::Resume => None,
        }
    }
}

/// Why a node was unavailable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OutageKind {
    /// It was killed.
    Killed,
    /// It was paused.
    Paused,
}

impl OutageKind {
    /// The verbs that start and end such an outage.
    pub(crate) fn verbs(self) -> [Verb; 2] {
        match self {
            OutageKind::Killed => [Verb::Kill, Verb::Start],
            OutageKind::Paused => [Verb::Pause, Verb::Resume],
        }
    }

    /// The node's state during the outage: `down` or `paused`.
    pub fn state(self) -> &'static str {
        match self {
            OutageKind::Killed => "down",
            OutageKind::Paused => "paused",
        }
    }
}

/// A period during which a node was down or paused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outage {
    /// The node's name.
    pub node: String,
    /// Whether the node was killed or paused.
    pub kind: OutageKind,
    /// When it began.
    pub from: Time,
    /// When the node was restarted, resumed, or killed while paused. `None` if the run ended first.
    pub until: Option<Time>,
    /// What a simulated kill did to the disk, if anything: `lost a write that was not synced`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk: Option<String>,
}

impl Outage {
    /// Whether it overlaps the interval from `from` to `to`.
    pub fn meets(&self, from: Time, to: Time) -> bool {
        self.from <= to && self.until.is_none_or(|until| until >= from)
    }

    /// Whether the node was destroyed, so that it never returns.
    pub fn is_destruction(&self) -> bool {
        self.disk.as_deref() == Some(DESTROYED)
    }

    /// The node's state during the outage: `down`, `paused` or `destroyed`.
    pub fn state(&self) -> &'static str {
        if self.is_destruction() { "destroyed" } else { self.kind.state() }
    }

    /// Describes the outage: `n1 was killed at 3.100 s and restarted at 5.000 s`.
    pub fn in_words(&self) -> String {
        let Outage { node, kind, from, until, disk } = self;
        if self.is_destruction() {
            return format!("{node} and its disk were destroyed at {from}");
        }
        let words = match (kind, until) {
            (OutageKind::Killed, Some(until)) => {
                format!("killed at {from} and restarted at {until}")
            }
            (OutageKind::Killed, None) => format!("killed at {from}"),
            (OutageKind::Paused, Some(until)) => format!("paused from {from} to {until}"),
            (OutageKind::Paused, None) => format!("paused from {from} to the end of the run"),
        };
        let disk = disk.as_ref().map(|damage| format!("; its disk {damage}"));
        format!("{node} was {words}{}", disk.unwrap_or_default())
    }
}

/// Records a node fault as two events, as Jepsen does. The first event lists the targeted nodes (`meant`). The second
/// lists the nodes that were actually affected (`hit`), with any damage to their disks.
pub fn record(
    history: &mut History,
    time: Time,
    verb: Verb,
    meant: Json,
    hit: &[(&str, Option<&str>)],
) {
    let result = |&(node, damage): &(&str, Option<&str>)| match damage {
        None => (node.to_owned(), Json::from(verb.done())),
        Some(damage) => (node.to_owned(), Json::from([verb.done(), damage])),
    };
    history.nemesis(time, verb.name(), Value::Json(meant));
    history.nemesis(time, verb.name(), Value::Json(hit.iter().map(result).collect()));
}

/// The outages of a run, in the order in which they began. They include destructions, as kills that never end. That
/// suits reports, but checks must use `absences` instead.
pub fn outages(history: &History) -> Vec<Outage> {
    let mut outages: Vec<Outage> = vec![];
    let mut open: IndexMap<&str, usize> = IndexMap::default();
    for event in history.nemesis_events() {
        let verb = Verb::ALL.into_iter().find(|verb| verb.name() == event.f);
        let (Some(verb), Value::Json(Json::Object(hit))) = (verb, &event.value) else { continue };
        for (node, result) in hit {
            let disk = result[1].as_str();
            // Destroying a node that is already down doesn't end its outage, because the node never restarts.
            if let Some(ended) = open.swap_remove(node.as_str())
                && (disk != Some(DESTROYED) || outages[ended].kind == OutageKind::Paused)
            {
                outages[ended].until = Some(event.time);
            }
            if let Some(kind) = verb.begins() {
                open.insert(node, outages.len());
                outages.push(Outage {
                    node: node.clone(),
                    kind,
                    from: event.time,
                    until: None,
                    disk: disk.map(str::to_owned),
                });
            }
        }
    }
    outages
}

/// The first kill of `node` between `from` and `to`, inclusive.
pub fn kill_between<'a>(
    outages: &'a [Outage],
    node: &str,
    from: Time,
    to: Time,
) -> Option<&'a Outage> {
    let mut kills = outages.iter().filter(|outage| outage.kind == OutageKind::Killed);
    kills.find(|kill| kill.node == node && (from..=to).contains(&kill.from))
}

/// Groups consecutive outages in the list that have the same kind, start and end. Yields the first outage of each
/// group, and the names of the group's nodes: `n0 and n2`.
pub fn grouped(outages: &[Outage]) -> impl Iterator<Item = (&Outage, String)> {
    let span = |outage: &Outage| (outage.state(), outage.from, outage.until);
    let groups = outages.chunk_by(move |one, other| span(one) == span(other));
    groups.map(|group| {
        let nodes = distinct_names(group.iter().map(|outage| outage.node.as_str()));
        (&group[0], joined(nodes.into_iter(), "and"))
    })
}

/// Describes the start and the end of each outage, in time order: `n0 and n2 are killed`.
pub fn changes(outages: &[Outage]) -> Vec<(Time, String)> {
    let mut changes: Vec<(Time, &str, &str)> = vec![];
    for outage @ Outage { node, kind, from, until, .. } in outages {
        let [begin, end] = kind.verbs();
        let done = if outage.is_destruction() { outage.state() } else { begin.done() };
        changes.push((*from, done, node));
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
