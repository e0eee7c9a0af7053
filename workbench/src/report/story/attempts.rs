//! Describes the attempts of an operation whose client has followed redirects or retried.

use std::collections::BTreeSet;

use world::compact::{IndexSet, SortCompact};
use world::time::Time;

use super::line::{Line, Rank, is_later};
use super::messages::{body, quoter};
use crate::report::handling::field;
use crate::report::message_window::{Message, MessageWindow};

/// The lines for an operation's attempts, from the request `first` until the operation's `end`. `firsts` has the IDs of
/// all operations' first requests.
///
/// An operation gets no lines if its attempts took no time, because its result names the node that answered. An attempt
/// that got the same reply as an earlier one gets no line either, unless it is the last, so the numbers may have gaps.
pub fn lines(
    window: &MessageWindow,
    operation: &str,
    first: &Message,
    end: Time,
    firsts: &BTreeSet<u64>,
) -> Vec<Line> {
    let mut messages: Vec<&Message> = window.messages.iter().collect();
    messages
        .retain(|it| [it.src, it.dest].contains(&first.src) && it.id >= first.id && it.sent <= end);
    messages.sort_compact_by_key(|message| message.id);
    let requests = messages.iter().filter(|message| message.src == first.src);
    let requests: Vec<_> =
        requests.take_while(|it| it.id == first.id || !firsts.contains(&it.id)).collect();
    if requests.last().is_none_or(|last| !is_later(last.sent, first.sent)) {
        return vec![];
    }
    let (quoter, mut seen) = (quoter(messages.iter().copied()), IndexSet::default());
    let line = |(index, request): (usize, &&&Message)| {
        let reply = messages.iter().find(|it| field(it, "in_reply_to") == field(request, "msg_id"));
        let next = requests.get(index + 1).map_or(end, |next| next.sent);
        let node = window.info.nodes.of_endpoint(request.dest);
        let result = match reply.map(|reply| (body(reply, &quoter), reply.sent)) {
            None => "no reply in time".to_owned(),
            Some((reply, at)) if at > next => format!("{reply}, too late, at {at}"),
            Some((reply, _)) if seen.insert((request.dest, reply.clone())) => reply,
            Some((reply, _)) if index + 1 == requests.len() => reply,
            Some(_) => return None,
        };
        let text = format!("attempt {} of {operation} at {node}: {result}", index + 1);
        Some(Line::new(request.sent, Rank::Message(request.id), text))
    };
    requests.iter().enumerate().filter_map(line).collect()
}
