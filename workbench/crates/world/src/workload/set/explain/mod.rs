//! Explains missing values: which nodes are missing them, and whether those nodes ever had them.

mod attempts;
mod backlog;
mod content;
pub mod copies;
pub(super) mod describe;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};

use serde::{Deserialize, Serialize};

use self::copies::{Copies, Holder, Miss, SentCopy, SentValues};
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
use crate::workload::explanation::{Annotated, MAX_EXPLAINED, got, one_of_each_first};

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
    #[serde(default, skip_serializing_if = "is_zero")]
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

fn is_zero(count: &usize) -> bool {
    *count == 0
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
    let explained = known.follow_copies(nodes, known.find(nodes, set_full, &missing), journal)?;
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

    /// Collects what the history shows about each value in `missing`, for at most `MAX_EXPLAINED` values.
    /// [`Self::follow_copies`] then adds what the messages between nodes show.
    fn find(
        &self,
        nodes: &NodeNames,
        set_full: &SetFullResults,
        missing: &[usize],
    ) -> Vec<MissingValue> {
        let explained = missing.iter().take(MAX_EXPLAINED).map(|&value| {
            let (operation, invocation, completion) = self.adds[value];
            let node_at =
                |event: &Event| NodeAt { node: nodes[operation.node].to_owned(), time: event.time };
            let ok = completion.filter(|event| event.kind == Kind::Ok);
            let failure = completion.and_then(|event| event.failure.as_ref());
            let from_client = match ok {
                Some(event) => Proof::Acknowledged(event.time),
                None => Proof::Told(invocation.time),
            };
            let element = &set_full.elements[value];
            // Ignore reads that started before the value was first acknowledged or returned. Such reads needn't have
            // it.
            let misses =
                |read: &OkRead| Some(read.index) > element.known && !read.elements.contains(value);
            let lacking = self.reads.iter().filter_map(|(&reader, reads)| {
                let last = reads.last().filter(|read| misses(read))?;
                let returned = reads.iter().rev().find(|read| read.elements.contains(value));
                let returned = returned.map(|read| Proof::Returned(read.time));
                Some(MissingOn {
                    node: nodes[reader].to_owned(),
                    read: last.time,
                    mistyped: mistyped(last.elements, value).cloned(),
                    forgot: returned.or((reader == operation.node).then_some(from_client)),
                    kill: None,
                    sent: 0,
                    delivered: 0,
                    late: 0,
                    copies: vec![],
                    opaque: false,
                })
            });
            let mut lacking: Vec<MissingOn> = lacking.collect();
            let more_lacking = lacking.len().saturating_sub(DESCRIBED);
            lacking.truncate(DESCRIBED);
            let kill = ok.and_then(|ok| {
                kill_between(&self.outages, &nodes[operation.node], ok.time, Time::MAX)
            });
            MissingValue {
                value,
                lost: element.outcome == Outcome::Lost,
                asked: node_at(invocation),
                acknowledged: ok.map(node_at),
                killed: kill.map(|kill| kill.from),
                unsent: false,
                failure: failure.map(got),
                lacking,
                more_lacking,
            }
        });
        explained.collect()
    }

    /// For each node that is missing a value, scans the journal for messages that carried the value to that node.
    fn follow_copies(
        &self,
        nodes: &NodeNames,
        mut missing: Vec<MissingValue>,
        journal: &mut dyn BufRead,
    ) -> io::Result<Vec<Annotated>> {
        let added_at: Vec<Time> =
            self.adds.iter().map(|(_, invocation, _)| invocation.time).collect();
        let miss = |value: usize, lacking: &MissingOn| {
            let node = nodes.place(&lacking.node)?;
            Some((Miss { value, node }, lacking.read))
        };
        let misses = missing.iter().flat_map(|missing| {
            missing.lacking.iter().filter_map(|lacking| miss(missing.value, lacking))
        });
        let watched = missing.iter().filter_map(|MissingValue { value, asked, killed, .. }| {
            Some((*value, Holder { node: asked.node.clone(), time: asked.time..=(*killed)? }))
        });
        let sent = SentValues::read(
            nodes,
            &added_at,
            misses.collect_compact(),
            watched.collect_compact(),
            journal,
        )?;
        // A node may return a value that we never saw it receive. If so, the nodes use an encoding that we can't read.
        let is_named = self.reads.iter().all(|(&node, reads)| {
            let from_client =
                self.adds.iter().enumerate().filter(|(_, (add, ..))| add.node == node);
            let from_client = from_client.map(|(value, _)| value).collect();
            reads.last().is_none_or(|read| sent.has_named(node, read.elements, &from_client))
        });
        let is_readable = is_named && sent.has_value_field();
        for MissingValue { value, lacking, unsent, .. } in &mut missing {
            *unsent = is_readable && sent.unsent.contains_key(value);
            for lacking in lacking {
                let Some((miss, _)) = miss(*value, lacking) else { continue };
                let (Copies { sent, delivered, late, ends }, opaque) = sent.copies(miss);
                (lacking.sent, lacking.delivered, lacking.late) = (sent, delivered, late);
                (lacking.copies, lacking.opaque) = (ends, opaque || !is_readable);
                lacking.kill = lacking.last_had().and_then(|had| {
                    kill_between(&self.outages, &lacking.node, had, lacking.read).cloned()
                });
            }
        }
        // A longer recovery postpones only the final reads.
        let may_be_waiting = |lacking: &&MissingOn| {
            let last = nodes.place(&lacking.node).and_then(|node| self.reads.get(&node)?.last());
            last.is_some_and(|read| read.is_final)
                && !lacking.had_it()
                && lacking.delivered == 0
                && !lacking.opaque
        };
        let annotate = |missing: MissingValue| {
            let mut waiting = missing.lacking.iter().filter(may_be_waiting);
            let attempts = waiting
                .clone()
                .find_map(|lacking| sent.describe_attempts(miss(missing.value, lacking)?.0));
            let backlog = waiting.find_map(|lacking| sent.describe_backlog(&lacking.node));
            // A kill erases a backlog, so waiting longer may not help.
            let backlog = backlog.filter(|_| missing.killed.is_none());
            Annotated::new(missing, attempts.into_iter().chain(backlog))
        };
        Ok(missing.into_iter().map(annotate).collect())
    }
}

struct OkRead<'a> {
    /// The index of the read's invocation.
    index: usize,
    time: Time,
    is_final: bool,
    elements: &'a ValueSet,
}
