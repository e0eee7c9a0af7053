//! Broadcast under overload: limits the requests in flight to each peer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::sync::Semaphore;
use tokio::time::sleep;

/// How long to wait for an acknowledgement.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);
/// The delay before the first retry. It doubles with each further retry: exponential backoff.
const INITIAL_BACKOFF: Duration = Duration::from_millis(50);
/// Caps the backoff. Once a partition heals, the next retry comes within `RPC_TIMEOUT + MAX_BACKOFF`.
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// How many values may be on their way to one peer. This bounds the peer's queue, and so the time of a round trip.
const MAX_IN_FLIGHT: usize = 2;

pub struct Server {
    node: Node,
    messages: Mutex<BTreeSet<i64>>,
    /// For each peer, a permit for each value that may be in flight.
    windows: BTreeMap<String, Arc<Semaphore>>,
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
        let window = |peer: &String| (peer.clone(), Arc::new(Semaphore::new(MAX_IN_FLIGHT)));
        let windows = node.peers().iter().map(window).collect();
        Server { node, messages: Mutex::default(), windows }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                // Forward only new values. Otherwise, the nodes would send each value back and forth forever.
                if self.messages.lock().insert(message) {
                    for (peer, window) in &self.windows {
                        let task =
                            deliver(self.node.clone(), peer.clone(), message, window.clone());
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
async fn deliver(node: Node, peer: String, message: i64, window: Arc<Semaphore>) {
    // The permit is held through all retries, so a slow peer makes the other values wait here, not in its queue.
    let _permit = window.acquire().await;
    let request = Request::Broadcast { message };
    let mut backoff = INITIAL_BACKOFF;
    while node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_err() {
        // Without jitter, requests that failed together would be retried together.
        sleep(node.random_range(backoff / 2..=backoff)).await;
        backoff = MAX_BACKOFF.min(backoff * 2);
    }
}
