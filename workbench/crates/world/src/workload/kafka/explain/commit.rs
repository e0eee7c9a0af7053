//! Explains a wrong committed offset: what a client committed, and what a node later reported as committed.

use serde::Serialize;

use crate::names::NodeNames;
use crate::time::Time;
use crate::workload::explanation::Cited;
use crate::workload::kafka::check::anomaly::{Commit, WrongCommit};
use crate::workload::kafka::check::known_log::KnownLog;

/// The maximum number of offsets that an explanation shows.
const OFFSETS: i64 = 8;

/// Offsets this large have so many digits that a full table of them may be too wide for the terminal.
const LONG_OFFSET: i64 = 100_000;

/// A committed offset that a node forgot or made up.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct BrokenCommit {
    /// What is wrong: `forgotten-commit` or `made-up-commit`.
    pub anomaly: &'static str,
    pub key: String,
    /// The node that answered `list_committed_offsets`.
    pub node: String,
    /// When the node answered.
    pub at: Time,
    /// The offset that the node listed, or `None` if it omitted the key.
    pub listed: Option<i64>,
    /// The earlier commit, if any, as `(offset, node that acknowledged it, time of the acknowledgement)`.
    pub committed: Option<(i64, String, Time)>,
    /// The offsets to show. These are `listed` and the committed offset, plus the offsets between them if there's room.
    pub offsets: Vec<i64>,
    /// The commit, if any, and the request that listed the offset.
    #[serde(skip)]
    pub cited: Vec<Cited>,
}

impl BrokenCommit {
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
        let all_fit = last.saturating_sub(first) < OFFSETS && last < LONG_OFFSET;
        let mut offsets: Vec<i64> = match all_fit {
            true => known.filter(|offset| (first..=last).contains(offset)).chain(ends).collect(),
            false => ends.collect(),
        };
        offsets.sort();
        offsets.dedup();
        let commit = wrong.commit.map(|commit| Cited::Commit(commit.poll.invocation.index));
        let listing = Cited::Operation(wrong.assign.invocation.index);
        BrokenCommit {
            anomaly,
            key: key.to_owned(),
            node: nodes[wrong.assign.node].to_owned(),
            at: wrong.assign.completion.time,
            listed: wrong.listed,
            committed,
            offsets,
            cited: commit.into_iter().chain([listing]).collect(),
        }
    }
}
