//! The offsets around an anomaly, with the messages that were acknowledged and seen at each.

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

/// A few consecutive occupied offsets of a log, with their messages.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct LogExcerpt {
    /// The offsets.
    pub offsets: Vec<i64>,
    /// The offsets at which something is wrong.
    pub wrong: BTreeSet<i64>,
    /// The messages that were acknowledged at each offset.
    pub acknowledged: Vec<Vec<LogMessage>>,
    /// One labelled row per node, or per poll, with the messages that it returned at each offset.
    pub seen: Vec<(String, Vec<Vec<LogMessage>>)>,
}

impl LogExcerpt {
    /// The excerpt around the `wrong` offsets. It has a row for each of the `polls` or, if there
    /// are none, for each node.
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

/// The polls involved, if the anomaly is a skip or a step backwards in polling.
pub fn polls<'a>(anomaly: &LogAnomaly<'a>) -> Vec<&'a LogOperation<'a>> {
    match anomaly.fault {
        LogFault::Jump { step: Succession::WithinPoll, operations: [poll, _], .. } => vec![poll],
        LogFault::Jump { step: Succession::BetweenPolls, operations, .. } => operations.to_vec(),
        _ => vec![],
    }
}
