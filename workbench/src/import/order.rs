//! Decides in which order the events happened.
//!
//! Usually that is the order of the file. But a test may write one log for each client, and join the logs afterwards.
//! Read in that order, the last client would seem to start after the first has finished. So if the timestamps
//! contradict the order of the file, the timestamps decide.

use std::collections::BTreeMap;

use world::record::history::Kind;

use super::event::{Event, Timestamp};
use super::operation::{ClientOperation, process_name};

/// The invocation or the completion of an operation.
#[derive(Clone, Copy)]
pub struct Occurrence<'a> {
    /// The index of the operation.
    pub operation: usize,
    pub is_completion: bool,
    pub event: &'a Event<'a>,
}

/// All invocations and completions, in the order in which they happened.
pub fn occurrences<'a>(
    operations: &[ClientOperation<'a>],
    notes: &mut Vec<String>,
) -> Result<Vec<Occurrence<'a>>, String> {
    let mut occurrences = vec![];
    for (operation, &ClientOperation { invocation, completion, .. }) in
        operations.iter().enumerate()
    {
        occurrences.push(Occurrence { operation, is_completion: false, event: invocation });
        occurrences.extend(completion.map(|event| Occurrence {
            operation,
            is_completion: true,
            event,
        }));
    }
    if operations.iter().all(|operation| operation.invocation.kind != Kind::Invoke) {
        occurrences.sort_by_key(|occurrence| occurrence.is_completion);
        return Ok(occurrences);
    }
    occurrences.sort_by_key(|occurrence| occurrence.event.location.number);

    let has_times = occurrences.iter().any(|occurrence| occurrence.event.time.is_some());
    let field = if has_times { "time" } else { "index" };
    let stamp = |occurrence: &Occurrence| match has_times {
        true => occurrence.event.time,
        false => occurrence.event.index.map(Timestamp::from),
    };
    let Some(late) = first_out_of_order(occurrences.iter(), stamp) else { return Ok(occurrences) };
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
    for occurrence in &occurrences {
        processes.entry(operations[occurrence.operation].process).or_default().push(*occurrence);
    }
    if let Some(event) = processes.values().find_map(|own| first_out_of_order(own.iter(), stamp)) {
        let process = process_name(event);
        return Err(event.rejection(format!("the `{field}` of {process} goes backwards. {advice}")));
    }
    // Equal timestamps don't show which event came first, so the two operations must count as concurrent.
    occurrences.sort_by_key(|occurrence| (stamp(occurrence), occurrence.is_completion));
    if !has_times
        && let Some([_, second]) =
            occurrences.windows(2).find(|pair| stamp(&pair[0]) == stamp(&pair[1]))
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
    Ok(occurrences)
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
