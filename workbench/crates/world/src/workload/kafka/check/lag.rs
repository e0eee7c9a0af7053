//! Measures how far polls lagged behind the end of the log (Jepsen's `realtime-lag`). Lag doesn't affect the verdict.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::compact::{CollectCompact, IndexMap};
use crate::edn::Edn;
use crate::record::history::{Kind, Process};
use crate::record::jepsen;
use crate::time::Time;
use crate::workload::kafka::log_history::{LogAction, LogHistory};

/// The poll that was most out of date.
#[derive(Debug, Clone, PartialEq)]
pub struct PollLag {
    /// When the poll started.
    pub time: Time,
    /// The process that polled.
    pub process: Process,
    /// The key.
    pub key: String,
    /// How stale the poll was. For example, 2 s means that it missed a message that a client had seen 2 s earlier.
    pub lag: Duration,
}

/// The poll with the largest lag on any key, or `None` if nothing was polled. In a tie, returns the first such poll.
pub fn worst(history: &LogHistory) -> Option<PollLag> {
    let known = known(history);
    let mut offsets: IndexMap<Process, BTreeMap<usize, i64>> = IndexMap::default();
    let mut worst: Option<PollLag> = None;
    for operation in history.operations.iter().filter(|operation| operation.ending() == Kind::Ok) {
        let (process, time) = (operation.process, operation.invocation.time);
        let offsets = offsets.entry(process).or_default();
        match &operation.action {
            LogAction::Assign { keys, committed } => {
                let committed = |key| committed.as_ref()?.get(key).copied();
                let starts_after =
                    |key| offsets.get(key).copied().or_else(|| committed(key)).unwrap_or(-1);
                *offsets = keys.iter().map(|key| (*key, starts_after(key))).collect_compact();
            }
            LogAction::Poll(polled) => {
                for (key, entries) in polled {
                    let offset = offsets.entry(*key).or_insert(-1);
                    *offset = entries.iter().map(|(offset, _)| *offset).fold(*offset, i64::max);
                }
                for (key, offset) in offsets {
                    let newer = known[*key].partition_point(|(known, _)| known <= offset);
                    let since = known[*key].get(newer).map(|(_, since)| *since);
                    let lag = since.map_or(Duration::ZERO, |since| time.since(since));
                    if worst.as_ref().is_none_or(|worst| lag > worst.lag) {
                        let key = history.keys[*key].clone();
                        worst = Some(PollLag { time, process, key, lag });
                    }
                }
            }
            LogAction::Send { .. } | LogAction::Crash => {}
        }
    }
    worst
}

/// For each key, lists every new highest offset that clients saw, with the time when it was first seen.
fn known(history: &LogHistory) -> Vec<Vec<(i64, Time)>> {
    let mut known: Vec<Vec<(i64, Time)>> = vec![vec![]; history.keys.len()];
    for operation in &history.operations {
        for (key, offset) in operation.highest_offsets() {
            let Some(offset) = offset else { continue };
            if known[key].last().is_none_or(|(highest, _)| *highest < offset) {
                known[key].push((offset, operation.completion.time));
            }
        }
    }
    known
}

impl From<&PollLag> for Edn {
    fn from(PollLag { time, process, key, lag }: &PollLag) -> Edn {
        Edn::map([
            ("time", Edn::Float(time.seconds())),
            ("process", jepsen::process(*process)),
            ("key", Edn::from(key.as_str())),
            ("lag", Edn::Float(lag.as_secs_f64())),
        ])
    }
}
