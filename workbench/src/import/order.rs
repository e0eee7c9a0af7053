//! Decides in which order the events happened.
//!
//! Usually that is the order of the file. But a test may write one log for each client, and join the logs afterwards.
//! Read in that order, the last client would seem to start after the first has finished. So if the timestamps
//! contradict the order of the file, the timestamps decide.

use std::collections::BTreeMap;

use world::record::history::Kind;

use super::event::{Event, Timestamp};
use super::operation::{Operation, process_name};

/// The invocation or the completion of an operation.
#[derive(Clone, Copy)]
pub struct Moment<'a> {
    /// The index of the operation.
    pub operation: usize,
    pub is_completion: bool,
    pub event: &'a Event<'a>,
}

/// All invocations and completions, in the order in which they happened.
pub fn moments<'a>(
    operations: &[Operation<'a>],
    notes: &mut Vec<String>,
) -> Result<Vec<Moment<'a>>, String> {
    let mut moments = vec![];
    for (operation, &Operation { invocation, completion, .. }) in operations.iter().enumerate() {
        moments.push(Moment { operation, is_completion: false, event: invocation });
        moments.extend(completion.map(|event| Moment { operation, is_completion: true, event }));
    }
    if operations.iter().all(|operation| operation.invocation.kind != Kind::Invoke) {
        moments.sort_by_key(|moment| moment.is_completion);
        return Ok(moments);
    }
    moments.sort_by_key(|moment| moment.event.location.number);

    let has_times = moments.iter().any(|moment| moment.event.time.is_some());
    let field = if has_times { "time" } else { "index" };
    let stamp = |moment: &Moment| match has_times {
        true => moment.event.time,
        false => moment.event.index.map(Timestamp::from),
    };
    let Some(late) = first_out_of_order(moments.iter(), stamp) else { return Ok(moments) };
    let advice = format!("Correct it, or remove every `{field}` to use the order of the file");
    if let Some(Moment { event, .. }) = moments.iter().find(|moment| stamp(moment).is_none()) {
        let late = late.location;
        return Err(event.rejection(format!(
            "the event has no `{field}`, so the events can't be sorted, although {late} is out of order. {advice}"
        )));
    }
    let mut processes: BTreeMap<u64, Vec<Moment>> = BTreeMap::new();
    for moment in &moments {
        processes.entry(operations[moment.operation].process).or_default().push(*moment);
    }
    if let Some(event) = processes.values().find_map(|own| first_out_of_order(own.iter(), stamp)) {
        let process = process_name(event);
        return Err(event.rejection(format!("the `{field}` of {process} goes backwards. {advice}")));
    }
    // Equal timestamps don't show which event came first, so the two operations must count as concurrent.
    moments.sort_by_key(|moment| (stamp(moment), moment.is_completion));
    if !has_times
        && let Some([_, second]) =
            moments.windows(2).find(|pair| stamp(&pair[0]) == stamp(&pair[1]))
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
    Ok(moments)
}

/// The first event whose timestamp is lower than the previous one.
fn first_out_of_order<'a: 'b, 'b>(
    moments: impl Iterator<Item = &'b Moment<'a>>,
    stamp: impl Fn(&Moment) -> Option<Timestamp>,
) -> Option<&'a Event<'a>> {
    let mut previous = Timestamp::MIN;
    let mut stamped = moments.filter_map(|moment| Some((moment.event, stamp(moment)?)));
    stamped
        .find(|(_, stamp)| *stamp < std::mem::replace(&mut previous, *stamp))
        .map(|(event, _)| event)
}
