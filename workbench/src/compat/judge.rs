//! The old API for judging a run. The new API, [`run`](crate::run), takes one [`FinishedRun`] instead of several parts.

use std::borrow::Cow;

use runner::console::Console;
use serde::Serialize;
use world::error::Error;
use world::record::history::History;
use world::workload::Results;

use crate::command::single_run::conclude;
pub use crate::command::single_run::conclude::{draw_page, judge_again, print_what_is_left};
use crate::output::run_info::RunInfo;
use crate::run::{FinishedRun, KeptJournal};
pub use crate::run::{check, judge};
use crate::store::Store;

/// Calls [`FinishedRun::write_record`].
pub fn write_record(store: &Store, info: &RunInfo, history: &History) -> Result<(), Error> {
    in_store(store, info, history, None).write_record(store)
}

/// Writes the files of a run, renders its report, and returns its summary.
pub fn conclude(
    store: &Store,
    info: &RunInfo,
    history: &History,
    results: &Results,
    console: &Console,
) -> Result<String, Error> {
    conclude::conclude(&in_store(store, info, history, Some(results)), store, console)
}

/// Calls [`Store::write_pretty`].
pub fn write_pretty(store: &Store, name: &str, content: &impl Serialize) -> Result<(), Error> {
    store.write_pretty(name, content)
}

pub(super) fn in_store<'a>(
    store: &'a Store,
    info: &RunInfo,
    history: &'a History,
    results: Option<&Results>,
) -> FinishedRun<'a> {
    let (history, journal) = (Cow::Borrowed(history), KeptJournal::Stored(store));
    FinishedRun { info: info.clone(), history, results: results.cloned(), journal }
}
