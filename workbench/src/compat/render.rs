//! What [`report::render`](crate::report::render) had before there was a [`FinishedRun`].

use world::error::Error;
use world::record::history::History;
use world::workload::{Explanation, Results};

use super::judge::in_store;
use crate::output::run_info::RunInfo;
use crate::report::render::render;
use crate::run::FinishedRun;
use crate::store::Store;

/// A run as its folder has it.
pub struct StoredRun {
    /// What the run was.
    pub info: RunInfo,
    /// Every operation.
    pub history: History,
    /// What the checks find in it; none of a run without a verdict.
    pub results: Option<Results>,
    /// Why promises were broken.
    pub explanation: Explanation,
}

impl StoredRun {
    /// [`FinishedRun::read`] and [`FinishedRun::explain`].
    pub fn read(store: &Store) -> Result<StoredRun, Error> {
        let run = FinishedRun::read(store)?;
        let explanation = run.explain()?;
        let FinishedRun { info, history, results, .. } = run;
        Ok(StoredRun { info, history: history.into_owned(), results, explanation })
    }
}

/// The same as [`render`].
pub fn draw_report(
    store: &Store,
    info: &RunInfo,
    history: &History,
    results: Option<&Results>,
    explanation: &Explanation,
) -> Result<(), Error> {
    render(&in_store(store, info, history, results), explanation, store)
}
