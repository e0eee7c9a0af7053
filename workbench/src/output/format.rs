//! The version of a stored folder's files. `run.json` or `sweep.json` has the number, which covers the whole folder.
//!
//! A new optional field needs no new number. If a key is renamed or changes its meaning, add a format here, and convert
//! the older ones in `upgrade`.

use std::io;

use serde::Serialize;
use serde_json::Value as Json;
use world::error::Error;
use world::json::file::{parse_lines, read_value};

use crate::store::{RUN, RUNS, SWEEP, Store};

/// The formats that have been released, from the oldest to the newest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Format {
    /// The first release. It had no `summary.json` or `sweep.json`, and other names for some keys.
    V0 = 0,
    /// All later releases that stored no number.
    V1 = 1,
    /// Every run stores how it was judged, its race, and the incident that ended it.
    V2 = 2,
    /// Every run stores its outcome. Before, a run that its nodes had ended was stored as having no verdict.
    V3 = 3,
}

impl Format {
    pub const CURRENT: Format = Format::V3;

    /// The format of the run or the sweep in `store`. Fails if a newer release has written it.
    pub fn of(store: &Store) -> Result<Format, Error> {
        if store.is_sweep() && !store.has(SWEEP) && has_first_outcomes(store)? {
            return Ok(Format::V0);
        }

        let name = if store.is_sweep() { SWEEP } else { RUN };
        let file: Json = store.read(name, read_value)?;
        let Some(number) = file.get("format") else {
            return Ok(if file.get("repeat").is_some() { Format::V0 } else { Format::V1 });
        };
        let current = Format::CURRENT as u64;
        match number.as_u64() {
            Some(2) => Ok(Format::V2),
            Some(3) => Ok(Format::V3),
            Some(number) if number > current => Err(Error::Usage(format!(
                "{} has format {number}, but this workbench reads only formats up to {current}. Upgrade the \
                 workbench to open it: in a clone, run `git pull`",
                store.path().join(name).display()
            ))),
            _ => {
                let why = format!("`format` is {number}, which no release has written");
                Err(store.unreadable(name, io::Error::other(why)))
            }
        }
    }
}

/// Tells a sweep of the first release from a newer sweep that was killed before it could write `sweep.json`.
fn has_first_outcomes(store: &Store) -> Result<bool, Error> {
    let first =
        store.read(RUNS, |file| parse_lines(file, str::parse::<Json>).next().transpose())?;
    Ok(first.is_some_and(|outcome| outcome.get("settled_millis").is_some()))
}

/// The contents of `run.json` or `sweep.json`, after the number of the current format.
#[derive(Serialize)]
pub(super) struct WithFormat<T> {
    format: u64,
    #[serde(flatten)]
    contents: T,
}

impl<T> WithFormat<T> {
    pub fn new(contents: T) -> WithFormat<T> {
        WithFormat { format: Format::CURRENT as u64, contents }
    }
}
