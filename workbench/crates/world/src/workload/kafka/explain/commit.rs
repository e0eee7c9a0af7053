//! What led to a wrong committed offset: who committed what, and who listed something else.

use serde::Serialize;

use crate::compact::SortCompact;
use crate::names::NodeNames;
use crate::time::Time;
use crate::workload::kafka::check::anomaly::{Commit, WrongCommit};
use crate::workload::kafka::check::known_log::KnownLog;

/// How many offsets a picture has at most.
const OFFSETS: i64 = 8;

/// A committed offset that a node has forgotten or made up, and who committed what.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct BrokenCommit {
    /// What is wrong: `forgotten-commit` or `made-up-commit`.
    pub anomaly: &'static str,
    /// The log's key.
    pub key: String,
    /// The node that was asked for the committed offset.
    pub node: String,
    /// When it answered.
    pub at: Time,
    /// What it listed; none if it left the key out.
    pub listed: Option<i64>,
    /// What had been committed before, where, and when that was acknowledged; none if nothing was.
    pub committed: Option<(i64, String, Time)>,
    /// Offsets that have messages, from the listed one to the committed one.
    pub offsets: Vec<i64>,
}

impl BrokenCommit {
    /// Says what is wrong with a commit of that key.
    pub fn new(
        anomaly: &'static str,
        wrong: &WrongCommit,
        key: &str,
        log: &KnownLog,
        nodes: &NodeNames,
    ) -> BrokenCommit {
        let committed = wrong.commit.map(|Commit { poll, offset }| {
            (offset, nodes[poll.node].to_owned(), poll.completion.time)
        });
        let ends = wrong.listed.into_iter().chain(committed.as_ref().map(|(offset, ..)| *offset));
        let (first, last) = (ends.clone().min().unwrap_or(0), ends.clone().max().unwrap_or(0));
        let known = log.offsets.iter().map(|(offset, _)| *offset);
        let mut offsets: Vec<i64> = match last.saturating_sub(first) < OFFSETS {
            true => known.filter(|offset| (first..=last).contains(offset)).chain(ends).collect(),
            false => ends.collect(),
        };
        offsets.sort_compact();
        offsets.dedup();
        BrokenCommit {
            anomaly,
            key: key.to_owned(),
            node: nodes[wrong.asked.node].to_owned(),
            at: wrong.asked.completion.time,
            listed: wrong.listed,
            committed,
            offsets,
        }
    }
}
