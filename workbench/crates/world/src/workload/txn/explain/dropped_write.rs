//! Finds the dropped message behind a write that one node doesn't have.
//!
//! Servers choose their own messages, so a message counts as carrying a write if it pairs the key with the value in one of
//! three common forms. These are writes of 2 to key 5:
//!
//! ```text
//! {"txn":[["w",5,2]]}      {"key":5,"value":2}      {"writes":{"5":[17,"n0",2]}}
//! ```
//!
//! The write might also have reached the node in a form that we don't recognise. So a drop is reported only if the node
//! received neither such a pair, nor any message with the key and, anywhere after it, the value.

use std::cmp::Reverse;
use std::io::{self, BufRead};

use serde_json::Value as Json;
use serde_json::value::RawValue;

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

/// The usual names of a write's fields. A field with another name may be a timestamp that happens to equal the value.
const KEY_FIELDS: &[&str] = &["key", "k"];
const VALUE_FIELDS: &[&str] = &["value", "val", "v"];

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
    missed.sort_by_key(|(_, value)| Reverse(transactions.known.values[*value].writer));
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

        let (key, value) = (self.key.trim_matches('"'), self.value.trim_matches('"'));
        let is_paired =
            serde_json::from_str(message.body.get()).is_ok_and(|body| has_pair(&body, key, value));
        if !is_paired && !mentions(message.body, key, value) {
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
        let is_from_writer = message.src == Endpoint::Node(self.writer);
        if self.dropped.is_none() && is_from_writer && is_paired {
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

/// Whether `body` has `key` and, anywhere after it, `value`. That can happen by chance.
fn mentions(body: &RawValue, key: &str, value: &str) -> bool {
    let Ok(fields) = Fields::of(body) else { return false };
    let mut wanted = [key, value].into_iter().peekable();
    for (_, content) in fields.iter().filter(|(name, _)| !matches!(*name, "msg_id" | "in_reply_to"))
    {
        for word in content.get().split(['[', ']', '{', '}', '"', ',', ':', ' ']) {
            wanted.next_if_eq(&word);
        }
    }
    wanted.peek().is_none()
}

/// Whether any part of `json` is a write: an array that ends with the key and the value, an object with a field for each,
/// or a map from the key to the value.
fn has_pair(json: &Json, key: &str, value: &str) -> bool {
    if let (Some(named), Some(written)) = (field(json, KEY_FIELDS), field(json, VALUE_FIELDS)) {
        return is(named, key) && holds(written, value);
    }
    match json {
        Json::Array(items) => {
            let is_pair = matches!(&items[..], [.., named, written] if is(named, key) && holds(written, value));
            is_pair || items.iter().any(|item| has_pair(item, key, value))
        }
        Json::Object(fields) => {
            fields.get(key).is_some_and(|written| holds(written, value))
                || fields.values().any(|field| has_pair(field, key, value))
        }
        _ => false,
    }
}

/// Whether `json` is `value`, alone or with a version, as in `{"timestamp":17,"value":2}` and `[17,"n0",2]`. An array has no
/// names, so we assume that its last item is the value. If that is a version instead, another write may match by chance.
fn holds(json: &Json, value: &str) -> bool {
    let inner = match json {
        Json::Array(items) => items.last(),
        Json::Object(_) => field(json, VALUE_FIELDS),
        _ => return is(json, value),
    };
    inner.is_some_and(|inner| holds(inner, value))
}

/// The first field of `object` that has one of these names.
fn field<'a>(object: &'a Json, names: &[&str]) -> Option<&'a Json> {
    names.iter().find_map(|name| object.get(name))
}

/// Whether `json` is the number or the string `word`.
fn is(json: &Json, word: &str) -> bool {
    json.as_str() == Some(word) || json.as_number().is_some_and(|number| number.to_string() == word)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_message_carries_a_write_only_if_it_pairs_the_key_with_the_value() {
        for body in [
            json!({"txn": [["r", 5, null], ["w", 5, 2]]}),
            json!({"timestamp": 9, "index": 1, "key": 5, "value": 2}),
            json!({"writes": [{"v": 2, "k": 5}]}),
            json!({"writes": {"5": [17, "n0", 2]}}),
            json!({"writes": [[5, {"version": [9, "n0"], "value": 2}]]}),
        ] {
            assert!(has_pair(&body, "5", "2"), "{body}");
        }
        for body in [
            json!({"txn": [["r", 5, null], ["w", 7, 2]]}),
            json!({"txn": [["w", 18, 5], ["w", 20, 2]]}),
            json!({"clock": 5, "txn": [["w", 7, 2]]}),
            json!({"index": 5, "key": 7, "value": 2}),
            json!({"index": 2, "key": 5, "value": 1}),
            json!({"key": 5, "val": 1, "index": 2}),
            json!({"key": 9, "value": 1, "version": [5, 2]}),
            json!({"writes": {"5": 1, "7": 2}}),
            json!({"writes": {"5": {"index": 2, "value": 1}}}),
            json!({"write": [5, "n0", 2, 9, 1]}),
        ] {
            assert!(!has_pair(&body, "5", "2"), "{body}");
        }
    }

    #[test]
    fn a_message_may_have_carried_a_write_if_it_has_the_key_and_then_the_value() {
        let may_carry = |body| mentions(serde_json::from_str(body).unwrap(), "5", "2");
        assert!(may_carry(r#"{"register":5,"versions":[{"data":2}]}"#));
        assert!(!may_carry(r#"{"txn":[["w",2,5]]}"#));
        assert!(!may_carry(r#"{"msg_id":5,"txn":[["w",7,2]]}"#));
    }
}
