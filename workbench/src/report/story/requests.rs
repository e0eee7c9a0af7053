//! Finds the requests that clients sent for the operations of a history.
//!
//! Most operations are one request. But a consumer of a log sends `commit_offsets` as part of its `poll`, and may choose
//! its keys or crash without sending anything. A story shows what the nodes saw, so it lists requests.

use world::compact::IndexMap;
use world::endpoint::Endpoint;
use world::record::history::{Event, Failure, History};
use world::time::Time;
use world::workload::WorkloadKind;

use super::messages::has_type;
use crate::report::handling::field;
use crate::report::message_window::{Message, MessageWindow};

pub struct ClientRequest<'a> {
    pub node: &'a str,
    /// The request's type.
    pub name: &'a str,
    /// The invocation of the operation that the request belongs to.
    pub invoked: &'a Event,
    /// Whether the operation started with this request.
    pub is_first: bool,
    /// The request's message, followed by whatever else a custom client sent for it.
    /// Empty if the window doesn't have it.
    pub attempts: Vec<&'a Message>,
    pub ending: Ending<'a>,
}

/// Where the record has a request's result.
#[derive(Clone, Copy)]
pub enum Ending<'a> {
    /// The run ended first.
    Pending,
    /// The result is the operation's.
    Completion(&'a Event),
    /// The request succeeded, but the history doesn't have its result.
    Reply(&'a Message),
}

impl<'a> Ending<'a> {
    pub fn time(self) -> Option<Time> {
        match self {
            Ending::Pending => None,
            Ending::Completion(event) => Some(event.time),
            Ending::Reply(reply) => reply.delivered(),
        }
    }

    pub fn failure(self) -> Option<&'a Failure> {
        let Ending::Completion(event) = self else { return None };
        event.failure.as_ref()
    }
}

impl<'a> ClientRequest<'a> {
    pub fn message(&self) -> Option<&'a Message> {
        self.attempts.first().copied()
    }

    pub fn sent(&self) -> Time {
        self.message().map_or(self.invoked.time, |message| message.sent)
    }
}

/// The requests of all operations, in the order of sending.
pub fn of<'a>(history: &'a History, window: &'a MessageWindow) -> Vec<ClientRequest<'a>> {
    let mut messages: Vec<&Message> = window.messages.iter().collect();
    messages.retain(|message| !message.is_between_servers());
    messages.sort_by_key(|message| message.id);

    let mut requests = first_requests(history, window, &messages);
    let firsts = requests.iter().enumerate();
    let firsts: IndexMap<u64, usize> =
        firsts.filter_map(|(index, request)| Some((request.message()?.id, index))).collect();

    // Each client's latest request and each request's reply, with requests identified by their indexes.
    let mut latest: IndexMap<Endpoint, usize> = IndexMap::default();
    let mut replies: IndexMap<usize, &Message> = IndexMap::default();
    for message in messages {
        if let Some(&index) = firsts.get(&message.id) {
            latest.insert(message.src, index);
        } else if let Some(&index) = latest.get(&message.dest) {
            let awaited = requests[index].attempts.last().and_then(|last| field(last, "msg_id"));
            if field(message, "in_reply_to") == awaited {
                replies.entry(index).or_insert(message);
            }
        } else if let Some(index) = latest.get_mut(&message.src) {
            let previous = &mut requests[*index];
            if previous.ending.time().is_some_and(|end| end < message.sent) {
                continue;
            }
            if !is_log(window) || has_type(message, previous.name) {
                previous.attempts.push(message);
                continue;
            }
            let name = field(message, "type").unwrap_or_default().trim_matches('"');
            let next =
                ClientRequest { name, is_first: false, attempts: vec![message], ..*previous };
            // The client has continued, so whatever ended the operation came later.
            previous.ending =
                replies.get(index).map_or(Ending::Pending, |reply| Ending::Reply(reply));
            *index = requests.len();
            requests.push(next);
        }
    }

    for (index, reply) in replies {
        let request = &mut requests[index];
        let has_succeeded =
            matches!(request.ending, Ending::Completion(Event { failure: None, .. }));
        if has_succeeded && request.name != request.invoked.f {
            request.ending = Ending::Reply(reply);
        }
    }
    requests.sort_by_key(|request| (request.sent(), request.message().map(|it| it.id)));
    requests
}

fn is_log(window: &MessageWindow) -> bool {
    window.info.workload == WorkloadKind::Kafka
}

/// The first request of each operation that has one. `messages` are the clients' messages, in the order of sending.
fn first_requests<'a>(
    history: &'a History,
    window: &'a MessageWindow,
    messages: &[&'a Message],
) -> Vec<ClientRequest<'a>> {
    let mut unclaimed: IndexMap<(Time, Endpoint), Vec<&Message>> = IndexMap::default();
    for message in messages {
        unclaimed.entry((message.sent, message.dest)).or_default().push(message);
    }

    let is_log = is_log(window);
    let mut requests = vec![];
    for (operation, invoked, completed) in history.pairs() {
        let name =
            if is_log && invoked.f == "assign" { "list_committed_offsets" } else { invoked.f };
        let sent_then =
            unclaimed.entry((invoked.time, Endpoint::Node(operation.node))).or_default();
        let position = sent_then.iter().position(|message| has_type(message, name));
        let message = position.map(|position| sent_then.remove(position));
        if message.is_none() && is_log && matches!(invoked.f, "assign" | "crash") {
            continue;
        }
        requests.push(ClientRequest {
            node: &window.info.nodes[operation.node],
            name,
            invoked,
            is_first: true,
            attempts: Vec::from_iter(message),
            ending: completed.map_or(Ending::Pending, Ending::Completion),
        });
    }
    requests
}
