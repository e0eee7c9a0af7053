//! The place of [`conduct`] and [`finished`](crate::finished) then, which took a run in its parts.

use std::borrow::Cow;

use runner::console::Console;
use serde::Serialize;
use world::error::Error;
use world::record::history::History;
use world::workload::Results;

use crate::conduct;
pub use crate::conduct::{draw_page, judge_again, print_what_is_left};
use crate::finished::{FinishedRun, KeptJournal};
pub use crate::finished::{check, judge};
use crate::output::run_info::RunInfo;
use crate::store::Store;

/// The same as [`FinishedRun::write_record`].
pub fn write_record(store: &Store, info: &RunInfo, history: &History) -> Result<(), Error> {
    in_store(store, info, history, None).write_record(store)
}

/// The same as [`conduct::conclude`].
pub fn conclude(
    store: &Store,
    info: &RunInfo,
    history: &History,
    results: &Results,
    console: &Console,
) -> Result<String, Error> {
    conduct::conclude(&in_store(store, info, history, Some(results)), store, console)
}

/// The same as [`Store::write_pretty`].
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
