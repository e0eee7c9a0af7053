//! Finds the dropped message behind a write that one node doesn't have.
//!
//! Servers choose their own messages, so a message counts as carrying a write if one of its arrays or objects contains the
//! key and then the value, like each of these for the write of 2 to key 5:
//!
//! ```text
//! {"txn":[["w",5,2]]}      {"key":5,"value":2}      {"writes":{"5":[17,"n0",2]}}
//! ```
//!
//! `[["r",5,null],["w",7,2]]` doesn't count. But the write might have reached the node in a form that we don't recognise.
//! So a drop is reported only if the node received no message with the key and, anywhere after it, the value.

use std::cmp::Reverse;
use std::io::{self, BufRead};

use serde_json::value::RawValue;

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

const PUNCTUATION: [char; 8] = ['[', ']', '{', '}', '"', ',', ':', ' '];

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
        if self.has_arrived || !is_relevant {
            return;
        }

        let tokens = tokens(message.body);
        let (key, value) = (self.key.trim_matches('"'), self.value.trim_matches('"'));
        let why = match message.fate {
            Fate::Dropped { .. } => "a partition dropped it",
            Fate::Lost { .. } => "the network lost it",
            Fate::Missed { .. } => "that node was down",
            Fate::Delivered { .. } | Fate::UnderWay => {
                self.has_arrived = message.delivered().is_some_and(|at| at <= self.read)
                    && has_in_order(&tokens, key, value);
                return;
            }
        };
        let is_from_writer = message.src == Endpoint::Node(self.writer);
        if self.dropped.is_none() && is_from_writer && has_pair(&tokens, key, value) {
            let (writer, reader) = (&nodes[self.writer], &nodes[self.reader]);
            let body = cut(message.body, MAX_BODY_CHARS);
            self.dropped =
                Some(format!("At {}, {writer} sent {body} to {reader}, but {why}", message.sent));
        }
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

/// The contents of a message's fields, except its IDs. Each token is a word, which may be empty, and the punctuation after it.
fn tokens(body: &RawValue) -> Vec<&str> {
    let Ok(fields) = Fields::of(body) else { return vec![] };
    let contents = fields.iter().filter(|(name, _)| !matches!(*name, "msg_id" | "in_reply_to"));
    contents.flat_map(|(_, content)| content.get().split_inclusive(PUNCTUATION)).collect()
}

/// Whether `value` appears anywhere after `key`.
fn has_in_order(tokens: &[&str], key: &str, value: &str) -> bool {
    let mut words = tokens.iter().map(|token| token.trim_end_matches(PUNCTUATION));
    words.any(|word| word == key) && words.any(|word| word == value)
}

/// Whether `value` appears after `key`, and before the end of the array or object that contains `key`.
fn has_pair(tokens: &[&str], key: &str, value: &str) -> bool {
    let mut depth = 0;
    // The depth of the outermost open array or object that contains the key.
    let mut key_depth = None;
    for token in tokens {
        let word = token.trim_end_matches(PUNCTUATION);
        if word == value && key_depth.is_some() {
            return true;
        }
        if word == key {
            key_depth.get_or_insert(depth);
        }
        if token.ends_with(['[', '{']) {
            depth += 1;
        } else if token.ends_with([']', '}']) {
            depth -= 1;
            key_depth = key_depth.filter(|key_depth| *key_depth <= depth);
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether `body` has key 5 and value 2 in order, and whether it has them as a pair.
    fn matches(body: &str) -> (bool, bool) {
        let tokens = tokens(serde_json::from_str(body).unwrap());
        (has_in_order(&tokens, "5", "2"), has_pair(&tokens, "5", "2"))
    }

    #[test]
    fn a_key_and_a_value_are_a_pair_only_inside_one_array_or_object() {
        for body in [
            r#"{"txn":[["r",5,null],["w",5,2]]}"#,
            r#"{"key":5,"value":2}"#,
            r#"{"writes":{"5":[17,"n0",2]}}"#,
            r#"{"writes":[[5,{"version":[5,"n0"],"value":2}]]}"#,
        ] {
            assert_eq!(matches(body), (true, true), "{body}");
        }
        for body in [r#"{"txn":[["r",5,null],["w",7,2]]}"#, r#"{"txn":[["w",18,5],["w",20,2]]}"#] {
            assert_eq!(matches(body), (true, false), "{body}");
        }
        for body in [r#"{"txn":[["w",2,5]]}"#, r#"{"msg_id":5,"txn":[["w",7,2]]}"#] {
            assert_eq!(matches(body), (false, false), "{body}");
        }
    }
}
