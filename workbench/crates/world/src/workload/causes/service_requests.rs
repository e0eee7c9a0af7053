//! Reads the journal (the record of a run's messages), and pairs each request to a service with its reply.

use std::collections::VecDeque;
use std::io::{self, BufRead};

use serde_json::value::RawValue;

use crate::compact::{IndexMap, IndexSet};
use crate::endpoint::Endpoint;
use crate::json::fields::Fields;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::message::{MessageRef, read_messages};
use crate::service::Service;
use crate::time::Time;

/// The key-value services that have a single replica. All nodes read and write the same copy of the data.
const WITH_ONE_STATE: [Service; 2] = [Service::SeqKv, Service::LinKv];

/// A request to a service, and its outcome.
#[derive(Debug)]
pub struct ServiceRequest {
    /// The ID of the request's message. Both copies of a duplicated request have the same ID.
    pub id: u64,
    pub node: String,
    pub key: ServiceKey,
    /// Whether the request is a `write`, whatever its outcome.
    pub is_write: bool,
    pub sent: Time,
    /// When the service executed the request. Equals `sent` if the request never arrived.
    pub at: Time,
    /// When the reply reached the node, if it did.
    pub replied: Option<Time>,
    /// The position of the reply among all replies from services, in order of arrival.
    pub reply_position: usize,
    pub done: Done,
    /// The value that was read or written, if any. `None` for a read of a missing key.
    pub value: Option<JsonValue>,
    /// The `from` of a `cas`.
    pub expected: Option<JsonValue>,
}

/// The name of a service, and a key in that service.
pub type ServiceKey = (String, JsonValue);

/// What a service did with a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Done {
    /// The service returned the key's value to the node.
    Read,
    /// The service executed a `write`.
    Wrote,
    /// The service executed a `cas` that changed the value.
    Swapped,
    /// The service rejected a `cas`, because the key held another value.
    Rejected,
    /// Any other outcome, such as a lost request, a lost reply to a read, or a `cas` that didn't change the value.
    Nothing,
}

/// Returns the journal's requests to `seq-kv` and `lin-kv`, in order of arrival. Also passes each message between two
/// nodes to `between_nodes`.
pub fn read(
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
    between_nodes: &mut dyn FnMut(MessageRef),
) -> io::Result<Vec<ServiceRequest>> {
    let mut calls = ServiceCalls::default();
    read_messages(nodes, journal, &mut |message| match (message.src, message.dest) {
        (Endpoint::Node(_), Endpoint::Node(_)) => between_nodes(message),
        (Endpoint::Node(node), Endpoint::Service(service)) if WITH_ONE_STATE.contains(&service) => {
            calls.add_request(node, service, message, nodes);
        }
        (Endpoint::Service(service), Endpoint::Node(node)) => {
            calls.add_reply(node, service, message)
        }
        _ => {}
    })?;
    Ok(calls.requests)
}

/// The requests and replies that have been read so far.
#[derive(Default)]
struct ServiceCalls {
    requests: Vec<ServiceRequest>,
    /// The unanswered requests. Each entry is a queue, because a request and its duplicate may arrive at the same time.
    open: IndexMap<CallId, VecDeque<OpenCall>>,
    /// The message IDs of the replies.
    replies: IndexSet<u64>,
}

/// What a request and its reply have in common.
#[derive(PartialEq, Eq, Hash)]
struct CallId {
    node: usize,
    service: Service,
    msg_id: String,
    /// When the request arrived. A service replies at once, so this is also when the reply was sent.
    executed: Time,
}

struct OpenCall {
    /// The request's index in `ServiceCalls::requests`.
    index: usize,
    body: Box<RawValue>,
}

impl ServiceCalls {
    /// Adds a request, whose outcome is `Done::Nothing` until its reply is found.
    fn add_request(
        &mut self,
        node: usize,
        service: Service,
        message: MessageRef,
        nodes: &NodeNames,
    ) {
        let Ok(body) = Fields::read(message.body.get()) else { return };
        if let Some(executed) = message.delivered() {
            let id = CallId { node, service, msg_id: field(&body, "msg_id").to_string(), executed };
            let call = OpenCall { index: self.requests.len(), body: message.body.to_owned() };
            self.open.entry(id).or_default().push_back(call);
        }

        self.requests.push(ServiceRequest {
            id: message.id,
            node: nodes[node].to_owned(),
            key: (service.name().to_owned(), JsonValue::of(field(&body, "key"))),
            is_write: body.is("type", "write"),
            sent: message.sent,
            at: message.delivered().unwrap_or(message.sent),
            replied: None,
            reply_position: 0,
            done: Done::Nothing,
            value: None,
            expected: body.get("from").map(JsonValue::of),
        });
    }

    /// Fills in the outcome of the request that `message` answers. Only the first copy of a duplicated reply counts.
    fn add_reply(&mut self, node: usize, service: Service, message: MessageRef) {
        let is_first_copy = self.replies.insert(message.id);
        if !is_first_copy {
            return;
        }

        let Ok(reply_body) = Fields::read(message.body.get()) else { return };
        let msg_id = field(&reply_body, "in_reply_to").to_string();
        let id = CallId { node, service, msg_id, executed: message.sent };
        let Some(call) = self.take_open(id) else { return };
        let Ok(request_body) = Fields::read(call.body.get()) else { return };

        let request = &mut self.requests[call.index];
        request.replied = message.delivered();
        request.reply_position = self.replies.len();
        (request.done, request.value) =
            outcome(&request_body, &reply_body, request.replied.is_some());
    }

    /// Removes and returns the first unanswered copy of a request.
    fn take_open(&mut self, id: CallId) -> Option<OpenCall> {
        let mut copies = self.open.swap_remove(&id)?;
        let first = copies.pop_front();
        if !copies.is_empty() {
            self.open.insert(id, copies);
        }
        first
    }
}

/// Gets a field. Like the services, treats a missing field as null.
fn field<'a>(body: &Fields<'a>, name: &str) -> &'a RawValue {
    body.get(name).unwrap_or(RawValue::NULL)
}

fn outcome(request: &Fields, reply: &Fields, has_arrived: bool) -> (Done, Option<JsonValue>) {
    const NO_SUCH_KEY: &str = "20";
    const ANOTHER_VALUE: &str = "22";
    let value = |body, name| JsonValue::of(field(body, name));
    let fails_with = |code| field(reply, "code").get() == code;
    if reply.is("type", "write_ok") {
        return (Done::Wrote, Some(value(request, "value")));
    }
    if reply.is("type", "cas_ok") && value(request, "from") != value(request, "to") {
        return (Done::Swapped, Some(value(request, "to")));
    }
    if request.is("type", "cas") && fails_with(ANOTHER_VALUE) {
        return (Done::Rejected, None);
    }
    let found = reply.is("type", "read_ok").then(|| value(reply, "value"));
    let has_result = found.is_some() || (request.is("type", "read") && fails_with(NO_SUCH_KEY));
    if has_result && has_arrived { (Done::Read, found) } else { (Done::Nothing, None) }
}
