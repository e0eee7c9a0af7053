//! `unfinished.json`: what is known about a run that has no `run.json`, because it is still running or has left no record.

use serde::{Deserialize, Serialize};
use workbench_make::Invocation;
use world::error::Error;
use world::json::file::read_value;

use crate::options::Options;
use crate::outcome::RunOutcome;
use crate::store::{Store, UNFINISHED};

/// The contents of `unfinished.json`. The file is written when a run starts, and removed when its record is complete.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UnfinishedRun {
    /// A one-line description of the run.
    pub introduction: String,
    /// The command that reproduces the run.
    pub reproduce: String,
    pub seed: u64,
    #[serde(default)]
    pub outcome: RunOutcome,
    /// The error that has ended the run, if the workbench has survived it.
    pub error: Option<String>,
}

impl UnfinishedRun {
    pub fn new(options: &Options, seed: u64) -> UnfinishedRun {
        UnfinishedRun {
            introduction: options.introduction(),
            reproduce: options.reproduce(seed),
            seed,
            outcome: RunOutcome::default(),
            error: None,
        }
    }

    pub fn read(store: &Store) -> Result<UnfinishedRun, Error> {
        let mut run: UnfinishedRun = store.read(UNFINISHED, read_value)?;
        if let Some(abort) = store.abort() {
            run.outcome = RunOutcome::of_abort();
            run.error = Some(abort);
        }
        Ok(run)
    }

    pub fn write(&self, store: &Store) -> Result<(), Error> {
        store.write_pretty(UNFINISHED, self)
    }

    /// The run's title, which names its stage and challenge. `None` unless `make` started the run.
    pub fn title(&self) -> Option<String> {
        Invocation::read(&self.reproduce)?.title()
    }

    /// Why the run in `store` has no record.
    pub fn why(&self, store: &Store) -> &str {
        match &self.error {
            Some(error) => error,
            None if store.is_in_use() => "It has not finished yet.",
            None => "Its process ended before the run did.",
        }
    }
}
