//! Explains missing values: which nodes are missing them, and whether those nodes ever had them.

mod attempts;
mod backlog;
mod content;
pub mod copies;
pub(super) mod describe;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};

use serde::{Deserialize, Serialize};

use self::copies::{Holder, Miss, SentCopy, SentValues};
use super::check::ValuesResults;
use super::check::odd_reads::mistyped;
use super::check::set_full::{Outcome, SetFullResults};
use crate::compact::CollectCompact;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{Event, History, Kind, Operation, Value};
use crate::record::journal::Fate;
use crate::record::outages::{Outage, kill_between, outages};
use crate::record::value_set::ValueSet;
use crate::time::Time;
use crate::workload::Explanation;
use crate::workload::explanation::{Explained, MAX_EXPLAINED, got, one_of_each_first};

/// An explanation describes at most this many nodes that are missing a value, and only counts the rest.
const DESCRIBED: usize = 10;

/// A value that was lost, or that was missing from a node at the end of the run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct MissingValue {
    /// The value.
    pub value: usize,
    /// True if Maelstrom would count the value as lost. False if the value is only missing from some nodes.
    pub lost: bool,
    /// The node to which a client sent the value, and when.
    pub asked: NodeAt,
    /// The node that acknowledged the value, and when. `None` if the value was never acknowledged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub acknowledged: Option<NodeAt>,
    /// When the acknowledging node was next killed, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub killed: Option<Time>,
    /// Whether the acknowledging node was killed before it forwarded the value in any message.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unsent: bool,
    /// The failure that the client got instead of an acknowledgement: `error 11`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The first ten nodes whose last reads omit the value.
    pub lacking: Vec<MissingOn>,
    /// How many more nodes are missing the value.
    pub more_lacking: usize,
}

/// Which node did something, and when.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeAt {
    /// The node's name.
    pub node: String,
    /// When it happened.
    pub time: Time,
}

/// A node whose last read omits a value.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MissingOn {
    /// The node's name.
    pub node: String,
    /// When the node's last successful read started.
    pub read: Time,
    /// The mistyped form of the value, if the read returned one: for example, `"7"` instead of 7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mistyped: Option<JsonValue>,
    /// Evidence that this node once had the value, or at least that a client sent the value to this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forgot: Option<Proof>,
    /// The kill that may have erased the value. This is the first kill after the node was last known to have the value.
    /// Kills after `read` are ignored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kill: Option<Outage>,
    /// How many messages carried the value to the node, whether or not they arrived. We call these messages *copies*.
    /// A message that the network duplicated is two copies.
    ///
    /// If no message had the value as a number, messages with its digits count too, as in the string `"v17"`.
    pub sent: usize,
    /// How many of these copies were delivered before the read started.
    pub delivered: usize,
    /// How many of these copies were delivered later.
    #[serde(default, skip_serializing_if = "crate::json::is_zero")]
    pub late: usize,
    /// The copies, in the order in which they were sent. Only the first four and the last four are kept.
    pub copies: Vec<SentCopy>,
    /// Whether the node may have been sent the value in an encoding that only the nodes can read.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub opaque: bool,
}

/// Evidence that a node once had a value, or at least that a client sent the value to the node. Messages from other
/// nodes are recorded separately, as [`SentCopy`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "proof", content = "time", rename_all = "kebab-case")]
pub enum Proof {
    /// The last read that returned the value started at this time.
    Returned(Time),
    /// The node acknowledged the value to a client at this time.
    Acknowledged(Time),
    /// A client sent the value to the node at this time, but got no acknowledgement.
    Told(Time),
}

impl MissingOn {
    /// Identifies this node's miss of `value`.
    fn miss(&self, value: usize, nodes: &NodeNames) -> Option<Miss> {
        Some(Miss { value, node: nodes.place(&self.node)? })
    }

    /// The last time before `read` at which the node is known to have had the value.
    fn last_had(&self) -> Option<Time> {
        let delivered = self.copies.iter().filter_map(|copy| match copy.fate {
            Fate::Delivered { at } if at < self.read => Some(at),
            _ => None,
        });
        let shown = self.forgot.and_then(|proof| match proof {
            Proof::Returned(time) | Proof::Acknowledged(time) => Some(time),
            Proof::Told(_) => None,
        });
        delivered.chain(shown).max()
    }
}

/// Explains the values that were lost, and the values that are missing from only some nodes.
/// `add` is the name of the operation that adds a value. `journal` is the record of all messages.
pub fn explain(
    nodes: &NodeNames,
    history: &History,
    add: &str,
    values: &ValuesResults,
    journal: &mut dyn BufRead,
) -> io::Result<Explanation> {
    let ValuesResults { set_full, incomplete, .. } = values;
    let lost = set_full.with(Outcome::Lost);
    let incomplete: BTreeSet<usize> =
        incomplete.iter().flat_map(|(_, missing)| missing).copied().collect_compact();
    let only_incomplete = incomplete.into_iter().filter(|value| lost.binary_search(value).is_err());
    let missing: Vec<usize> = lost.iter().copied().chain(only_incomplete).collect();
    let noun = |value: &usize| match lost.binary_search(value) {
        Ok(_) => "lost value",
        Err(_) => "incomplete value",
    };
    let missing = one_of_each_first(missing, noun);
    if missing.is_empty() {
        return Ok(Explanation::default());
    }
    let known = ValueReads::read(history, add);
    let first = missing.iter().take(MAX_EXPLAINED);
    let first = first.map(|&value| known.missing_value(value, nodes, set_full)).collect();
    let explained = known.follow_copies(nodes, first, journal)?;
    Ok(Explanation::new(explained, missing.iter().map(|value| (noun(value), 1))))
}

struct ValueReads<'a> {
    /// The operation that added each value.
    adds: Vec<(&'a Operation, &'a Event, Option<&'a Event>)>,
    reads: BTreeMap<usize, Vec<OkRead<'a>>>,
    outages: Vec<Outage>,
}

impl<'a> ValueReads<'a> {
    fn read(history: &'a History, add: &str) -> ValueReads<'a> {
        let adds = history.pairs().filter(|(_, invocation, _)| invocation.f == add).collect();
        let mut reads: BTreeMap<usize, Vec<OkRead>> = BTreeMap::new();
        for (operation, invocation, completion) in history.pairs() {
            if let Some(Event { kind: Kind::Ok, value: Value::Set(elements), .. }) = completion {
                let Event { index, time, is_final, .. } = *invocation;
                let read = OkRead { index, time, is_final, elements };
                reads.entry(operation.node).or_default().push(read);
            }
        }
        ValueReads { adds, reads, outages: outages(history) }
    }

    /// What the history shows about one value: how it was added, and which nodes are missing it.
    fn missing_value(
        &self,
        value: usize,
        nodes: &NodeNames,
        set_full: &SetFullResults,
    ) -> MissingValue {
        let (add, invocation, completion) = self.adds[value];
        let node = &nodes[add.node];
        let acknowledged =
            completion.filter(|event| event.kind == Kind::Ok).map(|event| event.time);
        let failure = completion.and_then(|event| event.failure.as_ref());
        let kill = acknowledged.and_then(|time| kill_between(&self.outages, node, time, Time::MAX));

        let element = &set_full.elements[value];
        let mut lacking = self.nodes_missing(value, element.known, nodes);
        let more_lacking = lacking.len().saturating_sub(DESCRIBED);
        lacking.truncate(DESCRIBED);

        MissingValue {
            value,
            lost: element.outcome == Outcome::Lost,
            asked: NodeAt { node: node.to_owned(), time: invocation.time },
            acknowledged: acknowledged.map(|time| NodeAt { node: node.to_owned(), time }),
            killed: kill.map(|kill| kill.from),
            unsent: false,
            failure: failure.map(got),
            lacking,
            more_lacking,
        }
    }

    /// The nodes whose last read omits `value`. `known` is the index of the event that first acknowledged or returned
    /// the value. A read that started earlier needn't have it.
    fn nodes_missing(
        &self,
        value: usize,
        known: Option<usize>,
        nodes: &NodeNames,
    ) -> Vec<MissingOn> {
        let mut lacking = vec![];
        for (&node, reads) in &self.reads {
            let Some(last) = reads.last() else { continue };
            let is_too_early = known.is_some_and(|known| last.index <= known);
            if is_too_early || last.elements.contains(value) {
                continue;
            }
            lacking.push(MissingOn {
                node: nodes[node].to_owned(),
                read: last.time,
                mistyped: mistyped(last.elements, value).cloned(),
                forgot: self.proof(value, node),
                kill: None,
                sent: 0,
                delivered: 0,
                late: 0,
                copies: vec![],
                opaque: false,
            });
        }
        lacking
    }

    /// The history's best evidence that `node` once had `value`. The node must have answered a read.
    fn proof(&self, value: usize, node: usize) -> Option<Proof> {
        if let Some(read) = self.reads[&node].iter().rfind(|read| read.elements.contains(value)) {
            return Some(Proof::Returned(read.time));
        }

        let (add, invocation, completion) = self.adds[value];
        if add.node != node {
            return None;
        }
        match completion {
            Some(event) if event.kind == Kind::Ok => Some(Proof::Acknowledged(event.time)),
            _ => Some(Proof::Told(invocation.time)),
        }
    }

    /// For each node that is missing a value, scans the journal for messages that carried the value to that node.
    fn follow_copies(
        &self,
        nodes: &NodeNames,
        missing: Vec<MissingValue>,
        journal: &mut dyn BufRead,
    ) -> io::Result<Vec<Explained>> {
        let added_at: Vec<Time> =
            self.adds.iter().map(|(_, invocation, _)| invocation.time).collect();
        let sent = SentValues::read(
            nodes,
            &added_at,
            misses(&missing, nodes),
            killed_holders(&missing),
            journal,
        )?;
        let is_readable = self.is_encoding_readable(&sent);

        let mut explained = vec![];
        for mut missing in missing {
            missing.unsent = is_readable && sent.unsent.contains_key(&missing.value);
            for lacking in &mut missing.lacking {
                if let Some(miss) = lacking.miss(missing.value, nodes) {
                    self.add_copies(lacking, miss, &sent, is_readable);
                }
            }
            let notes = self.notes_on_waiting(&missing, &sent, nodes);
            explained.push(Explained::new(missing, notes));
        }
        Ok(explained)
    }

    /// Whether we can see the values in the nodes' messages. If a node returned a value that we never saw it receive,
    /// the nodes use an encoding that we can't read.
    fn is_encoding_readable(&self, sent: &SentValues) -> bool {
        for (&node, reads) in &self.reads {
            let from_clients =
                (0..self.adds.len()).filter(|&value| self.adds[value].0.node == node);
            if let Some(last) = reads.last()
                && !sent.has_named(node, last.elements, &from_clients.collect())
            {
                return false;
            }
        }
        sent.has_value_field()
    }

    /// Fills in the copies that were sent to a node, and the kill that may have erased the value there.
    fn add_copies(
        &self,
        lacking: &mut MissingOn,
        miss: Miss,
        sent: &SentValues,
        is_readable: bool,
    ) {
        let (copies, may_have_more) = sent.copies(miss);
        lacking.sent = copies.sent;
        lacking.delivered = copies.delivered;
        lacking.late = copies.late;
        lacking.copies = copies.ends;
        lacking.opaque = may_have_more || !is_readable;

        if let Some(last_had) = lacking.last_had() {
            lacking.kill =
                kill_between(&self.outages, &lacking.node, last_had, lacking.read).cloned();
        }
    }

    /// Sentences about slow retries and backlogs, which suggest that the value might still have arrived.
    fn notes_on_waiting(
        &self,
        missing: &MissingValue,
        sent: &SentValues,
        nodes: &NodeNames,
    ) -> Vec<String> {
        let waiting: Vec<&MissingOn> =
            missing.lacking.iter().filter(|lacking| self.may_be_waiting(lacking, nodes)).collect();

        let mut misses = waiting.iter().filter_map(|lacking| lacking.miss(missing.value, nodes));
        let mut notes = Vec::from_iter(misses.find_map(|miss| sent.describe_attempts(miss)));
        // A kill erases a backlog, so waiting longer may not help.
        if missing.killed.is_none() {
            notes.extend(waiting.iter().find_map(|lacking| sent.describe_backlog(&lacking.node)));
        }
        notes
    }

    /// Whether the node never got the value, and a longer recovery would have given it more time.
    fn may_be_waiting(&self, lacking: &MissingOn, nodes: &NodeNames) -> bool {
        let last_read = nodes.place(&lacking.node).and_then(|node| self.reads.get(&node)?.last());
        // A longer recovery postpones only the final reads.
        last_read.is_some_and(|read| read.is_final)
            && !lacking.had_it()
            && lacking.delivered == 0
            && !lacking.opaque
    }
}

/// Each pair of a value and a node that is missing it, with the start of that node's last read.
fn misses(missing: &[MissingValue], nodes: &NodeNames) -> BTreeMap<Miss, Time> {
    let mut misses = BTreeMap::new();
    for MissingValue { value, lacking, .. } in missing {
        for node in lacking {
            if let Some(miss) = node.miss(*value, nodes) {
                misses.insert(miss, node.read);
            }
        }
    }
    misses
}

/// For each value whose acknowledging node was killed: that node, and the time from the request to the kill.
fn killed_holders(missing: &[MissingValue]) -> BTreeMap<usize, Holder> {
    let mut holders = BTreeMap::new();
    for MissingValue { value, asked, killed, .. } in missing {
        if let Some(killed) = *killed {
            holders.insert(*value, Holder { node: asked.node.clone(), time: asked.time..=killed });
        }
    }
    holders
}

struct OkRead<'a> {
    /// The index of the read's invocation.
    index: usize,
    time: Time,
    is_final: bool,
    elements: &'a ValueSet,
}
