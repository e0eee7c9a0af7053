//! A simple, slow implementation of the Kafka rules. The real check must agree with it on any
//! history.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;
use world::record::history::{History, Kind, Process, Value};

/// A completed operation, with its request and result as JSON.
struct Operation {
    f: &'static str,
    process: Process,
    invoked: usize,
    kind: Kind,
    argument: Json,
    found: Json,
}

/// `(offset, message)` pairs.
type Entries = Vec<(i64, i64)>;

impl Operation {
    /// The key, the message and, if it is known, the offset.
    fn sent(&self) -> Option<(&str, i64, Option<i64>)> {
        let key = self.argument[0][1].as_str().filter(|_| self.f == "send")?;
        let offset = self.found[0][2][0].as_i64();
        Some((key, self.argument[0][2].as_i64()?, offset))
    }

    fn polled(&self, key: &str) -> Option<Entries> {
        let list = self.found[0][1].get(key).filter(|_| self.f == "poll")?;
        let entry = |entry: &Json| (entry[0].as_i64().unwrap(), entry[1].as_i64().unwrap());
        Some(list.as_array().into_iter().flatten().map(entry).collect())
    }
}

/// How many anomalies of each type `history` has.
pub fn count(history: &History) -> BTreeMap<&'static str, usize> {
    let json =
        |value: &Value| if let Value::Json(json) = value { json.clone() } else { Json::Null };
    let operations = history.pairs().map(|(_, invocation, completion)| {
        // An operation that never completed may have taken effect.
        let completion = completion.unwrap_or(invocation);
        let operation = Operation {
            f: invocation.f,
            process: invocation.process,
            invoked: invocation.index,
            kind: if completion.kind == Kind::Invoke { Kind::Info } else { completion.kind },
            argument: json(&invocation.value),
            found: if completion.kind == Kind::Ok { json(&completion.value) } else { Json::Null },
        };
        (completion.index, operation)
    });
    let operations: BTreeMap<usize, Operation> = operations.collect();
    let mut counts = BTreeMap::new();
    for key in ["1", "2", "3"] {
        Log::new(key, &operations).count(&mut |name| *counts.entry(name).or_default() += 1);
    }
    counts
}

/// The log of one key, and all operations by the index of their completion.
struct Log<'a> {
    key: &'a str,
    operations: &'a BTreeMap<usize, Operation>,
    /// The `(offset, message)` pairs that are known to be in the log.
    known: BTreeSet<(i64, i64)>,
}

impl<'a> Log<'a> {
    fn new(key: &'a str, operations: &'a BTreeMap<usize, Operation>) -> Log<'a> {
        let mut known = BTreeSet::new();
        for operation in operations.values() {
            if let Some((_, message, Some(offset))) = operation.sent().filter(|sent| sent.0 == key)
            {
                known.insert((offset, message));
            }
            known.extend(operation.polled(key).into_iter().flatten());
        }
        Log { key, operations, known }
    }

    fn offsets(&self, message: i64) -> Vec<i64> {
        self.known.iter().filter(|known| known.1 == message).map(|known| known.0).collect()
    }

    /// A message's offset. If several messages share an offset, only the smallest counts as being there.
    fn offset_of(&self, message: i64) -> Option<i64> {
        let is_least =
            |offset: &i64| !self.known.range((*offset, 0)..(*offset, message)).any(|_| true);
        self.offsets(message).into_iter().filter(is_least).max()
    }

    fn count(&self, found: &mut impl FnMut(&'static str)) {
        let offsets: BTreeSet<i64> = self.known.iter().map(|known| known.0).collect();
        let messages: BTreeSet<i64> = self.known.iter().map(|known| known.1).collect();
        for offset in &offsets {
            if self.known.iter().filter(|known| known.0 == *offset).count() > 1 {
                found("inconsistent-offsets");
            }
        }
        for message in &messages {
            if self.offsets(*message).len() > 1 {
                found("duplicate");
            }
        }
        let polls =
            || self.operations.iter().filter_map(|(end, poll)| Some((end, poll.polled(self.key)?)));
        let read: Entries = polls().flat_map(|(_, entries)| entries).collect();
        let sends = || {
            self.operations
                .values()
                .filter(|send| send.sent().is_some_and(|sent| sent.0 == self.key))
        };
        for send in sends().filter(|send| send.kind == Kind::Ok) {
            let message = send.sent().unwrap().1;
            if !read.iter().any(|read| read.1 == message) {
                found("unseen");
                let last = self.offsets(message).into_iter().max();
                if read.iter().any(|read| self.offsets(read.1).into_iter().min() >= last) {
                    found("lost-write");
                }
            }
        }
        for (end, entries) in polls() {
            for (_, message) in entries {
                let Some(send) = sends().find(|send| send.sent().unwrap().1 == message) else {
                    found("never-sent");
                    continue;
                };
                if send.kind == Kind::Fail {
                    found("G1a");
                }
                if send.invoked > *end {
                    found("G1c-realtime");
                }
            }
        }
        self.count_jumps(&offsets, found);
    }

    fn count_jumps(&self, offsets: &BTreeSet<i64>, found: &mut impl FnMut(&'static str)) {
        let mut compare = |from: i64, to: i64, skips: &'static str, goes_back: &'static str| {
            let (Some(from), Some(to)) = (self.offset_of(from), self.offset_of(to)) else { return };
            if to <= from {
                found(goes_back);
            } else if offsets.iter().any(|offset| from < *offset && *offset < to)
                && !skips.is_empty()
            {
                found(skips);
            }
        };
        for (end, operation) in self.operations {
            // This process's earlier operations, back to the last assignment that omitted the key.
            let before = self.operations.range(..end).rev();
            let before = before.filter(|(_, other)| other.process == operation.process);
            let mut before = before.map(|(_, other)| other).take_while(|other| {
                let forgets = other.f == "assign" && other.kind != Kind::Fail;
                !forgets || other.argument.as_array().unwrap().contains(&Json::from(self.key))
            });
            if let Some(entries) = operation.polled(self.key) {
                let last = before.find_map(|other| other.polled(self.key));
                if let (Some(last), Some(first)) =
                    (last.as_ref().and_then(|last| last.last()), entries.first())
                {
                    compare(last.1, first.1, "poll-skip", "nonmonotonic-poll");
                }
                for [entry, next] in entries.array_windows() {
                    compare(entry.1, next.1, "int-poll-skip", "int-nonmonotonic-poll");
                }
            }
            let sent = |operation: &Operation| {
                let sent = operation.sent().filter(|sent| sent.0 == self.key)?;
                (operation.kind != Kind::Fail).then_some(sent.1)
            };
            if let Some(message) = sent(operation)
                && let Some(last) = before.find_map(sent)
            {
                compare(last, message, "", "nonmonotonic-send");
            }
        }
    }
}
