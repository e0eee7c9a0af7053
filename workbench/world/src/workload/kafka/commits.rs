//! Committed offsets: every node lists what clients have committed. Jepsen's check does not look at them, so this rule
//! counts only where clients go on from what is listed.

use std::collections::BTreeMap;

use serde::Serialize;

use super::anomaly::{LogAnomaly, LogFault};
use super::known_log::KnownLog;
use super::log_history::{LogAction, LogHistory, LogOperation};
use crate::edn::Edn;
use crate::json_key::JsonValue;
use crate::names::NodeNames;
use crate::record::history::{Kind, Process};
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, cut};
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason};
use crate::workload::grid::{Grid, GridCell};

/// How many offsets a picture has at most.
const OFFSETS: i64 = 8;

/// A node listed a committed offset that it cannot have been.
#[derive(Debug, Clone, Copy)]
pub struct WrongCommit<'a> {
    /// The `assign` whose client asked for the committed offsets.
    pub asked: &'a LogOperation<'a>,
    /// What the node listed; none if it left the key out.
    pub listed: Option<i64>,
    /// The last acknowledged commit before that or, if the listed offset is too high, the highest commit; none if
    /// there was none.
    pub commit: Option<Commit<'a>>,
}

/// A poll that returned messages, and then committed the highest of their offsets.
#[derive(Debug, Clone, Copy)]
pub struct Commit<'a> {
    /// The poll. It ended ok when the commit was acknowledged.
    pub poll: &'a LogOperation<'a>,
    /// The offset. Of a poll whose outcome is unknown, it is the lowest that it can have committed.
    pub offset: i64,
}

impl WrongCommit<'_> {
    /// Whether less was listed than was committed.
    pub fn is_forgotten(&self) -> bool {
        self.commit.is_some_and(|commit| self.listed.is_none_or(|listed| listed < commit.offset))
    }

    /// Its fields in `results.edn`.
    pub fn to_edn(self) -> Vec<(&'static str, Edn)> {
        let offset = |offset: Option<i64>| offset.map_or(Edn::Nil, Edn::Int);
        let committed = self.commit.map(|commit| commit.offset);
        vec![("listed", offset(self.listed)), ("committed", offset(committed))]
    }
}

/// Finds every listed offset that is lower than what any client can have committed last, or higher than what any has
/// committed at all. So it may be the last one that counts, or the highest one.
pub fn find<'a>(history: &'a LogHistory<'a>) -> Vec<LogAnomaly<'a>> {
    let listings = history.operations.iter().filter_map(|asked| match &asked.action {
        LogAction::Assign { keys, committed: Some(listed) } => Some((asked, keys, listed)),
        _ => None,
    });
    let mut commits = None;
    let mut wrong = vec![];
    for (asked, keys, listed) in listings {
        let commits = commits.get_or_insert_with(|| all(history));
        for key in keys {
            let of_key = commits.get(key).map_or(&[][..], Vec::as_slice);
            let fault = judge(asked, listed.get(key).copied(), of_key).map(LogFault::WrongCommit);
            wrong.extend(fault.map(|fault| LogAnomaly { key: *key, fault }));
        }
    }
    wrong
}

/// What is wrong with an offset that was `listed`, given all `commits` of its key, in the order in which they ended.
fn judge<'a>(
    asked: &'a LogOperation<'a>,
    listed: Option<i64>,
    commits: &[Commit<'a>],
) -> Option<WrongCommit<'a>> {
    let is_done = |commit: &&Commit| {
        let poll = commit.poll;
        poll.ending() == Kind::Ok && poll.completion.index < asked.invocation.index
    };
    let has_begun = |commit: &&Commit| commit.poll.invocation.index < asked.completion.index;
    let done = || commits.iter().filter(is_done);
    let under_way = || commits.iter().filter(|commit| has_begun(commit) && !is_done(commit));
    let mut last: BTreeMap<Process, i64> = BTreeMap::new();
    last.extend(done().map(|commit| (commit.poll.process, commit.offset)));
    let least = last.into_values().chain(under_way().map(|commit| commit.offset)).min();
    if let Some(commit) = done().next_back()
        && listed < least
    {
        return Some(WrongCommit { asked, listed, commit: Some(*commit) });
    }
    if under_way().any(|commit| commit.poll.ending() != Kind::Ok) {
        // It may have committed any offset.
        return None;
    }
    // Whoever lists 0 for a key without commits does no harm.
    let highest = done().chain(under_way()).max_by_key(|commit| commit.offset).copied();
    let is_too_high = listed > Some(highest.map_or(0, |commit| commit.offset));
    is_too_high.then_some(WrongCommit { asked, listed, commit: highest })
}

/// All commits by key, in the order in which they ended.
fn all<'a>(history: &'a LogHistory<'a>) -> BTreeMap<usize, Vec<Commit<'a>>> {
    let mut commits: BTreeMap<usize, Vec<Commit>> = BTreeMap::new();
    // The next offset that each process wants of its keys.
    let mut positions: BTreeMap<Process, BTreeMap<usize, i64>> = BTreeMap::new();
    for poll in &history.operations {
        let positions = positions.entry(poll.process).or_default();
        match &poll.action {
            LogAction::Assign { keys, committed } if poll.ending() == Kind::Ok => {
                let after = |key| Some(committed.as_ref()?.get(key)?.saturating_add(1));
                let position =
                    |key| positions.get(key).copied().or_else(|| after(key)).unwrap_or(0);
                *positions = keys.iter().map(|key| (*key, position(key))).collect();
            }
            LogAction::Poll(polled) if poll.ending() == Kind::Ok => {
                for (key, entries) in polled {
                    let highest = entries.iter().map(|(offset, _)| *offset).max();
                    let Some(offset) = highest.map(|highest| highest.max(0)) else { continue };
                    commits.entry(*key).or_default().push(Commit { poll, offset });
                    let position = positions.entry(*key).or_default();
                    *position = offset.saturating_add(1).max(*position);
                }
            }
            LogAction::Poll(_) if poll.ending() == Kind::Info => {
                for (key, offset) in positions {
                    commits.entry(*key).or_default().push(Commit { poll, offset: *offset });
                }
            }
            _ => {}
        }
    }
    commits
}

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
        offsets.sort_unstable();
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

    /// Where each offset was committed and listed.
    fn grid(&self) -> Grid {
        let committed = self.committed.as_ref().map(|(offset, ..)| *offset);
        let row = |label: String, place: Option<i64>, odd: Option<i64>| {
            let cell = |offset: &i64| GridCell {
                text: if place == Some(*offset) { "×" } else { "" }.to_owned(),
                is_odd: odd == Some(*offset),
            };
            (label, self.offsets.iter().map(cell).collect())
        };
        Grid {
            corner: "offset".to_owned(),
            columns: self.offsets.iter().map(i64::to_string).collect(),
            rows: vec![
                row("committed".to_owned(), committed, None),
                row(format!("listed by {}", self.node), self.listed, self.listed.or(committed)),
            ],
        }
    }
}

impl Reason for BrokenCommit {
    fn noun(&self) -> &'static str {
        super::words::noun(self.anomaly)
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let BrokenCommit { node, at, .. } = self;
        let key = cut(&self.key, ID);
        let is_forgotten = self.anomaly == "forgotten-commit";
        let heading = match is_forgotten {
            true => format!("What {node} forgot: the committed offset of key {key}"),
            false => format!("What {node} made up: the committed offset of key {key}"),
        };
        let first = self.committed.as_ref().map_or(*at, |(_, _, committed)| *committed);
        let mut paragraph = Paragraph::new(heading, first);
        match &self.committed {
            Some((offset, by, committed)) if is_forgotten => {
                paragraph.line(format!(
                    "{by} acknowledged the commit of offset {offset} at {committed}"
                ));
            }
            Some((offset, ..)) => {
                paragraph.line(format!("no client had committed more than offset {offset}"));
            }
            None => paragraph.line("no client had committed any offset".to_owned()),
        }
        paragraph.line(match self.listed {
            Some(listed) => format!("{node} was asked for it, and listed offset {listed}, at {at}"),
            None => format!("{node} was asked for it, and did not list the key, at {at}"),
        });
        let missed =
            if is_forgotten { "processes messages a second time" } else { "skips messages" };
        paragraph.line(format!("a client that goes on from there {missed}"));
        paragraph.grid = Some(self.grid());
        paragraph
    }

    fn focus(&self) -> Focus {
        let committed = self.committed.iter().map(|(_, node, at)| (node.clone(), *at));
        let answers = committed.chain([(self.node.clone(), self.at)]).collect();
        let words = format!("what became of the committed offset of key {}", cut(&self.key, ID));
        Focus { words, messages: FocusMessages::Answers(answers) }
    }
}
