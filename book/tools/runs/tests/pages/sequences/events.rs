//! The events of a run that a sequence diagram shows, in order.

use std::ops::Range;

use serde_json::Value as Json;
use workbench::report::message_window::{Message, MessageWindow};
use world::record::outages::OutageKind;
use world::time::Time;

use super::label::label;

pub enum Event {
    /// A client's request at a node, its result, or both.
    Operation {
        node: String,
        text: String,
    },
    /// A message between servers leaves. `number` identifies it in its `End`.
    Send {
        number: usize,
        from: String,
        text: String,
    },
    /// The message reaches its receiver, or would have.
    End {
        number: usize,
        to: String,
        is_delivered: bool,
    },
    Partition,
    Heal,
    /// An outage starts or ends: `killed`, `resumed`.
    Fault {
        node: String,
        text: &'static str,
    },
}

/// The events in `window`, in milliseconds. At one instant, faults come first, then arrivals, then what they cause.
pub fn events(mut run: MessageWindow, window: &Range<i64>) -> Vec<(Time, Event)> {
    book_runs::make::leave_out_set_up(&mut run);
    let mut messages = run.messages;
    messages.retain(|message| window.contains(&message.sent.millis()));
    messages.sort_by_key(|message| message.id);
    let name = |end| run.info.nodes.of_endpoint(end).into_owned();

    let mut events = Vec::new();
    for partition in &run.info.partitions {
        events.push((partition.from, Event::Partition));
        events.extend(partition.until.map(|at| (at, Event::Heal)));
    }
    for outage in &run.info.outages {
        let [start, end] = match outage.kind {
            OutageKind::Killed | OutageKind::Destroyed => ["killed", "restarted"],
            OutageKind::Paused => ["paused", "resumed"],
        }
        .map(|text| Event::Fault { node: outage.node.clone(), text });
        events.push((outage.from, start));
        events.extend(outage.until.map(|at| (at, end)));
    }
    let end = |number: usize| {
        let message = &messages[number];
        let (to, is_delivered) = (name(message.dest), message.delivered().is_some());
        let at = message.fate.time().filter(|_| message.is_between_servers())?;
        Some((at, Event::End { number, to, is_delivered }))
    };
    let is_instant = |number: usize| messages[number].fate.time() == Some(messages[number].sent);
    events.extend((0..messages.len()).filter(|number| !is_instant(*number)).filter_map(end));
    for (number, message) in messages.iter().enumerate() {
        let event = if message.is_between_servers() {
            let text = label(&body(message)) + if message.duplicate { " (duplicate)" } else { "" };
            Event::Send { number, from: name(message.src), text }
        } else if let Some(reply) = messages.iter().find(|reply| replies_to(reply, message)) {
            // An operation that takes no time gets one box, and any other gets a second one for its result.
            let text = if reply.sent == message.sent {
                result(message, reply)
            } else {
                label(&body(message))
            };
            Event::Operation { node: name(message.dest), text }
        } else if body(message).get("in_reply_to").is_none() {
            // A request that is never answered.
            Event::Operation { node: name(message.dest), text: label(&body(message)) }
        } else {
            let request = messages.iter().find(|request| replies_to(message, request));
            let Some(request) = request.filter(|request| request.sent < message.sent) else {
                continue;
            };
            Event::Operation { node: name(message.src), text: result(request, message) }
        };
        events.push((message.sent, event));
        events.extend(end(number).filter(|_| is_instant(number)));
    }
    events.retain(|(at, _)| window.contains(&at.millis()));
    events.sort_by_key(|(at, _)| *at);
    events
}

pub fn body(message: &Message) -> Json {
    serde_json::from_str(message.body.get()).expect("a body is JSON")
}

fn replies_to(reply: &Message, request: &Message) -> bool {
    (reply.src, reply.dest) == (request.dest, request.src)
        && body(reply).get("in_reply_to").is_some_and(|id| *id == body(request)["msg_id"])
}

/// `read → [7]`. The reply to a transaction repeats the request.
fn result(request: &Message, reply: &Message) -> String {
    let (request, reply) = (body(request), label(&body(reply)));
    if request["type"] == "txn" { reply } else { format!("{} → {reply}", label(&request)) }
}
