//! Broadcast, part 3c, without `common`: the whole node, from stdin to retries.

mod node;

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use crate::node::{Inbox, MALFORMED_REQUEST, Message, NOT_SUPPORTED, Node};

/// How long to wait for an acknowledgement.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);
/// The delay before the first retry. It doubles with each further retry: exponential backoff.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
/// Caps the backoff. Once a partition heals, the next retry comes within `RPC_TIMEOUT + MAX_BACKOFF`.
const MAX_BACKOFF: Duration = Duration::from_secs(1);

struct Server {
    node: Arc<Node>,
    messages: BTreeSet<i64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Broadcast {
        message: i64,
    },
    Read,
    Topology,
    #[serde(other)]
    Unknown,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[expect(clippy::enum_variant_names, reason = "the protocol defines these names")]
enum Response {
    BroadcastOk,
    ReadOk { messages: BTreeSet<i64> },
    TopologyOk,
}

impl Server {
    fn init(node: Arc<Node>) -> Self {
        Server { node, messages: BTreeSet::new() }
    }

    fn handle(&mut self, request: &Message) {
        match Request::deserialize(&request.body.payload) {
            Ok(Request::Broadcast { message }) => {
                // Forward only new values. Otherwise, the nodes would send each value back and forth forever.
                if self.messages.insert(message) {
                    for peer in self.node.peers() {
                        let task = deliver(self.node.clone(), peer.clone(), message);
                        tokio::spawn(task);
                    }
                }
                request.reply(Response::BroadcastOk);
            }
            Ok(Request::Read) => {
                request.reply(Response::ReadOk { messages: self.messages.clone() });
            }
            Ok(Request::Topology) => request.reply(Response::TopologyOk),
            Ok(Request::Unknown) => request.reject(NOT_SUPPORTED, "unsupported request type"),
            Err(error) => request.reject(MALFORMED_REQUEST, &error.to_string()),
        }
    }
}

/// Sends `message` to `peer`, and retries until it is acknowledged.
async fn deliver(node: Arc<Node>, peer: String, message: i64) {
    let request = Request::Broadcast { message };
    let mut backoff = INITIAL_BACKOFF;
    while node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_none() {
        // Without jitter, requests that failed together would be retried together.
        sleep(rand::random_range(backoff / 2..=backoff)).await;
        backoff = MAX_BACKOFF.min(backoff * 2);
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> io::Result<()> {
    let mut inbox = Inbox::stdin();
    let Some(node) = Node::init(&mut inbox).await? else { return Ok(()) };
    let node = Arc::new(node);
    let mut server = Server::init(node.clone());

    // Only this loop reads replies, so it must never wait for an `rpc` itself.
    while let Some(message) = inbox.next().await? {
        match message.body.in_reply_to {
            Some(msg_id) => node.complete_rpc(msg_id, message.body.payload),
            None => server.handle(&message),
        }
    }
    Ok(())
}
