//! What services did for nodes, as the journal shows it: each request together with its reply.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde_json::value::RawValue;

use crate::fields::Fields;
use crate::json_key::JsonValue;
use crate::names::NodeNames;
use crate::record::journal::{JournalLine, read_journal};
use crate::time::Time;

/// The services that have one state, which all nodes share.
const WITH_ONE_STATE: [&str; 2] = ["seq-kv", "lin-kv"];

/// A request to a service, and what came of it.
#[derive(Debug)]
pub struct ServiceRequest {
    /// The node that asked.
    pub node: String,
    /// What it was about.
    pub key: ServiceKey,
    /// When the node asked.
    pub sent: Time,
    /// When the service did it, or when it was sent if the service never got it.
    pub at: Time,
    /// When the node was told so; none if the reply did not arrive.
    pub told: Option<Time>,
    /// What the service did.
    pub done: Done,
    /// What it read or wrote; none if it did neither, or was to read a key that did not exist.
    pub value: Option<JsonValue>,
}

/// A service, and a key of it.
pub type ServiceKey = (String, JsonValue);

/// What a service did with a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Done {
    /// It told the node what the key held.
    Read,
    /// It set the key, whatever was there.
    Wrote,
    /// It set the key, which held what the node had expected: another value.
    Swapped,
    /// It compared, and did not set the key, which held something else.
    Refused,
    /// It changed nothing and told nothing, if it got the request at all.
    Nothing,
}

/// Reads through the journal of a run of `nodes`. Gives all requests to services, in the order in which they
/// arrived, and hands on the messages `between_nodes`.
///
/// Fails if it cannot be read, or is not a journal.
pub fn read(
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
    mut between_nodes: impl FnMut(JournalLine),
) -> io::Result<Vec<ServiceRequest>> {
    let mut requests: Vec<ServiceRequest> = vec![];
    // Those without a reply: their places and bodies, by who asked which service, the `msg_id`, and when it arrived.
    let mut open = BTreeMap::new();
    read_journal(journal, |line| {
        let is_node = |name| nodes.place(name).is_some();
        let has_one_state = |name: &str| WITH_ONE_STATE.contains(&name);
        let (from_node, to_node) = (is_node(&line.src), is_node(&line.dest));
        if from_node && to_node {
            return between_nodes(line);
        }
        let (to_service, from_service) =
            (from_node && has_one_state(&line.dest), to_node && has_one_state(&line.src));
        if !to_service && !from_service {
            return;
        }
        let Ok(body) = Fields::read(line.body.get()) else { return };
        if to_service {
            let (node, service) = (line.src.into_owned(), line.dest.into_owned());
            if let Some(at) = line.delivered {
                let number = field(&body, "msg_id").to_string();
                let place = (node.clone(), service.clone(), number, at);
                open.insert(place, (requests.len(), line.body.to_owned()));
            }
            let key = (service, JsonValue::of(field(&body, "key")));
            let (sent, at) = (line.sent, line.delivered.unwrap_or(line.sent));
            let (told, done, value) = (None, Done::Nothing, None);
            requests.push(ServiceRequest { node, key, sent, at, told, done, value });
        } else if from_service {
            // A service replies at once.
            let number = field(&body, "in_reply_to").to_string();
            let asked = (line.dest.into_owned(), line.src.into_owned(), number, line.sent);
            let Some((place, request)) = open.remove(&asked) else { return };
            let Ok(request) = Fields::read(request.get()) else { return };
            let told = line.delivered;
            let (done, value) = outcome(&request, &body, told.is_some());
            let request = &mut requests[place];
            (request.told, request.done, request.value) = (told, done, value);
        }
    })?;
    Ok(requests)
}

/// A field as services read it: null if it is missing.
fn field<'a>(body: &Fields<'a>, name: &str) -> &'a RawValue {
    body.get(name).unwrap_or(RawValue::NULL)
}

/// What a service did, and the value that it read or wrote.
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
        return (Done::Refused, None);
    }
    let found = reply.is("type", "read_ok").then(|| value(reply, "value"));
    let is_told = found.is_some() || (request.is("type", "read") && fails_with(NO_SUCH_KEY));
    if is_told && has_arrived { (Done::Read, found) } else { (Done::Nothing, None) }
}
