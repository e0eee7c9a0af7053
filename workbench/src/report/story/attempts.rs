//! Describes the attempts of an operation whose client has followed redirects or retried.

use world::compact::IndexSet;

use super::line::{Line, Rank, is_later};
use super::messages::{body, quoter};
use super::requests::ClientRequest;
use crate::report::handling::field;
use crate::report::message_window::{Message, MessageWindow};

/// The lines for the attempts of a `request`, which the story calls `operation`.
///
/// An operation gets no lines if its attempts took no time, because its result names the node that answered. An attempt
/// that got the same reply as an earlier one gets no line either, unless it is the last, so the numbers may have gaps.
/// A client may also send other requests as part of the operation. Each of those is quoted.
pub fn lines(window: &MessageWindow, operation: &str, request: &ClientRequest) -> Vec<Line> {
    let requests = &request.attempts;
    let ([first, .., last], Some(end)) = (&requests[..], request.ending.time()) else {
        return vec![];
    };
    let mut messages: Vec<&Message> = window.messages.iter().collect();
    messages
        .retain(|it| [it.src, it.dest].contains(&first.src) && it.id >= first.id && it.sent <= end);
    messages.sort_by_key(|message| message.id);
    let (quoter, mut seen) = (quoter(messages.iter().copied()), IndexSet::default());
    let is_repetition = |request: &Message| body(request, &quoter) == body(first, &quoter);
    if !is_later(last.sent, first.sent) && requests.iter().all(|request| is_repetition(request)) {
        return vec![];
    }

    let line = |(index, request): (usize, &&Message)| {
        let reply = messages.iter().find(|it| field(it, "in_reply_to") == field(request, "msg_id"));
        let next = requests.get(index + 1).map_or(end, |next| next.sent);
        let node = window.info.nodes.of_endpoint(request.dest);
        let asked = body(request, &quoter);
        let result = match reply.map(|reply| (body(reply, &quoter), reply.sent)) {
            None => "no reply in time".to_owned(),
            Some((reply, at)) if at > next => format!("{reply}, too late, at {at}"),
            Some((reply, _)) if seen.insert((request.dest, asked.clone(), reply.clone())) => reply,
            Some((reply, _)) if index + 1 == requests.len() => reply,
            Some(_) => return None,
        };
        let text = if is_repetition(request) {
            let number = requests[..=index].iter().filter(|request| is_repetition(request)).count();
            format!("attempt {number} of {operation} at {node}: {result}")
        } else {
            format!("{asked} at {node}, as part of {operation}: {result}")
        };
        Some(Line::new(request.sent, Rank::Message(request.id), text))
    };
    requests.iter().enumerate().filter_map(line).collect()
}
