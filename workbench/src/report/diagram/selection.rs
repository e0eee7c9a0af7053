//! Selects the messages that a diagram shows, and collects the details of each.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::Deref;

use world::compact::CollectCompact;
use world::endpoint::Endpoint;
use world::json::fields::{Fields, string};
use world::json::value::JsonValue;
use world::record::values_in::values_in;
use world::service::Service;
use world::workload::Workload;

use super::MAX_MESSAGES;
use crate::report::handling::HandlingOrder;
use crate::report::message_window::{Message, MessageWindow, Window};

/// What a diagram shows.
pub struct Selection<'a> {
    pub message_window: &'a MessageWindow,
    /// The nodes that have a lifeline, in ascending order.
    pub nodes: BTreeSet<usize>,
    /// The services that have a lifeline. A service has one only if it sends or receives one of `messages`.
    pub services: BTreeSet<Service>,
    /// The messages, in the order of sending. A client's request appears where its node handled it.
    pub messages: Vec<DiagramMessage<'a>>,
    /// The time interval that is shown. It ends early if there are too many messages.
    pub window: Window,
    /// How many of the window's messages are omitted because they don't fit.
    pub left_out: usize,
    pub(super) order: HandlingOrder,
}

/// A message, with the details that a diagram needs.
pub struct DiagramMessage<'a> {
    pub message: &'a Message,
    pub part: Direction,
    /// The broadcast values that the message carries.
    pub values: Vec<usize>,
    pub kind: Option<String>,
    /// The payload that a client sends or receives. `None` if the workload doesn't show payloads in diagrams.
    pub content: Option<JsonValue>,
    /// The operation's name, such as `broadcast`, if this message is a client's request to add a value.
    pub hands_over: Option<&'static str>,
    msg_id: Option<u64>,
    in_reply_to: Option<u64>,
}

impl Deref for DiagramMessage<'_> {
    type Target = Message;

    fn deref(&self) -> &Message {
        self.message
    }
}

/// A message's role in the diagram. Clients have no lifelines, so each `Endpoint` here is a node or a service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// A client's request to a node.
    Request(Endpoint),
    /// A node answers a client.
    Answer(Endpoint),
    /// A node's message to another node or to a service.
    Forward { from: Endpoint, to: Endpoint },
    /// A node or a service answers a node.
    Reply { from: Endpoint, to: Endpoint },
}

impl<'a> Selection<'a> {
    /// Selects the messages that `nodes` exchange with each other, with clients and with services.
    pub fn new(message_window: &'a MessageWindow, nodes: &[usize]) -> Selection<'a> {
        let all = 0..message_window.info.nodes.count();
        let requested: BTreeSet<usize> =
            nodes.iter().copied().filter(|node| all.contains(node)).collect_compact();
        let nodes = if requested.is_empty() { all.collect() } else { requested };
        let is_shown = |end| match end {
            Endpoint::Node(node) => nodes.contains(&node),
            Endpoint::Client(_) | Endpoint::Service(_) => true,
        };
        let shown =
            |message: &DiagramMessage| is_shown(message.sender()) && is_shown(message.receiver());
        let mut messages: Vec<_> = DiagramMessage::all(message_window).filter(shown).collect();
        let order = HandlingOrder::of(message_window);
        messages.sort_by_key(|message| {
            let predecessor = order.predecessor(message.id);
            let position = predecessor.unwrap_or(message.id);
            (message.sent, position, predecessor.is_some(), message.id, message.duplicate)
        });
        let mut window = message_window.window;
        let found = messages.len();
        if found > MAX_MESSAGES {
            let next = messages[MAX_MESSAGES].message.sent;
            // Don't split a group of messages that were sent at the same instant, unless too few would remain.
            let whole = messages.partition_point(|message| message.sent < next);
            // `next` is when the first omitted message was sent. It may be before the window starts.
            let is_whole = whole >= MAX_MESSAGES / 2 && next > window.from;
            messages.truncate(if is_whole { whole } else { MAX_MESSAGES });
            let last = messages.iter().filter_map(|message| message.fate.time()).max();
            let to = if is_whole { next } else { last.map_or(next, |last| last.max(next)) };
            window.to = window.to.min(to.max(window.from));
        }
        // A message sent at the picture's right edge has no room for its arrow. Omit it unless it also ends there.
        let end = window.to;
        messages.retain(|message| {
            message.sent < end || message.fate.time().is_some_and(|time| time <= end)
        });
        let left_out = found - messages.len() + message_window.left_out;
        let services = messages.iter().filter_map(DiagramMessage::service).collect();
        Selection { message_window, nodes, services, messages, window, left_out, order }
    }
}

impl<'a> DiagramMessage<'a> {
    /// All messages in `window`, except the set-up and messages between two clients.
    pub fn all(window: &'a MessageWindow) -> impl Iterator<Item = DiagramMessage<'a>> {
        let workload = window.info.workload;
        let new = move |message| DiagramMessage::new(message, &*workload);
        window.messages.iter().filter_map(new).filter(|message| !message.is_set_up())
    }

    fn new(message: &'a Message, workload: &dyn Workload) -> Option<DiagramMessage<'a>> {
        let body = Fields::of(&message.body).unwrap_or_default();
        let number = |name| body.get(name).and_then(|number| number.get().parse().ok());
        let in_reply_to = number("in_reply_to");
        let part = match (message.src, message.dest) {
            (Endpoint::Client(_), Endpoint::Client(_)) => return None,
            (Endpoint::Client(_), to) => Direction::Request(to),
            (from, Endpoint::Client(_)) => Direction::Answer(from),
            // Services never send requests.
            (from @ Endpoint::Service(_), to) => Direction::Reply { from, to },
            (from, to) if in_reply_to.is_some() => Direction::Reply { from, to },
            (from, to) => Direction::Forward { from, to },
        };
        // Only some workloads have broadcast values. In the others, a number may be something else, like a Raft term.
        let values = if workload.values().is_some() { values_in(&message.body) } else { vec![] };
        let is_request = matches!(part, Direction::Request(_));
        let hands_over = workload
            .values()
            .filter(|operation| is_request && body.is("type", operation.f) && !values.is_empty());
        Some(DiagramMessage {
            message,
            part,
            values,
            kind: body.text("type").and_then(string).map(Cow::into_owned),
            content: workload.content(&body).filter(|_| !message.is_between_servers()),
            hands_over: hands_over.map(|operation| operation.f),
            msg_id: number("msg_id"),
            in_reply_to,
        })
    }

    /// Whether the message is part of the set-up, which is the same in every run.
    fn is_set_up(&self) -> bool {
        let set_up = ["init", "init_ok", "topology", "topology_ok"];
        let with_client = matches!(self.part, Direction::Request(_) | Direction::Answer(_));
        with_client && self.kind.as_deref().is_some_and(|kind| set_up.contains(&kind))
    }

    /// The node or service whose lifeline the message starts on. Clients have no lifeline, so a client's request starts
    /// at the node that receives it.
    pub fn sender(&self) -> Endpoint {
        match self.part {
            Direction::Request(end) | Direction::Answer(end) => end,
            Direction::Forward { from, .. } | Direction::Reply { from, .. } => from,
        }
    }

    /// The node or service whose lifeline the message ends on.
    pub fn receiver(&self) -> Endpoint {
        match self.part {
            Direction::Request(end) | Direction::Answer(end) => end,
            Direction::Forward { to, .. } | Direction::Reply { to, .. } => to,
        }
    }

    pub fn service(&self) -> Option<Service> {
        match (self.src, self.dest) {
            (Endpoint::Service(service), _) | (_, Endpoint::Service(service)) => Some(service),
            _ => None,
        }
    }

    /// Whether the message arrives, is dropped or is lost at the same instant as it is sent.
    pub fn is_instant(&self) -> bool {
        self.fate.time() == Some(self.sent)
    }

    pub fn answers(&self, other: &DiagramMessage) -> bool {
        self.answered().is_some() && self.answered() == other.question()
    }

    /// Identifies this message as a request, by sender, receiver and `msg_id`. `None` if it has no `msg_id`.
    pub fn question(&self) -> Option<(Endpoint, Endpoint, u64)> {
        self.msg_id.map(|number| (self.src, self.dest, number))
    }

    /// Identifies the request that this message replies to, in the same form as `question`.
    pub fn answered(&self) -> Option<(Endpoint, Endpoint, u64)> {
        self.in_reply_to.map(|number| (self.dest, self.src, number))
    }

    pub fn is_answer(&self) -> bool {
        self.in_reply_to.is_some()
    }
}
