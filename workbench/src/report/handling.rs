//! Finds where a node handled a client's request, among the messages that it sent at the same instant.
//!
//! The journal records when a request reached its node. But the node first finishes the work that was already due, such
//! as a timer or an earlier request:
//!
//! ```text
//! message 10  c1 -> n0  broadcast 1     waits in n0's inbox
//! message 11  n0 -> n1  batch [0]       sent by a timer
//! message 12  n0 -> c1  broadcast_ok    so n0 handled message 10 after it had sent message 11
//! ```
//!
//! The journal doesn't say which task sent a message. So we look for the request's first visible *effect*: its reply, or a
//! message with its value. Then we ask which of the node's messages before that effect belong to other work. Without such
//! evidence, a request counts as handled when it arrived.

use world::compact::IndexMap;
use world::json::fields::Fields;
use world::record::values_in::values_in;

use super::message_window::{Message, MessageWindow};

/// How many messages after a request are searched for its effect. An instant can have very many.
const MAX_SEARCHED: usize = 200;

/// For each request that had to wait, the last message that its node sent to a server before it handled the request.
pub(super) struct HandlingOrder(IndexMap<u64, u64>);

impl HandlingOrder {
    pub fn of(window: &MessageWindow) -> HandlingOrder {
        let mut messages: Vec<&Message> = window.messages.iter().collect();
        messages.retain(|message| !message.duplicate);
        messages.sort_by_key(|message| (message.sent, message.id));

        let add = window.info.workload.values();
        let is_add = |request: &Message| {
            request.src.is_client() && add.is_some_and(|add| add.value_in(&request.body).is_some())
        };
        let handler_sends = always_sends_before_reply(&messages, is_add);

        let mut predecessors = IndexMap::default();
        for instant in messages.chunk_by(|one, next| one.sent == next.sent) {
            // A node handles its requests in order, so each waits at least as long as the previous one.
            let mut latest = IndexMap::default();
            for (index, request) in instant.iter().enumerate() {
                if !request.src.is_client() {
                    continue;
                }
                let value = add.and_then(|add| add.value_in(&request.body));
                let predecessor = latest.entry(request.dest).or_insert(None);
                *predecessor = last_earlier(request, value, handler_sends, &instant[index + 1..])
                    .max(*predecessor);
                if let Some(id) = predecessor.filter(|id| *id > request.id) {
                    predecessors.insert(request.id, id);
                }
            }
        }
        HandlingOrder(predecessors)
    }

    /// The ID of the last message that overtook this request, if any did.
    pub fn predecessor(&self, request: u64) -> Option<u64> {
        self.0.get(&request).copied()
    }
}

/// Whether the nodes send something before each reply to such a request, which suggests that its handler does so.
fn always_sends_before_reply(messages: &[&Message], is_such: impl Fn(&Message) -> bool) -> bool {
    let mut requests = messages.iter().enumerate().filter(|(_, message)| is_such(message));
    requests.all(|(index, request)| {
        let sent = sent_before_effect(request, None, &messages[index + 1..]);
        sent.is_none_or(|(sent, _)| sent.iter().any(|message| message.is_between_servers()))
    })
}

/// The last of the `later` messages that the node sent to a server before it handled `request`, which may add a `value`.
fn last_earlier(
    request: &Message,
    value: Option<usize>,
    handler_sends: bool,
    later: &[&Message],
) -> Option<u64> {
    let (sent, effect) = sent_before_effect(request, value, later)?;
    // A handler that sends its values before it adds the new one must not be mistaken for a timer.
    let may_be_stale = handler_sends && answers(effect, request);
    let is_other_work = |message: &&Message| {
        // A handler waits for the reply to its RPC, and none of these RPCs has one yet.
        let is_rpc = field(message, "msg_id").is_some();
        let is_other_reply = field(message, "in_reply_to").is_some();
        let has_other_values = value.is_some() && !values_in(&message.body).is_empty();
        is_rpc || is_other_reply || (has_other_values && !may_be_stale)
    };
    let last = sent.iter().rposition(is_other_work)?;
    Some(sent[..=last].iter().rfind(|message| message.is_between_servers())?.id)
}

/// What the node sent before the request's first effect, and that effect. `None` if the handler may have waited for something first.
fn sent_before_effect<'a>(
    request: &Message,
    value: Option<usize>,
    later: &[&'a Message],
) -> Option<(Vec<&'a Message>, &'a Message)> {
    let mut sent: Vec<&Message> = vec![];
    for &message in later.iter().take(MAX_SEARCHED) {
        if message.src == request.dest {
            let has_value = value.is_some_and(|value| values_in(&message.body).contains(&value));
            if has_value || answers(message, request) {
                return Some((sent, message));
            }
            sent.push(message);
        } else if message.dest == request.dest && sent.iter().any(|own| own.dest == message.src) {
            return None;
        }
    }
    None
}

fn answers(reply: &Message, request: &Message) -> bool {
    reply.dest == request.src && field(reply, "in_reply_to") == field(request, "msg_id")
}

/// The JSON text of a field of the message's body.
pub(super) fn field<'a>(message: &'a Message, name: &str) -> Option<&'a str> {
    Fields::of(&message.body).ok()?.text(name)
}
