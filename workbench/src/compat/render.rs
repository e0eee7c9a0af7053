//! The API of [`report::render`](crate::report::render) from before [`FinishedRun`] existed.

use world::error::Error;
use world::record::history::History;
use world::workload::{Explanation, Results};

use super::judge::in_store;
use crate::output::run_info::RunInfo;
use crate::report::render::render;
use crate::run::FinishedRun;
use crate::store::Store;

/// A run loaded from its folder.
pub struct StoredRun {
    /// The run's settings and outcome.
    pub info: RunInfo,
    /// Every operation.
    pub history: History,
    /// The results of the checks, or `None` if the run has no verdict.
    pub results: Option<Results>,
    /// Why guarantees were violated.
    pub explanation: Explanation,
}

impl StoredRun {
    /// Calls [`FinishedRun::read`] and [`FinishedRun::explain`].
    pub fn read(store: &Store) -> Result<StoredRun, Error> {
        let run = FinishedRun::read(store)?;
        let explanation = run.explain()?;
        let FinishedRun { info, history, results, .. } = run;
        Ok(StoredRun { info, history: history.into_owned(), results, explanation })
    }
}

/// Calls [`render`].
pub fn draw_report(
    store: &Store,
    info: &RunInfo,
    history: &History,
    results: Option<&Results>,
    explanation: &Explanation,
) -> Result<(), Error> {
    render(&in_store(store, info, history, results), explanation, store)
}
