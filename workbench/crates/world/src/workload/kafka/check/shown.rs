//! Records the messages that each node returned, to check that every node eventually returns every message. Jepsen only
//! requires that some node returns each message, so it doesn't notice if nodes fail to share their messages.

use std::collections::{BTreeMap, BTreeSet};

use crate::compact::CollectCompact;
use crate::record::history::{Kind, Process};
use crate::workload::kafka::log_history::{LogAction, LogHistory, LogOperation};
use crate::workload::kafka::message::LogMessage;

/// What the polls of each node returned.
#[derive(Debug)]
pub struct ShownLogs<'a> {
    /// The offsets and messages that each node returned, keyed by `(key, node)`.
    messages: BTreeMap<(usize, usize), BTreeSet<(i64, &'a LogMessage)>>,
    /// The nodes that had the chance to return every message in the final phase. Other nodes aren't checked.
    pub nodes: BTreeSet<usize>,
}

impl<'a> ShownLogs<'a> {
    pub fn new(history: &'a LogHistory<'a>) -> ShownLogs<'a> {
        let mut shown = ShownLogs { messages: BTreeMap::new(), nodes: BTreeSet::new() };
        let assigned = final_processes(history, |operation| operation.invocation.f == "assign");
        let replaced = final_processes(history, |operation| operation.ending() == Kind::Info);
        for operation in &history.operations {
            let LogAction::Poll(polled) = &operation.action else { continue };
            for (key, entries) in polled {
                let entries = entries.iter().map(|(offset, message)| (*offset, message));
                shown.messages.entry((*key, operation.node)).or_default().extend(entries);
            }
            // After a timeout, a new client takes over, but it has no keys to poll. So we check that client's node only
            // if the node had already replied that it has no more messages.
            let is_at_end = polled.iter().all(|(_, entries)| entries.is_empty());
            if operation.ending() == Kind::Ok
                && assigned.contains(&operation.process)
                && (is_at_end || !replaced.contains(&operation.process))
            {
                shown.nodes.insert(operation.node);
            }
        }
        shown
    }

    /// The messages that `node` returned at `offset`.
    pub fn at(&self, key: usize, node: usize, offset: i64) -> impl Iterator<Item = &'a LogMessage> {
        static LEAST: LogMessage = LogMessage::Number(0);
        let messages = self.messages.get(&(key, node)).into_iter();
        let messages = messages.flat_map(move |messages| messages.range((offset, &LEAST)..));
        messages.take_while(move |(other, _)| *other == offset).map(|(_, message)| *message)
    }

    /// Whether `node` returned `message`, at any offset.
    pub(crate) fn has_returned(&self, key: usize, node: usize, message: &LogMessage) -> bool {
        let mut returned = self.messages.get(&(key, node)).into_iter().flatten();
        returned.any(|(_, other)| *other == message)
    }

    /// Every returned message as `(key, node, message)`, regardless of its offset.
    pub fn anywhere(&self) -> BTreeSet<(usize, usize, &'a LogMessage)> {
        let shown = self.messages.iter().flat_map(|((key, node), messages)| {
            messages.iter().map(|(_, message)| (*key, *node, *message))
        });
        shown.collect_compact()
    }

    /// The nodes that answered a final poll, but never returned `message` at `offset`.
    pub fn without(
        &self,
        key: usize,
        offset: i64,
        message: &'a LogMessage,
    ) -> impl Iterator<Item = usize> {
        let misses = move |node: &usize| {
            let messages = self.messages.get(&(key, *node));
            !messages.is_some_and(|messages| messages.contains(&(offset, message)))
        };
        self.nodes.iter().copied().filter(misses)
    }
}

/// The processes that have a matching operation in the final phase.
fn final_processes(history: &LogHistory, matches: fn(&LogOperation) -> bool) -> BTreeSet<Process> {
    let finals = history.operations.iter().filter(|operation| operation.invocation.is_final);
    finals.filter(|operation| matches(operation)).map(|found| found.process).collect_compact()
}
