//! Adds notes about wrong wall clocks to an explanation.

use super::{Explained, Explanation, abridged};
use crate::record::clocks::{RecordedClockChange, clock_changes};
use crate::record::history::History;
use crate::record::measurements::ClockReads;
use crate::time::Time;

const MAX_NODES: usize = 3;

/// If a node involved in a violation had a wrong clock, adds a note to that violation. Does nothing if the run had no
/// clock faults, or if no node read its clock.
pub fn mention_clocks(explanation: &mut Explanation, history: &History) {
    let changes = clock_changes(history);
    if changes.is_empty() || history.measured::<ClockReads>().is_some() {
        return;
    }
    for explained in &mut explanation.reasons {
        explained.notes.extend(notes(explained, &changes));
    }
}

fn notes(explained: &Explained, changes: &[RecordedClockChange]) -> Vec<String> {
    let mut suspects = explained.reason.focus().operations();
    let from = suspects.iter().map(|(_, time)| *time).fold(explained.in_words(&[]).at, Time::min);
    // Keep only each node's last operation.
    suspects.sort_by(|one, other| one.0.cmp(&other.0).then(other.1.cmp(&one.1)));
    suspects.dedup_by(|(one, _), (other, _)| one == other);
    let lines = suspects.iter().filter_map(|(node, to)| describe(changes, node, from, *to));
    abridged(lines, MAX_NODES, "more wrong clock")
}

/// Describes the last backward jump of the node's clock between `from` and `to`. If there was no such jump, describes
/// how far off the clock was at `to`.
fn describe(changes: &[RecordedClockChange], node: &str, from: Time, to: Time) -> Option<String> {
    let changes = changes.iter().rev();
    let mut changes = changes.filter(|change| change.node() == node && change.at() <= to);
    let mut recent = changes.clone().take_while(|change| change.at() >= from);
    if let Some((at, seconds)) = recent.find_map(|change| Some((change.at(), change.jump_back()?)))
    {
        return Some(format!("{node}'s wall clock jumped back {seconds:.3} s at {at}"));
    }
    let error = changes.next()?.error_at(to);
    (error.offset() != 0.0).then(|| format!("{node}'s wall clock was {error} at {to}"))
}
