//! Chooses a few operations to show when a contradiction (a set of results that can't all be true) is too long to read.
//!
//! Contradictions get long because clients write only five different values, so each value is written many times. To
//! prove that a read of 3 is stale, a contradiction must include every earlier write of 3. A contradiction can also
//! stay long because the search that shrinks it has a step limit.

use crate::record::history::Kind;
use crate::workload::lin_kv::check::key_history::KeyOperation;

/// The longest contradiction that is shown in full.
const MAX_ANSWERS: usize = 6;

/// The longest contradiction that is shown in full although `Excerpt::Overwritten` could show it with three operations.
const MAX_ANSWERS_IF_OVERWRITTEN: usize = 4;

/// How many operations `Excerpt::Recent` takes from the end of the contradiction.
const RECENT: usize = 3;

/// Part of a long contradiction. The *failing* operation is the first operation that can't be linearized.
#[derive(Debug, Clone, PartialEq)]
pub enum Excerpt<T> {
    /// The failing operation observed a value that had been overwritten. The array holds the last write of that value,
    /// and a later operation that wrote or read a different value.
    Overwritten([T; 2]),
    /// The operations that completed last. If the failing operation saw a value, the list may also include the last
    /// write of that value.
    Recent(Vec<T>),
}

/// Chooses the operations to show alongside `failing`. Returns `None` if the contradiction is short enough to show in
/// full. `answers` is the contradiction, as indices into `operations`.
pub fn choose<T>(
    operations: &[KeyOperation],
    answers: &[usize],
    failing: &KeyOperation,
    show: impl Fn(&KeyOperation) -> T,
) -> Option<Excerpt<T>> {
    if answers.len() <= MAX_ANSWERS_IF_OVERWRITTEN {
        return None;
    }
    let found = failing.action.needs();
    let others =
        operations.iter().filter(|other| other.invocation.index != failing.invocation.index);
    let sources = others.clone().filter(|other| {
        other.possible_write(failing.end()).is_some_and(|value| Some(value) == found)
    });
    let source = sources.max_by_key(|source| source.end());
    if let Some(source) = source {
        let between = others.filter(|other| source.precedes(other) && other.precedes(failing));
        let overwrites =
            between.filter(|other| other.action.leaves().is_some_and(|left| Some(left) != found));
        if let Some(overwrite) = overwrites.min_by_key(|other| other.action.writes().is_none()) {
            return Some(Excerpt::Overwritten([source, overwrite].map(show)));
        }
    }
    if answers.len() <= MAX_ANSWERS {
        return None;
    }
    let mut recent: Vec<&KeyOperation> = answers.iter().map(|index| &operations[*index]).collect();
    recent.retain(|other| other.invocation.index != failing.invocation.index);
    recent.sort_by_key(|other| other.end());
    recent.drain(..recent.len() - RECENT);
    recent.extend(source.filter(|source| source.ending() == Kind::Ok));
    recent.sort_by_key(|other| other.invocation.index);
    recent.dedup_by_key(|other| other.invocation.index);
    Some(Excerpt::Recent(recent.into_iter().map(show).collect()))
}
