//! Broadcast for a large cluster: forwards each new value to every neighbour except the one that sent it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// How long to wait for an acknowledgement.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);
/// The delay before the first retry. It doubles with each further retry: exponential backoff.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
/// Caps the backoff. Once a partition heals, the next retry comes within `RPC_TIMEOUT + MAX_BACKOFF`.
const MAX_BACKOFF: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    messages: Mutex<BTreeSet<i64>>,
    neighbours: Mutex<Vec<String>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast { message: i64 },
    Gossip { message: i64, from: String },
    Read,
    Topology { topology: BTreeMap<String, Vec<String>> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    BroadcastOk,
    GossipOk,
    ReadOk { messages: BTreeSet<i64> },
    TopologyOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, messages: Mutex::default(), neighbours: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                self.learn(message, None);
                Ok(Response::BroadcastOk)
            }
            Request::Gossip { message, from } => {
                self.learn(message, Some(from));
                Ok(Response::GossipOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: self.messages.lock().clone() }),
            Request::Topology { mut topology } => {
                *self.neighbours.lock() = topology.remove(self.node.id()).unwrap_or_default();
                Ok(Response::TopologyOk)
            }
        }
    }
}

impl Server {
    /// Stores a value. If the value is new, forwards it to every neighbour except the sender.
    fn learn(&self, message: i64, from: Option<String>) {
        if self.messages.lock().insert(message) {
            for peer in self.neighbours.lock().iter() {
                if from.as_ref() != Some(peer) {
                    let task = deliver(self.node.clone(), peer.clone(), message);
                    self.node.spawn(task);
                }
            }
        }
    }
}

/// Sends `message` to `peer`, and retries until it is acknowledged.
async fn deliver(node: Node, peer: String, message: i64) {
    let request = Request::Gossip { message, from: node.id().to_owned() };
    let mut backoff = INITIAL_BACKOFF;
    while node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_err() {
        // Without jitter, requests that failed together would be retried together.
        sleep(node.random_range(backoff / 2..=backoff)).await;
        backoff = MAX_BACKOFF.min(backoff * 2);
    }
}
