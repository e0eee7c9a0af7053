//! A consumer must reach the end of each log from any offset.
//!
//! Maelstrom's final polls all start at offset 0, and any other poll may be empty. So it passes a node that returns
//! nothing for some offsets. If a run has a [`following_poll`], the consumers first continue from their own positions
//! after the recovery, and [`StuckConsumer`] checks that they arrive.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde::Serialize;
use serde_json::json;

use super::log_history::{LogAction, LogHistory, LogOperation};
use super::message::is_following;
use crate::checker::Finding;
use crate::compact::IndexMap;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{History, Kind, Process};
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, cut};
use crate::time::Time;
use crate::workload::checks::{Check, Priority};
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};
use crate::workload::{Explanation, Request};

/// An ordinary poll that also makes all consumers catch up in the final phase.
pub(crate) fn following_poll() -> Request {
    Request { f: "poll", value: Some(json!([["poll", "follow"]])) }
}

pub(super) fn has_following_poll(history: &History) -> bool {
    history.pairs().any(|(_, invoked, _)| invoked.f == "poll" && is_following(&invoked.value))
}

/// A log that a consumer hasn't read to its end.
pub(super) struct Unread<'a> {
    pub process: Process,
    pub key: usize,
    /// The offset that the consumer polls next.
    pub position: i64,
    /// The highest acknowledged offset.
    pub end: i64,
    /// The send that got that offset.
    send: &'a LogOperation<'a>,
}

/// The unread logs of all consumers. After a failed poll, a consumer's positions are unknown, so it is omitted.
pub(super) fn unread<'a>(history: &'a LogHistory<'a>) -> Vec<Unread<'a>> {
    let mut ends: Vec<Option<(i64, &LogOperation)>> = vec![None; history.keys.len()];
    let mut consumers: IndexMap<Process, Option<BTreeMap<usize, i64>>> = IndexMap::default();
    for operation in &history.operations {
        let consumer = consumers.entry(operation.process).or_insert(Some(BTreeMap::new()));
        match (&operation.action, operation.ending(), consumer) {
            (&LogAction::Send { key, offset: Some(offset), .. }, ..)
                if ends[key].is_none_or(|(end, _)| end < offset) =>
            {
                ends[key] = Some((offset, operation));
            }
            (_, Kind::Ok, Some(positions)) => operation.advance(positions),
            (LogAction::Poll(_), _, consumer) => *consumer = None,
            _ => {}
        }
    }
    let mut unread = vec![];
    for (process, positions) in consumers {
        for (key, position) in positions.into_iter().flatten() {
            let end = ends[key].filter(|(end, _)| position <= *end);
            unread.extend(end.map(|(end, send)| Unread { process, key, position, end, send }));
        }
    }
    unread
}

/// A consumer that kept polling after the recovery, but didn't reach the end of a log.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct StuckConsumer {
    key: String,
    /// The node that it polled.
    node: String,
    position: i64,
    /// When the final polls from `position` started. There is at least one.
    polls: Vec<Time>,
    end: i64,
    /// Which node acknowledged the offset `end`, and when.
    acknowledged: (String, Time),
}

impl StuckConsumer {
    pub fn check(history: &History, nodes: &NodeNames) -> Option<StuckConsumer> {
        let history = has_following_poll(history).then(|| LogHistory::read(history))?;
        unread(&history).into_iter().find_map(|Unread { process, key, position, end, send }| {
            let own = || history.operations.iter().filter(|operation| operation.process == process);
            // A client that starts in the final phase has a deadline, so it may stop while it is making progress.
            let node = own().find(|operation| !operation.invocation.is_final)?.node;
            let polls =
                own().filter(|poll| poll.invocation.is_final && poll.invocation.f == "poll");
            let empty = polls.rev().take_while(|poll| poll.entries(key).next().is_none());
            let mut polls: Vec<Time> = empty.map(|poll| poll.invocation.time).collect();
            polls.reverse();
            (!polls.is_empty()).then(|| StuckConsumer {
                key: history.keys[key].clone(),
                node: nodes[node].to_owned(),
                position,
                polls,
                end,
                acknowledged: (nodes[send.node].to_owned(), send.completion.time),
            })
        })
    }

    fn summary(&self) -> String {
        format!("stuck at offset {} of key {}", self.position, cut(&self.key, ID))
    }
}

impl Check for StuckConsumer {
    fn priority(&self) -> Priority {
        Priority::AfterSafety
    }

    fn problem(&self) -> Option<(Finding, String)> {
        Some((Finding("stuck-consumer"), format!("A consumer is {}", self.summary())))
    }

    fn row(&self) -> (&'static str, String) {
        ("Consumer", self.summary())
    }

    fn explain(&self, _: &NodeNames, _: &History, _: &mut dyn BufRead) -> io::Result<Explanation> {
        Ok(Explanation::new([self.clone()], [(self.noun(), 1)]))
    }
}

impl Reason for StuckConsumer {
    fn noun(&self) -> &'static str {
        "stuck consumer"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _: &[PartitionRecord]) -> Paragraph {
        let StuckConsumer { node, position, polls, end, acknowledged: (writer, written), .. } =
            self;
        let (count, first, last) = (counted(polls.len(), "poll"), polls[0], polls[polls.len() - 1]);
        let mut paragraph = Paragraph::why(format!("a consumer is {}", self.summary()), first);
        paragraph.line(format!("{writer} acknowledged a message with offset {end} at {written}"));
        paragraph.line(format!(
            "from {first} to {last}, {node} answered {count} for offset {position} without a message of that key"
        ));
        paragraph
    }

    fn focus(&self) -> Focus {
        let messages = FocusMessages::AskedAt(vec![(self.node.clone(), self.polls[0])]);
        Focus { words: "the first of the consumer's empty polls".into(), messages }
    }
}
