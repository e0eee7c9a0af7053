//! Tracks which values the nodes sent each other. A message that carries a value is called a *copy* of that value.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};
use std::ops::RangeInclusive;

use fixedbitset::FixedBitSet;
use serde::{Deserialize, Serialize};

use super::attempts::SendAttempts;
use super::backlog::{Backlogs, Delivery};
use super::content::{FieldId, FieldIds, MessageContent};
use crate::compact::{CollectCompact, IndexMap};
use crate::endpoint::Endpoint;
use crate::names::NodeNames;
use crate::record::journal::Fate;
use crate::record::message::{MessageRef, read_messages};
use crate::record::value_set::ValueSet;
use crate::time::Time;
use crate::workload::explanation::keep_ends;

/// A copy of a value, sent to a node by another node or by a service.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct SentCopy {
    /// The ID of the message that carried the copy. Messages are numbered in the order in which they were sent.
    pub id: u64,
    /// Whether this is a duplicate made by the network (`--duplicate`).
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub duplicate: bool,
    /// The name of the node or the service that sent it.
    pub from: String,
    /// Whether the value's digits appeared only inside a string or a float. Such a match may be a coincidence.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hidden: bool,
    /// When it was sent.
    pub sent: Time,
    /// What happened to the message.
    #[serde(flatten)]
    pub fate: Fate,
}

/// A summary of the copies of one value that were sent to one node.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Copies {
    pub sent: usize,
    /// How many copies were delivered in time: before the node started the read that missed the value.
    pub delivered: usize,
    /// How many copies were delivered after that read started.
    pub late: usize,
    /// The first few and the last few copies.
    pub ends: Vec<SentCopy>,
}

/// A value that was missing from a node's read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Miss {
    pub value: usize,
    /// The index of the node.
    pub node: usize,
}

/// A node that held a value during an interval.
#[derive(Debug, Clone)]
pub struct Holder {
    pub node: String,
    pub time: RangeInclusive<Time>,
}

impl Holder {
    fn has_sent(&self, message: MessageRef, nodes: &NodeNames) -> bool {
        self.time.contains(&message.sent) && nodes.of_endpoint(message.src) == self.node
    }
}

/// The values that were sent to each node.
///
/// The workbench doesn't know the nodes' protocol, so any number in a message could be a value that a client added. To
/// avoid false matches, it ignores fields with another purpose, such as sequence numbers. A field is ignored if it ever
/// holds a number that no client has added yet.
pub struct SentValues<'a> {
    nodes: &'a NodeNames,
    added_at: &'a [Time],
    fields: FieldIds,
    /// The fields that hold something other than values.
    others: BTreeSet<FieldId>,
    /// For each miss, the start time of the read that was missing the value.
    misses: BTreeMap<Miss, Time>,
    /// The copies of each missing value, grouped by the fields that held the value. If the value appeared only inside a
    /// string or a float, the set of fields is empty.
    copies: BTreeMap<(Miss, BTreeSet<FieldId>), Copies>,
    /// The values that each node received in each field.
    named: BTreeMap<(usize, FieldId), FixedBitSet>,
    /// When each node was last sent a string that looks encoded.
    opaque: IndexMap<usize, Time>,
    backlogs: Backlogs,
    attempts: BTreeMap<Miss, SendAttempts>,
    /// The values that were never forwarded by the node that held them. See [`Self::read`].
    pub unsent: BTreeMap<usize, Holder>,
}

impl SentValues<'_> {
    /// Scans `journal`, the record of all messages, for copies of the values in `misses`. `added_at` says when clients
    /// sent each value.
    ///
    /// Each entry in `watched` is a value and a node that held it. If the node sent no message that could have carried
    /// the value, the entry ends up in `unsent`.
    pub fn read<'a>(
        nodes: &'a NodeNames,
        added_at: &'a [Time],
        misses: BTreeMap<Miss, Time>,
        watched: BTreeMap<usize, Holder>,
        journal: &mut dyn BufRead,
    ) -> io::Result<SentValues<'a>> {
        let (fields, others, copies) = Default::default();
        let (named, opaque) = Default::default();
        let reads = misses.iter().map(|(miss, read)| (miss.node, *read)).collect_compact();
        let mut sent = SentValues {
            nodes,
            added_at,
            fields,
            others,
            misses,
            copies,
            named,
            opaque,
            backlogs: Backlogs::new(reads),
            attempts: BTreeMap::new(),
            unsent: watched,
        };
        read_messages(nodes, journal, &mut |message| match message.dest {
            Endpoint::Node(node) if !message.src.is_client() => sent.note(node, message),
            Endpoint::Service(_) => {
                sent.unsent.retain(|_, holder| !holder.has_sent(message, nodes))
            }
            _ => {}
        })?;
        Ok(sent)
    }

    /// Records the values that a message to `node` carries.
    fn note(&mut self, node: usize, message: MessageRef) {
        let content = MessageContent::read(message.body, self.nodes, &mut self.fields);
        self.unsent.retain(|&value, holder| {
            let is_forwarded = holder.has_sent(message, self.nodes) && content.may_carry(value);
            !is_forwarded
        });

        for occurrences in content.numbers.chunk_by(|(one, _), (other, _)| one == other) {
            let (number, _) = occurrences[0];
            let fields = occurrences.iter().map(|(_, field)| *field);
            if self.was_added_by(number, message.sent) {
                self.note_value(node, message, number, fields);
            } else {
                self.others.extend(fields);
            }
        }

        for &number in &content.hidden {
            if self.was_added_by(number, message.sent) {
                self.note_hidden_value(node, message, number);
            }
        }
        if content.is_opaque {
            self.opaque.insert(node, message.sent);
        }
    }

    /// Whether a client had sent `number` as a value by this `time`.
    fn was_added_by(&self, number: usize, time: Time) -> bool {
        self.added_at.get(number).is_some_and(|added| *added <= time)
    }

    /// Records that a message to `node` has `value` in these `fields`.
    fn note_value(
        &mut self,
        node: usize,
        message: MessageRef,
        value: usize,
        fields: impl Iterator<Item = FieldId> + Clone,
    ) {
        for field in fields.clone() {
            self.named.entry((node, field)).or_default().grow_and_insert(value);
        }
        if let Endpoint::Node(sender) = message.src
            && let Some(at) = message.delivered()
        {
            let added = self.added_at[value];
            let delivery = Delivery { sender, receiver: node, value, added, at };
            self.backlogs.add(delivery, fields.clone());
        }

        // Single copies matter only if the node's read was missing the value.
        let miss = Miss { value, node };
        let Some(&read) = self.misses.get(&miss) else { return };
        if let Endpoint::Node(sender) = message.src
            && message.sent < read
        {
            let attempts = self.attempts.entry(miss).or_default();
            attempts.add(sender, fields.clone(), message.sent);
        }
        let copies = self.copies.entry((miss, fields.collect_compact())).or_default();
        copies.note(SentCopy::new(message, self.nodes, false), read);
    }

    /// Records that a message to `node` has the digits of `value` inside a string or a float.
    fn note_hidden_value(&mut self, node: usize, message: MessageRef, value: usize) {
        let miss = Miss { value, node };
        if let Some(&read) = self.misses.get(&miss) {
            let copies = self.copies.entry((miss, BTreeSet::new())).or_default();
            copies.note(SentCopy::new(message, self.nodes, true), read);
        }
    }

    /// Returns the copies of a missing value. The flag is true if the node may have been sent further copies, in an
    /// encoding that the workbench can't read.
    pub fn copies(&self, miss: Miss) -> (Copies, bool) {
        let first = (miss, BTreeSet::new());
        let matching = self.copies.range(first..).take_while(|((other, _), _)| *other == miss);
        let (mut sure, mut unsure) = (Copies::default(), Copies::default());
        for ((_, fields), copies) in matching {
            if fields.is_empty() {
                unsure.add(copies);
            } else if !fields.is_subset(&self.others) {
                sure.add(copies);
            }
        }
        let added_at = self.added_at.get(miss.value).copied();
        let is_opaque = self.opaque.get(&miss.node).is_some_and(|last| added_at <= Some(*last));
        match sure.sent {
            0 => (unsure, is_opaque),
            _ => (sure, is_opaque || unsure.sent > 0),
        }
    }

    /// A sentence about the gaps between the last attempts, if the value was retried.
    pub(super) fn describe_attempts(&self, miss: Miss) -> Option<String> {
        let (receiver, read) = (&self.nodes[miss.node], *self.misses.get(&miss)?);
        self.attempts.get(&miss)?.describe(self.nodes, receiver, read, &self.others)
    }

    /// A sentence about a backlog, if old values were still arriving at `node` just before its last read.
    pub(super) fn describe_backlog(&self, node: &str) -> Option<String> {
        let Delivery { sender, value, added, at, .. } =
            self.backlogs.last(self.nodes.place(node)?, &self.others)?;
        let sender = &self.nodes[sender];
        Some(format!(
            "{sender} may have had a backlog for {node}: value {value}, from {added}, first crossed that link at {at}. \
             Try a longer --recovery-time"
        ))
    }

    /// Whether any message field appears to carry values. Also true if the messages contain no numbers at all.
    pub fn has_value_field(&self) -> bool {
        let mut fields = self.named.keys().map(|(_, field)| field);
        self.others.is_empty() || fields.any(|field| !self.others.contains(field))
    }

    /// Whether we can tell how every value in `known` reached `node`. Each value must have come directly from a client
    /// (`from_client`), or in a message field that carries values.
    pub fn has_named(&self, node: usize, known: &ValueSet, from_client: &FixedBitSet) -> bool {
        let mut named = from_client.clone();
        for ((_, field), values) in self.named.range((node, 0)..(node + 1, 0)) {
            if !self.others.contains(field) {
                named.union_with(values);
            }
        }
        known.issued().is_subset(&named)
    }
}

impl Copies {
    fn note(&mut self, copy: SentCopy, read: Time) {
        self.sent += 1;
        match copy.fate {
            Fate::Delivered { at } if at < read => self.delivered += 1,
            Fate::Delivered { .. } => self.late += 1,
            _ => {}
        }
        keep_ends(&mut self.ends, copy);
    }

    fn add(&mut self, others: &Copies) {
        self.sent += others.sent;
        self.delivered += others.delivered;
        self.late += others.late;
        others.ends.iter().for_each(|copy| keep_ends(&mut self.ends, copy.clone()));
    }
}

impl SentCopy {
    fn new(message: MessageRef, nodes: &NodeNames, hidden: bool) -> SentCopy {
        let MessageRef { id, sent, duplicate, .. } = message;
        let from = nodes.of_endpoint(message.src).into_owned();
        SentCopy { id, duplicate, from, hidden, sent, fate: message.fate }
    }
}
