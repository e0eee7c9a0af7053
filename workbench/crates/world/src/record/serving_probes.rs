//! Separates the probes of the serving check from the rest of a run.

use std::borrow::Cow;
use std::io::{self, BufRead};

use crate::record::history::History;
use crate::record::journal::JournalLine;
use crate::record::serving::{ServingProbes, ServingRecord};

/// The serving check's probes, if it sent any.
pub(crate) fn serving_probes(history: &History) -> Option<&ServingProbes> {
    history.measured::<ServingRecord>()?.probes.as_ref()
}

/// The index in [`History::operations`] of the serving check's first probe. All later operations are probes too.
pub fn first_probe(history: &History) -> Option<usize> {
    Some(serving_probes(history)?.first)
}

/// Whether the history has probes that the workload's checker must judge, once it has accepted the rest.
pub fn has_judged_probes(history: &History) -> bool {
    serving_probes(history).is_some_and(|probes| probes.are_judged)
}

/// The history as it was before the probes. The workload's checker judges it first, so probes can't improve its verdict.
pub fn without_probes(history: &History) -> Cow<'_, History> {
    first_probe(history).map_or(Cow::Borrowed(history), |first| Cow::Owned(history.before(first)))
}

/// How many bytes of the journal go with [`without_probes`]. A probe's writes would confuse an explanation.
pub fn journal_length_before_probes(
    history: &History,
    mut journal: impl BufRead,
) -> io::Result<u64> {
    let Some(first) = serving_probes(history).and_then(|probes| probes.first_message) else {
        return Ok(u64::MAX);
    };

    let is_probe =
        |line: &[u8]| serde_json::from_slice(line).is_ok_and(|line: JournalLine| line.id >= first);
    let mut length = 0;
    let mut line = vec![];
    while journal.read_until(b'\n', &mut line)? > 0 && !is_probe(&line) {
        length += line.len() as u64;
        line.clear();
    }
    Ok(length)
}
