//! One log as clients saw it: each message's sender, offsets and readers.

use std::collections::BTreeMap;

use crate::record::history::Kind;
use crate::workload::kafka::log_history::{LogAction, LogHistory, LogOperation};
use crate::workload::kafka::message::LogMessage;

/// Everything that sends and polls revealed about one log.
///
/// Offsets may start anywhere and have gaps, so the checker numbers the occupied offsets 0, 1, 2, … and calls these
/// numbers *indices*. For example, messages at offsets 10, 12 and 15 have the indices 0, 1 and 2.
#[derive(Debug, Default)]
pub struct KnownLog<'a> {
    /// The operation that sent each message.
    pub sends: BTreeMap<&'a LogMessage, &'a LogOperation<'a>>,
    /// The first poll that returned each message.
    pub reads: BTreeMap<&'a LogMessage, &'a LogOperation<'a>>,
    /// Each occupied offset with its messages, by index. A correct log has one message per offset.
    pub offsets: Vec<(i64, Vec<&'a LogMessage>)>,
    /// The first operation that reported each `(offset, message)` pair.
    pub sightings: BTreeMap<(i64, &'a LogMessage), &'a LogOperation<'a>>,
    /// The indices of each message, in ascending order. A message should have only one.
    pub indices: BTreeMap<&'a LogMessage, Vec<usize>>,
}

impl<'a> KnownLog<'a> {
    /// The log of each key.
    pub fn all(history: &'a LogHistory<'a>) -> Vec<KnownLog<'a>> {
        let mut logs: Vec<KnownLog> = history.keys.iter().map(|_| KnownLog::default()).collect();
        for operation in &history.operations {
            match &operation.action {
                LogAction::Send { key, message, offset } => {
                    logs[*key].sends.insert(message, operation);
                    if let Some(offset) = offset {
                        logs[*key].sightings.entry((*offset, message)).or_insert(operation);
                    }
                }
                LogAction::Poll(polled) => {
                    for (key, entries) in polled {
                        for (offset, message) in entries {
                            logs[*key].reads.entry(message).or_insert(operation);
                            logs[*key].sightings.entry((*offset, message)).or_insert(operation);
                        }
                    }
                }
                LogAction::Assign { .. } | LogAction::Crash => {}
            }
        }
        logs.iter_mut().for_each(KnownLog::number);
        logs
    }

    fn number(&mut self) {
        for &(offset, message) in self.sightings.keys() {
            match self.offsets.last_mut() {
                Some((last, messages)) if *last == offset => messages.push(message),
                _ => self.offsets.push((offset, vec![message])),
            }
            self.indices.entry(message).or_default().push(self.offsets.len() - 1);
        }
    }

    /// The index of a message. In a faulty log, a message can have several indices, and several messages can share an
    /// index. Returns the highest index at which this message is listed first in `offsets`, if any.
    pub fn index(&self, message: &LogMessage) -> Option<usize> {
        let indices = self.indices.get(message)?;
        indices.iter().rev().copied().find(|index| self.offsets[*index].1[0] == message)
    }

    /// The index of `to` minus the index of `from`, if both are known.
    pub fn distance(&self, from: &LogMessage, to: &LogMessage) -> Option<i64> {
        let [from, to] = [from, to].map(|message| self.index(message).map(|index| index as i64));
        Some(to? - from?)
    }

    /// The offsets and messages between `from` and `to`. Empty unless `to` comes later.
    pub fn between(&self, from: &LogMessage, to: &LogMessage) -> &[(i64, Vec<&'a LogMessage>)] {
        let indices = self.index(from).zip(self.index(to));
        let inner = indices.and_then(|(from, to)| self.offsets.get(from + 1..to));
        inner.unwrap_or_default()
    }

    /// The messages that were acknowledged and never read, with the operations that sent them.
    pub fn unseen(&self) -> impl Iterator<Item = (&'a LogMessage, &'a LogOperation<'a>)> {
        let sends = self.sends.iter().map(|(message, send)| (*message, *send));
        let acknowledged = sends.filter(|(_, send)| send.ending() == Kind::Ok);
        acknowledged.filter(|(message, _)| !self.reads.contains_key(message))
    }
}
