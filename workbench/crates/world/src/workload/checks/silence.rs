//! Finds the nodes that had stopped answering by the end of a failed run, for example because of a deadlock.

use serde::Serialize;

use crate::checker::unreachable::failed_operations;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::classification::Purpose;
use crate::record::history::{Event, Failure, History};
use crate::record::partitions::PartitionRecord;
use crate::text::listed;
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason, abridged};

const MAX_SHOWN: usize = 3;

/// Fewer timeouts in a row may just be lost messages.
const MIN_TIMEOUTS: usize = 3;

/// Running nodes at which every request has timed out since some moment, even after the faults had ended.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Silence {
    silent_nodes: Vec<SilentNode>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
struct SilentNode {
    node: String,
    /// When the first of the unanswered requests was sent.
    since: Time,
    timeouts: usize,
    last_request: String,
    last_sent: Time,
}

impl Silence {
    pub fn find(history: &History, nodes: &NodeNames, last_phases: &[Purpose]) -> Option<Silence> {
        let after_faults: Vec<_> = failed_operations(history, nodes, last_phases).collect();
        let mut silent_nodes = vec![];
        for (node, name) in nodes.iter().enumerate() {
            let last =
                after_faults.iter().rfind(|failed| failed.node == node && !failed.is_unreachable);
            if let Some(last) = last {
                let timeouts = trailing_timeouts(history, node);
                silent_nodes.extend(SilentNode::new(name, &timeouts, last.invoked));
            }
        }
        if silent_nodes.is_empty() { None } else { Some(Silence { silent_nodes }) }
    }
}

/// When each request to `node` was sent, after the last request that didn't time out.
fn trailing_timeouts(history: &History, node: usize) -> Vec<Time> {
    let mut timeouts = vec![];
    for (_, invoked, completed) in history.pairs().filter(|(operation, ..)| operation.node == node)
    {
        if completed.is_some_and(|event| event.failure == Some(Failure::Timeout)) {
            timeouts.push(invoked.time);
        } else {
            timeouts.clear();
        }
    }
    timeouts
}

impl SilentNode {
    /// Returns `None` unless there are enough `timeouts`, and they started before the node's `last` failed request.
    fn new(name: &str, timeouts: &[Time], last: &Event) -> Option<SilentNode> {
        let since = *timeouts.first()?;
        if timeouts.len() < MIN_TIMEOUTS || since >= last.time {
            return None;
        }
        Some(SilentNode {
            node: name.to_owned(),
            since,
            timeouts: timeouts.len(),
            last_request: format!("{}{}", if last.is_final { "final " } else { "" }, last.f),
            last_sent: last.time,
        })
    }
}

impl Reason for Silence {
    fn noun(&self) -> &'static str {
        "liveness violation"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let names = listed(self.silent_nodes.iter().map(|silent| &silent.node));
        let start = self.silent_nodes.iter().map(|silent| silent.since).min().unwrap_or_default();
        let mut paragraph = Paragraph::how(format!("{names} stopped completing operations"), start);
        let describe = |silent: &SilentNode| {
            let SilentNode { node, since, timeouts, last_request, last_sent } = silent;
            format!(
                "from {since} on, all {timeouts} operations at {node} timed out; the last was the {last_request} at {last_sent}"
            )
        };
        paragraph.lines = abridged(self.silent_nodes.iter().map(describe), MAX_SHOWN, "more node");
        paragraph
    }

    fn focus(&self) -> Focus {
        let first = self
            .silent_nodes
            .iter()
            .take(MAX_SHOWN)
            .map(|silent| (silent.node.clone(), silent.since));
        let words = "the first of the operations that timed out".to_owned();
        Focus { words, messages: FocusMessages::AskedAt(first.collect()) }
    }
}
