//! Writes `story.txt`, a short list of events, for a small run that is invalid or ends in a crash. We save the story
//! because we can't rebuild it later: it is based on the nodes' activity, which is kept only in memory.

use std::io::Write;

use world::encoding::read_text;
use world::error::Error;

use super::draft::story;
use crate::outcome::{Proof, RunOutcome};
use crate::report::message_window::{MessageWindow, Window};
use crate::report::violation::crash;
use crate::run::FinishedRun;
use crate::store::Store;

const STORY: &str = "story.txt";

/// A run that exceeds either limit gets no story, because a story would have room for only a few of its events.
const MAX_OPERATIONS: usize = 150;
const MAX_MESSAGES: u64 = 20_000;

/// Returns the story of a run, or `None` if the run doesn't qualify. Writes `story.txt` unless it already exists.
///
/// Fails if the store cannot be read or written.
pub(crate) fn store_story(run: &FinishedRun, store: &Store) -> Result<Option<String>, Error> {
    let info = &run.info;
    // A run without a verdict gets a story only if a node crashed. After other errors, the journal may be incomplete.
    if !is_small(run)
        || info.outcome != RunOutcome::Failed(Proof::Violation) && crash(info).is_none()
    {
        return Ok(None);
    }
    if store.has(STORY) {
        return store.read(STORY, read_text).map(Some);
    }
    let story = story_of(run)?;
    store.write(STORY, |file| file.write_all(story.as_bytes()))?;
    Ok(Some(story))
}

/// Whether a story can show a useful part of the run.
pub(crate) fn is_small(run: &FinishedRun) -> bool {
    run.history.operations().len() <= MAX_OPERATIONS
        && run.info.traffic.all.messages <= MAX_MESSAGES
}

/// The story of a whole run. Fails if its journal cannot be read.
pub(crate) fn story_of(run: &FinishedRun) -> Result<String, Error> {
    Ok(story(&MessageWindow::of(run, Window::WHOLE_RUN, usize::MAX)?, &run.history))
}
