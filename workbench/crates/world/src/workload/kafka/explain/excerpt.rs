//! An excerpt of a log around an anomaly. For each offset, it shows what was acknowledged and what polls returned.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::names::NodeNames;
use crate::workload::grid::{Grid, GridCell};
use crate::workload::kafka::check::anomaly::{LogAnomaly, LogFault, Succession};
use crate::workload::kafka::check::known_log::KnownLog;
use crate::workload::kafka::check::shown::ShownLogs;
use crate::workload::kafka::log_history::{LogAction, LogOperation};
use crate::workload::kafka::message::LogMessage;

const OFFSETS: usize = 8;

/// A short stretch of a log, with the messages at each offset. Offsets that have no message are omitted.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct LogExcerpt {
    /// The offsets.
    pub offsets: Vec<i64>,
    /// The offsets at which something is wrong.
    pub wrong: BTreeSet<i64>,
    /// The messages that were acknowledged at each offset.
    pub acknowledged: Vec<Vec<LogMessage>>,
    /// One row per node or per poll: a label, and the messages that the node or poll returned at each offset.
    pub seen: Vec<(String, Vec<Vec<LogMessage>>)>,
}

impl LogExcerpt {
    /// Creates the excerpt around the offsets in `wrong`, with one row per poll, or per node if `polls` is empty.
    pub fn new(
        key: usize,
        wrong: BTreeSet<i64>,
        polls: &[&LogOperation],
        log: &KnownLog,
        shown: &ShownLogs,
        nodes: &NodeNames,
    ) -> LogExcerpt {
        let index = |offset: &i64| log.offsets.partition_point(|(other, _)| other < offset);
        let first = wrong.first().map_or(0, index).saturating_sub(2);
        let part = &log.offsets[first..log.offsets.len().min(first + OFFSETS)];
        let each = |find: &dyn Fn(i64) -> Vec<LogMessage>| {
            part.iter().map(|(offset, _)| find(*offset)).collect::<Vec<_>>()
        };
        let acknowledged = part.iter().map(|(offset, messages)| {
            let is_acknowledged = |message: &&&LogMessage| {
                log.sends.get(*message).is_some_and(|send| {
                    matches!(send.action, LogAction::Send { offset: Some(at), .. } if at == *offset)
                })
            };
            messages.iter().filter(is_acknowledged).map(|message| (*message).clone()).collect()
        });
        let of_polls = polls.iter().map(|poll| {
            let label = format!("{} at {}", &nodes[poll.node], poll.completion.time);
            (label, each(&|offset| poll.returned(key, offset).cloned().collect()))
        });
        let of_nodes = (0..nodes.count()).filter(|_| polls.is_empty()).map(|node| {
            (nodes[node].to_owned(), each(&|offset| shown.at(key, node, offset).cloned().collect()))
        });
        let seen = of_polls.chain(of_nodes).collect();
        LogExcerpt {
            offsets: part.iter().map(|(offset, _)| *offset).collect(),
            wrong,
            acknowledged: acknowledged.collect(),
            seen,
        }
    }

    /// Lays out the excerpt as a table.
    pub fn grid(&self) -> Grid {
        let text = |messages: &Vec<LogMessage>| {
            messages.iter().map(LogMessage::to_string).collect::<Vec<_>>().join(", ")
        };
        let row = |cells: &Vec<Vec<LogMessage>>, is_judged: bool| {
            let cells = cells.iter().zip(&self.acknowledged).zip(&self.offsets);
            let cell = |((seen, acknowledged), offset): ((&Vec<_>, &Vec<_>), &i64)| GridCell {
                text: text(seen),
                is_odd: is_judged
                    && self.wrong.contains(offset)
                    && (seen != acknowledged || seen.len() > 1),
            };
            cells.map(cell).collect()
        };
        let seen = self.seen.iter().map(|(label, cells)| (label.clone(), row(cells, true)));
        let acknowledged = ("acknowledged".to_owned(), row(&self.acknowledged, false));
        Grid {
            corner: "offset".to_owned(),
            columns: self.offsets.iter().map(i64::to_string).collect(),
            rows: std::iter::once(acknowledged).chain(seen).collect(),
        }
    }
}

/// The polls that skipped messages or went backwards in this anomaly. Empty for other kinds of anomaly.
pub fn polls<'a>(anomaly: &LogAnomaly<'a>) -> Vec<&'a LogOperation<'a>> {
    match anomaly.fault {
        LogFault::Jump { step: Succession::WithinPoll, operations: [poll, _], .. } => vec![poll],
        LogFault::Jump { step: Succession::BetweenPolls, operations, .. } => operations.to_vec(),
        _ => vec![],
    }
}
