//! A sweep tests many seeds. Its settings and statistics are in `sweep.json`. Each run's outcome is in `runs.jsonl`.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use workbench_make::Invocation;
use world::error::Error;
use world::workload::AnyWorkload;

use super::format::WithFormat;
use super::stricter::NotesBySeed;
pub use super::sweep_numbers::{Spread, SweepNumbers};
pub(crate) use super::upgrade_sweep::read_outcomes;
use super::{stored_workload, upgrade_sweep};
use crate::options::Options;
use crate::store::{SWEEP, Store};

/// The placeholder for the seed in a command. It has no shell metacharacters, so quoting the command leaves it intact.
const ANY_SEED: &str = "@seed@";

/// The contents of `sweep.json`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SweepInfo {
    /// The workload.
    #[serde(flatten, with = "stored_workload")]
    pub workload: AnyWorkload,
    /// A one-line description that applies to all the runs.
    pub introduction: String,
    /// The command that reproduces one of the sweep's runs, with [`ANY_SEED`] in place of the seed.
    reproduce: String,
    /// The first seed.
    pub first_seed: u64,
    /// How many seeds were requested. An interrupted sweep may have run fewer.
    pub seeds: u64,
    /// The sweep's statistics.
    pub numbers: SweepNumbers,
    /// A phrase for each warning, such as `4 runs with invalid output`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) warnings: Vec<String>,
    /// The seed of the failing run that the sweep uses as its example. Older sweeps did not record this seed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) example_seed: Option<u64>,
    /// Why Maelstrom may pass a node that fails with these seeds.
    #[serde(default, skip_serializing_if = "NotesBySeed::is_empty")]
    pub(crate) notes: NotesBySeed,
}

impl SweepInfo {
    /// Describes a sweep that runs these `seeds` with these `options`.
    pub fn new(options: &Options, seeds: &Range<u64>, numbers: SweepNumbers) -> SweepInfo {
        SweepInfo {
            workload: options.workload,
            introduction: options.introduction(),
            reproduce: options.reproduce(ANY_SEED),
            first_seed: seeds.start,
            seeds: seeds.end - seeds.start,
            numbers,
            warnings: vec![],
            example_seed: None,
            notes: NotesBySeed::new(),
        }
    }

    /// Reads a stored sweep's `sweep.json`. Fails if it is unreadable or malformed.
    pub fn read(store: &Store) -> Result<SweepInfo, Error> {
        serde_json::from_value(upgrade_sweep::sweep(store)?)
            .map_err(|error| store.unreadable(SWEEP, error))
    }

    pub(crate) fn write(&self, store: &Store) -> Result<(), Error> {
        store.write_pretty(SWEEP, &WithFormat::new(self))
    }

    /// The sweep's title, which names its stage and challenge. `None` unless `make` started the sweep.
    pub fn title(&self) -> Option<String> {
        Invocation::read(&self.reproduce)?.title()
    }

    /// The command that reproduces the run with `seed`.
    pub fn command(&self, seed: u64) -> String {
        self.reproduce.replace(ANY_SEED, &seed.to_string())
    }

    /// Describes the range of seeds, as in `seeds 1 to 100`.
    pub fn seeds_in_words(&self) -> String {
        match self.seeds {
            1 => format!("seed {}", self.first_seed),
            seeds => format!("seeds {} to {}", self.first_seed, self.first_seed + (seeds - 1)),
        }
    }
}
