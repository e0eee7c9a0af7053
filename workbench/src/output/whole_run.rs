//! Loads a whole stored run before anything is rendered. A damaged run then causes an error instead of partial output.

use world::checker::Finding;
use world::error::Error;
use world::json::file::{expect, read_value};
use world::record::history::History;
use world::record::journal::count_messages;

use super::reread::read_stored_history;
use super::run_info::RunInfo;
use super::run_numbers::RunNumbers;
use crate::store::{JUDGEMENT, Store};

/// The file that stores the run's first conflict, if any. Nodes log *claims*, such as "the leader of term 2 is n1". Two
/// claims conflict if they give different values for the same key.
pub(crate) const CONFLICT: &str = "conflict.json";

/// Reads a stored run's settings and history, and checks that its journal (the log of all messages) is complete.
///
/// Fails if a file is missing or damaged. A truncated journal or history is detected by comparing its number of entries
/// with the total in `run.json` or `summary.json`.
pub fn read_whole_run(store: &Store) -> Result<(RunInfo, History), Error> {
    let info = read_with_whole_journal(store)?;
    let judgement =
        info.workload.is_custom().then(|| store.read(JUDGEMENT, read_value)).transpose()?;
    let history = read_stored_history(store, &info.nodes, info.workload)?;
    let mut has_conflict = store.has(CONFLICT);
    // Skip the comparison with `summary.json` if that file is damaged or missing. A run without a verdict has no
    // summary.
    if let Ok(numbers) = RunNumbers::read(store) {
        let ended = history.operations().iter().filter(|operation| operation.completed.is_some());
        expect(numbers.operations as u64, ended.count() as u64, "operation")
            .map_err(|error| store.unreadable("history.json", error))?;
        has_conflict |= numbers.findings.iter().any(|name| name == Finding::CONFLICTING_CLAIMS.0);
    }
    let conflict = has_conflict.then(|| store.read(CONFLICT, read_value));
    Ok((info, history.with_conflict(conflict.transpose()?).with_judgement(judgement)))
}

/// Like [`read_whole_run`], but without the history.
pub fn read_with_whole_journal(store: &Store) -> Result<RunInfo, Error> {
    let info = RunInfo::read(store)?;
    store.read("journal.jsonl", |journal| {
        let (found, all) = (count_messages(journal)?, &info.traffic.all);
        expect(all.messages, found.messages, "message")?;
        expect(all.received, found.received, "delivered message")
    })?;
    Ok(info)
}
