//! Checks that replies to `list_committed_offsets` match what clients committed. Jepsen ignores committed offsets, so
//! this rule applies only in runs whose clients resume from the committed offsets (`--committed-offsets`).

use std::cell::LazyCell;
use std::collections::BTreeMap;

use super::anomaly::{Commit, LogAnomaly, LogFault, WrongCommit};
use crate::compact::IndexMap;
use crate::record::history::{Kind, Process};
use crate::workload::kafka::log_history::{LogAction, LogHistory, LogOperation};

/// Finds replies with a wrong committed offset. A node is allowed to return the latest commit or the highest commit.
///
/// When clients commit concurrently, any of several commits could be the latest. An offset is too low if it is below
/// all of them. An offset is too high if no client committed that far.
pub fn find<'a>(history: &'a LogHistory<'a>) -> Vec<LogAnomaly<'a>> {
    let commits = LazyCell::new(|| all(history));
    let mut wrong = vec![];
    for assign in &history.operations {
        let LogAction::Assign { keys, committed: Some(listed) } = &assign.action else { continue };
        for key in keys {
            let of_key = commits.get(key).map_or(&[][..], Vec::as_slice);
            let fault = judge(assign, listed.get(key).copied(), of_key).map(LogFault::WrongCommit);
            wrong.extend(fault.map(|fault| LogAnomaly { key: *key, fault }));
        }
    }
    wrong
}

/// Checks the offset that a node returned for one key. `commits` holds that key's commits, in order of completion.
fn judge<'a>(
    assign: &'a LogOperation<'a>,
    listed: Option<i64>,
    commits: &[Commit<'a>],
) -> Option<WrongCommit<'a>> {
    let commits = CommitsAtRequest { request: assign, commits };
    if let Some(latest) = commits.done().next_back()
        && listed < commits.lowest_allowed()
    {
        return Some(WrongCommit { assign, listed, commit: Some(latest) });
    }

    // A client commits as part of each poll. If the outcome is unknown, it may have committed any offset.
    if commits.in_progress().any(|commit| commit.poll.ending() != Kind::Ok) {
        return None;
    }

    let highest = commits.done().chain(commits.in_progress()).max_by_key(|commit| commit.offset);
    // If a key has no commits, a node may still list offset 0 for it.
    let highest_allowed = highest.map_or(0, |commit| commit.offset);
    if listed > Some(highest_allowed) {
        return Some(WrongCommit { assign, listed, commit: highest });
    }
    None
}

/// A key's commits, as seen from one request for its committed offset.
struct CommitsAtRequest<'a, 'c> {
    request: &'a LogOperation<'a>,
    /// In order of completion.
    commits: &'c [Commit<'a>],
}

impl<'a> CommitsAtRequest<'a, '_> {
    /// The commits that were acknowledged before the request was sent.
    fn done(&self) -> impl DoubleEndedIterator<Item = Commit<'a>> {
        self.commits.iter().copied().filter(|commit| self.is_done(commit))
    }

    /// The other commits that started before the reply. The node may or may not have applied them.
    fn in_progress(&self) -> impl Iterator<Item = Commit<'a>> {
        self.commits.iter().copied().filter(|commit| {
            commit.poll.invocation.index < self.request.completion.index && !self.is_done(commit)
        })
    }

    fn is_done(&self, commit: &Commit) -> bool {
        commit.poll.ending() == Kind::Ok
            && commit.poll.completion.index < self.request.invocation.index
    }

    /// The lowest offset among the commits that could be the latest. A commit that ended before an acknowledged one
    /// began can't be the latest.
    fn lowest_allowed(&self) -> Option<i64> {
        let last_start = self.done().map(|commit| commit.poll.invocation.index).max()?;
        let recent = self.done().filter(|commit| commit.poll.completion.index > last_start);
        recent.chain(self.in_progress()).map(|commit| commit.offset).min()
    }
}

/// All commits by key, in the order in which they ended.
fn all<'a>(history: &'a LogHistory<'a>) -> BTreeMap<usize, Vec<Commit<'a>>> {
    let mut commits: BTreeMap<usize, Vec<Commit>> = BTreeMap::new();
    // The next offset that each process will poll, by key.
    let mut positions: IndexMap<Process, BTreeMap<usize, i64>> = IndexMap::default();
    for poll in &history.operations {
        let positions = positions.entry(poll.process).or_default();
        match &poll.action {
            LogAction::Assign { .. } if poll.ending() == Kind::Ok => poll.advance(positions),
            LogAction::Poll(_) if poll.ending() == Kind::Ok => {
                for (key, highest) in poll.highest_offsets() {
                    let Some(offset) = highest.map(|highest| highest.max(0)) else { continue };
                    commits.entry(key).or_default().push(Commit { poll, offset });
                }
                poll.advance(positions);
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
