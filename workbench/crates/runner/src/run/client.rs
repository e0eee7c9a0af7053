//! Client connections. Each talks to one node at a time, and has at most one request in flight.

use serde_json::Value as Json;
use world::compact::{IndexMap, IndexSet};

/// The clients of a run, named `c0`, `c1`, … in the order in which they were opened. Each request
/// has a *purpose* of type `P`, which is handed back to the caller when the reply arrives.
#[derive(Debug)]
pub struct Clients<P> {
    opened: u64,
    open: IndexMap<u64, Connection<P>>,
}

#[derive(Debug)]
struct Connection<P> {
    node: usize,
    last_msg_id: u64,
    awaited: Option<(u64, P)>,
    /// The IDs of requests that timed out. Their replies may still arrive.
    given_up: IndexSet<u64>,
}

/// How a client classifies a reply.
#[derive(Debug, PartialEq, Eq)]
pub enum Answer<P> {
    /// The awaited reply, with the purpose of its request.
    Awaited(P),
    /// A reply to a request that has timed out, or to a client that has been closed. This is not an error.
    Late,
    /// A second reply to the same request.
    Repeated,
    /// A reply to a request that was never sent.
    Unexpected,
}

#[derive(Debug)]
pub struct Sending {
    /// The index of the destination node.
    pub node: usize,
    /// The ID that the reply must have in `in_reply_to`.
    pub msg_id: u64,
    /// The body, including `msg_id`.
    pub body: Box<str>,
}

impl<P> Clients<P> {
    pub fn new() -> Clients<P> {
        Clients { opened: 0, open: IndexMap::default() }
    }

    /// Opens a client connection to `node`, and returns its number.
    pub fn open(&mut self, node: usize) -> u64 {
        let number = self.opened;
        self.opened += 1;
        self.open.insert(
            number,
            Connection { node, last_msg_id: 0, awaited: None, given_up: IndexSet::default() },
        );
        number
    }

    /// Makes a client send its next requests to `node`.
    pub fn redirect(&mut self, number: u64, node: usize) {
        self.open.entry(number).and_modify(|client| client.node = node);
    }

    /// Closes a client. Any further reply to it counts as late.
    pub fn close(&mut self, number: u64) {
        self.open.swap_remove(&number);
    }

    pub fn is_open(&self, number: u64) -> bool {
        self.open.contains_key(&number)
    }

    /// Whether the client with this number has ever been opened.
    pub fn exists(&self, number: u64) -> bool {
        number < self.opened
    }

    /// Makes a request from `body`, a JSON object without `msg_id`. The client now waits for the reply to this request,
    /// and stops waiting for any earlier reply. Returns `None` if the client is closed.
    pub fn request(&mut self, number: u64, mut body: Json, purpose: P) -> Option<Sending> {
        let client = self.open.get_mut(&number)?;
        client.last_msg_id += 1;
        let msg_id = client.last_msg_id;
        body["msg_id"] = msg_id.into();
        let body = serde_json::to_string(&body).ok()?.into();
        client.awaited = Some((msg_id, purpose));
        Some(Sending { node: client.node, msg_id, body })
    }

    /// Whether a client is still waiting for the reply to the request `msg_id`.
    pub fn awaits(&self, number: u64, msg_id: u64) -> bool {
        let awaited = self.open.get(&number).and_then(|client| client.awaited.as_ref());
        awaited.is_some_and(|(awaited, _)| *awaited == msg_id)
    }

    /// Gives up on a request. Returns its purpose if the client was still waiting for the reply.
    pub fn give_up(&mut self, number: u64, msg_id: u64) -> Option<P> {
        let client = self.open.get_mut(&number)?;
        let (_, purpose) = client.awaited.take_if(|(awaited, _)| *awaited == msg_id)?;
        client.given_up.insert(msg_id);
        Some(purpose)
    }

    /// Classifies a reply to the request `msg_id`.
    pub fn answer(&mut self, number: u64, msg_id: u64) -> Answer<P> {
        let Some(client) = self.open.get_mut(&number) else { return Answer::Late };
        match client.awaited.take_if(|(awaited, _)| *awaited == msg_id) {
            Some((_, purpose)) => Answer::Awaited(purpose),
            None if client.given_up.swap_remove(&msg_id) => Answer::Late,
            None if (1..=client.last_msg_id).contains(&msg_id) => Answer::Repeated,
            None => Answer::Unexpected,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Answer, Clients};

    #[test]
    fn a_reply_is_awaited_once_and_only_by_the_requesting_client() {
        let mut clients = Clients::new();
        let (c0, c1) = (clients.open(0), clients.open(1));
        let first = clients.request(c0, json!({"type": "read"}), "first").unwrap();
        assert_eq!(&*first.body, r#"{"msg_id":1,"type":"read"}"#);
        assert_eq!(clients.answer(c0, 9), Answer::Unexpected);
        assert_eq!(clients.answer(c1, 1), Answer::Unexpected, "somebody else asked that");
        assert_eq!(clients.answer(c0, 1), Answer::Awaited("first"));
        assert_eq!(clients.answer(c0, 1), Answer::Repeated);
        assert_eq!(clients.give_up(c0, 1), None, "it has been answered");

        clients.request(c0, json!({"type": "read"}), "second").unwrap();
        assert_eq!(clients.give_up(c0, 2), Some("second"));
        assert_eq!(clients.answer(c0, 2), Answer::Late);
        assert_eq!(clients.answer(c0, 2), Answer::Repeated, "late once, then once too often");

        clients.request(c0, json!({"type": "read"}), "third").unwrap();
        clients.close(c0);
        assert_eq!(clients.answer(c0, 3), Answer::Late, "the client has been replaced");
        assert!(clients.exists(c0) && !clients.exists(2));
    }
}
