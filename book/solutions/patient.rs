//! Broadcast, part 3c: retries until acknowledged, and waits longer each time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// How long the first attempt waits for an acknowledgement. The timeout doubles with each retry.
const INITIAL_TIMEOUT: Duration = Duration::from_secs(1);
/// Caps the timeout.
const MAX_TIMEOUT: Duration = Duration::from_secs(4);
/// The delay before the first retry. It doubles with each further retry: exponential backoff.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
/// Caps the backoff. Once a partition heals, the next retry comes within `MAX_TIMEOUT + MAX_BACKOFF`.
const MAX_BACKOFF: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    messages: Mutex<BTreeSet<i64>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast { message: i64 },
    Read,
    Topology { topology: BTreeMap<String, Vec<String>> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    BroadcastOk,
    ReadOk { messages: BTreeSet<i64> },
    TopologyOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, messages: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                // Forward only new values. Otherwise, the nodes would send each value back and forth forever.
                if self.messages.lock().insert(message) {
                    for peer in self.node.peers() {
                        let task = deliver(self.node.clone(), peer.clone(), message);
                        self.node.spawn(task);
                    }
                }
                Ok(Response::BroadcastOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: self.messages.lock().clone() }),
            Request::Topology { .. } => Ok(Response::TopologyOk),
        }
    }
}

/// Sends `message` to `peer`, and retries until it is acknowledged.
async fn deliver(node: Node, peer: String, message: i64) {
    let request = Request::Broadcast { message };
    let mut timeout = INITIAL_TIMEOUT;
    let mut backoff = INITIAL_BACKOFF;
    while node.rpc::<Response>(&peer, &request, timeout).await.is_err() {
        // Without jitter, requests that failed together would be retried together.
        sleep(node.random_range(backoff / 2..=backoff)).await;
        timeout = MAX_TIMEOUT.min(timeout * 2);
        backoff = MAX_BACKOFF.min(backoff * 2);
    }
}
