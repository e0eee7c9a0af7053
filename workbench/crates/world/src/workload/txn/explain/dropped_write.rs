//! Finds the dropped message behind a write that one node doesn't have.
//!
//! Servers choose their own messages, so a message counts as carrying a write if it contains the key and then the value,
//! like each of these for the write of 2 to key 5:
//!
//! ```text
//! {"txn":[["w",5,2]]}      {"key":5,"value":2}      {"writes":{"5":[17,"n0",2]}}
//! ```
//!
//! That can also match by chance. So a drop is reported only if no such message reached the node.

use std::cmp::Reverse;
use std::io::{self, BufRead};

use crate::compact::SortCompact;
use crate::endpoint::Endpoint;
use crate::json::fields::Fields;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::journal::Fate;
use crate::record::message::{MessageRef, read_messages};
use crate::text::cut;
use crate::time::Time;
use crate::workload::imported::Notation;
use crate::workload::txn::check::evidence::Evidence;
use crate::workload::txn::check::transaction::{StepId, Transactions, ValueId};

/// Each message is searched for each write, so only the first anomalies get this explanation.
const MAX_ANOMALIES: usize = 8;

const MAX_BODY_CHARS: usize = 120;

/// For each of the first `anomalies`, a sentence about the dropped message behind it, if the journal has one.
pub fn dropped_writes<'a>(
    anomalies: impl Iterator<Item = &'a Evidence>,
    transactions: &Transactions,
    nodes: &NodeNames,
    history: &History,
    journal: &mut dyn BufRead,
) -> io::Result<Vec<Option<String>>> {
    let mut searches: Vec<Vec<MissedWrite>> = vec![];
    for evidence in anomalies.take(MAX_ANOMALIES) {
        let missed = missed_values(evidence, transactions).into_iter();
        let writes =
            missed.filter_map(|(read, value)| MissedWrite::new(read, value, transactions, history));
        searches.push(writes.collect());
    }
    if searches.iter().all(Vec::is_empty) {
        return Ok(vec![]);
    }

    read_messages(nodes, journal, &mut |message| {
        for write in searches.iter_mut().flatten() {
            write.add(&message, nodes);
        }
    })?;
    Ok(searches
        .iter()
        .map(|writes| writes.iter().find_map(|write| write.describe(nodes)))
        .collect())
}

/// The reads in `evidence`, each with a value that it should perhaps have returned. The latest write comes first.
fn missed_values(evidence: &Evidence, transactions: &Transactions) -> Vec<(StepId, ValueId)> {
    let shown = |read: StepId| transactions.micro_operation(read).shown().unwrap_or_default();
    let mut missed = vec![];
    match evidence {
        Evidence::Missing { read, writer, .. } => {
            let key = transactions.micro_operation(*read).key;
            let writes = transactions.all[*writer].writes();
            let last = writes.filter(|value| transactions.known.values[*value].key == key).last();
            missed.extend(last.map(|value| (*read, value)));
        }
        Evidence::Diverged { reads, .. } => {
            for &read in reads {
                let elsewhere = reads.iter().flat_map(|other| shown(*other));
                let absent = elsewhere.filter(|value| !shown(read).contains(value));
                let latest = absent.max_by_key(|value| transactions.known.values[**value].writer);
                missed.extend(latest.map(|value| (read, *value)));
            }
        }
        _ => {}
    }
    missed.sort_compact_by_key(|(_, value)| Reverse(transactions.known.values[*value].writer));
    missed
}

/// A write that a read at another node didn't return, and what the journal shows about it.
struct MissedWrite {
    key: String,
    value: String,
    writer: usize,
    written: Time,
    reader: usize,
    read: Time,
    /// Describes the first message with the write that didn't arrive.
    dropped: Option<String>,
    has_arrived: bool,
}

impl MissedWrite {
    fn new(
        read: StepId,
        value: ValueId,
        transactions: &Transactions,
        history: &History,
    ) -> Option<MissedWrite> {
        let value = &transactions.known.values[value];
        let writer = &transactions.all[value.writer?];
        let reader = &transactions.all[read.transaction];
        let notation = Notation::default();
        Some(MissedWrite {
            key: notation.value(&transactions.known.keys[value.key].name),
            value: notation.value(&value.name),
            writer: writer.node,
            written: history.events()[writer.invoked].time,
            reader: reader.node,
            read: history.events()[reader.completed?].time,
            dropped: None,
            has_arrived: writer.node == reader.node,
        })
    }

    fn add(&mut self, message: &MessageRef, nodes: &NodeNames) {
        let is_relevant = message.is_between_servers()
            && message.dest == Endpoint::Node(self.reader)
            && (self.written..=self.read).contains(&message.sent);
        if self.has_arrived || !is_relevant || !self.is_in(message) {
            return;
        }

        let why = match message.fate {
            Fate::Dropped { .. } => "a partition dropped it",
            Fate::Lost { .. } => "the network lost it",
            Fate::Missed { .. } => "that node was down",
            Fate::Delivered { .. } | Fate::UnderWay => {
                self.has_arrived = message.delivered().is_some_and(|at| at <= self.read);
                return;
            }
        };
        if self.dropped.is_none() && message.src == Endpoint::Node(self.writer) {
            let (writer, reader) = (&nodes[self.writer], &nodes[self.reader]);
            let body = cut(message.body, MAX_BODY_CHARS);
            self.dropped =
                Some(format!("At {}, {writer} sent {body} to {reader}, but {why}", message.sent));
        }
    }

    fn is_in(&self, message: &MessageRef) -> bool {
        let Ok(fields) = Fields::of(message.body) else { return false };
        let mut wanted =
            [self.key.trim_matches('"'), self.value.trim_matches('"')].into_iter().peekable();
        for (_, content) in
            fields.iter().filter(|(name, _)| !matches!(*name, "msg_id" | "in_reply_to"))
        {
            for word in content.get().split(['[', ']', '{', '}', '"', ',', ':', ' ']) {
                wanted.next_if_eq(&word);
            }
        }
        wanted.peek().is_none()
    }

    fn describe(&self, nodes: &NodeNames) -> Option<String> {
        let MissedWrite { key, value, dropped: Some(dropped), has_arrived: false, .. } = self
        else {
            return None;
        };
        let reader = &nodes[self.reader];
        Some(format!(
            "{dropped}. No message with key {key} and value {value} reached {reader} in time"
        ))
    }
}
