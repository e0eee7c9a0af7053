//! Decides in which order the events happened.
//!
//! Usually that is the order of the file. But a test may write one log for each client, and join the logs afterwards.
//! Read in that order, the last client would seem to start after the first has finished. So if the timestamps
//! contradict the order of the file, the timestamps decide.
//!
//! Equal timestamps don't show which event came first, so their invocations are placed before their completions. The
//! operations of one process may then overlap, and the checkers keep them in the order of their invocations.

use std::collections::BTreeMap;

use world::record::history::Kind;

use super::event::{Event, Timestamp};
use super::operation::{ClientOperation, process_name};

/// The invocation or the completion of an operation.
#[derive(Clone, Copy)]
pub struct Occurrence<'a> {
    /// The index of the operation.
    pub operation: u32,
    pub is_completion: bool,
    pub event: &'a Event<'a>,
}

/// All invocations and completions, in the order in which they happened.
pub fn occurrences<'a>(
    operations: &[ClientOperation<'a>],
    notes: &mut Vec<String>,
) -> Result<Vec<Occurrence<'a>>, String> {
    let all = (0..).zip(operations).flat_map(|(operation, own)| {
        let occurrence = |is_completion, event| Occurrence { operation, is_completion, event };
        [occurrence(false, own.invocation)]
            .into_iter()
            .chain(own.completion.map(|event| occurrence(true, event)))
    });
    if operations.iter().all(|operation| operation.invocation.kind != Kind::Invoke) {
        let mut invocations: Vec<_> = all.filter(|occurrence| !occurrence.is_completion).collect();
        if invocations.iter().all(|occurrence| occurrence.event.time().is_some()) {
            invocations.sort_by_key(|occurrence| occurrence.event.time());
        }
        let completions =
            invocations.iter().map(|invocation| Occurrence { is_completion: true, ..*invocation });
        return Ok(invocations.iter().copied().chain(completions).collect());
    }
    let mut by_number = vec![];
    for occurrence in all {
        let number = occurrence.event.location.number as usize;
        by_number.resize(by_number.len().max(number + 1), None);
        by_number[number] = Some(occurrence);
    }
    let mut occurrences: Vec<Occurrence> = by_number.into_iter().flatten().collect();
    let has_times = occurrences.iter().any(|occurrence| occurrence.event.time().is_some());
    sort(operations, &mut occurrences, has_times, notes)?;
    if has_times {
        notes.extend(overlap_ties(operations, &mut occurrences));
    }
    Ok(occurrences)
}

/// Makes operations with equal times concurrent, unless indices order them. Returns a note if there are any.
fn overlap_ties(operations: &[ClientOperation], occurrences: &mut [Occurrence]) -> Option<String> {
    let is_tie = |one: &Occurrence, next: &Occurrence| {
        one.event.time().is_some() && one.event.time() == next.event.time()
    };
    let matters =
        |[one, next]: &&[Occurrence; 2]| is_tie(one, next) && one.operation != next.operation;
    let first = occurrences.array_windows().find(matters)?[1].event.location;
    let subject = format!("Some events have the same `time`, starting at {first}");
    if let Some(sorted) = by_index(operations, occurrences) {
        occurrences.copy_from_slice(&sorted);
        return Some(format!("{subject}, so `index` decides their order."));
    }
    for tied in occurrences.chunk_by_mut(is_tie) {
        tied.sort_by_key(|occurrence| occurrence.is_completion);
    }
    Some(format!(
        "{subject}. They count as concurrent unless they are from one process, which can hide a violation. Record \
         nanoseconds, or remove every `time` if the file is in the real order."
    ))
}

/// The events in the order of their indices, if those are unique and agree with the times and each process's order.
fn by_index<'a>(
    operations: &[ClientOperation],
    occurrences: &[Occurrence<'a>],
) -> Option<Vec<Occurrence<'a>>> {
    let mut latest = BTreeMap::new();
    for Occurrence { operation, event, .. } in occurrences {
        if latest.insert(operations[*operation as usize].process, event.index()?) > event.index() {
            return None;
        }
    }
    let mut sorted = occurrences.to_vec();
    sorted.sort_by_key(|occurrence| occurrence.event.index());
    let is_unique = sorted.is_sorted_by(|one, next| one.event.index() < next.event.index());
    let late = first_out_of_order(sorted.iter(), |occurrence| occurrence.event.time());
    (is_unique && late.is_none()).then_some(sorted)
}

/// Sorts the events by their times or, without times, by their indices.
fn sort(
    operations: &[ClientOperation],
    occurrences: &mut [Occurrence],
    has_times: bool,
    notes: &mut Vec<String>,
) -> Result<(), String> {
    let field = if has_times { "time" } else { "index" };
    let stamp = |Occurrence { event, .. }: &Occurrence| {
        if has_times { event.time() } else { event.index() }
    };
    let Some(late) = first_out_of_order(occurrences.iter(), stamp) else { return Ok(()) };
    let advice = format!("Correct it, or remove every `{field}` to use the order of the file");
    if let Some(Occurrence { event, .. }) =
        occurrences.iter().find(|occurrence| stamp(occurrence).is_none())
    {
        let late = late.location;
        return Err(event.rejection(format!(
            "the event has no `{field}`, so the events can't be sorted, although {late} is out of order. {advice}"
        )));
    }
    let mut processes: BTreeMap<u64, Vec<Occurrence>> = BTreeMap::new();
    for occurrence in occurrences.iter() {
        processes
            .entry(operations[occurrence.operation as usize].process)
            .or_default()
            .push(*occurrence);
    }
    if let Some(event) = processes.values().find_map(|own| first_out_of_order(own.iter(), stamp)) {
        let process = process_name(event);
        return Err(event.rejection(format!("the `{field}` of {process} goes backwards. {advice}")));
    }
    occurrences.sort_by_key(stamp);
    if !has_times
        && let Some([_, second]) =
            occurrences.array_windows().find(|[one, next]| stamp(one) == stamp(next))
    {
        return Err(second.event.rejection(format!(
            "two events have this `index`, so the events can't be sorted, although {} is out of order. {advice}",
            late.location
        )));
    }
    notes.push(format!(
        "The events have been sorted by `{field}`, because {} is out of order.",
        late.location
    ));
    Ok(())
}

/// The first event whose timestamp is lower than the previous one.
fn first_out_of_order<'a: 'b, 'b>(
    occurrences: impl Iterator<Item = &'b Occurrence<'a>>,
    stamp: impl Fn(&Occurrence) -> Option<Timestamp>,
) -> Option<&'a Event<'a>> {
    let mut previous = Timestamp::MIN;
    let mut stamped =
        occurrences.filter_map(|occurrence| Some((occurrence.event, stamp(occurrence)?)));
    stamped
        .find(|(_, stamp)| *stamp < std::mem::replace(&mut previous, *stamp))
        .map(|(event, _)| event)
}
