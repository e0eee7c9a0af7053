//! Causal broadcast: if value A happened before value B, every node *delivers* A first. To deliver is to make readable.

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

/// For each node, a count of the broadcasts that originated there. A missing entry means zero.
type VectorClock = BTreeMap<String, u64>;

pub struct Server {
    node: Node,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The delivered values. A read returns this set.
    messages: BTreeSet<i64>,
    /// How many broadcasts from each node have been delivered.
    delivered: VectorClock,
    /// The broadcasts that have arrived, but are waiting for their dependencies.
    pending: Vec<Stamped>,
}

/// A broadcast value, stamped with its origin node and its causal dependencies.
#[derive(Clone, Serialize, Deserialize)]
pub struct Stamped {
    message: i64,
    origin: String,
    /// A copy of the origin's `delivered` clock, taken when the client's request arrived.
    dependencies: VectorClock,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast { message: i64 },
    Read,
    Replicate(Stamped),
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    BroadcastOk,
    ReadOk { messages: BTreeSet<i64> },
    ReplicateOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, state: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let mut state = self.state.lock();
        match request {
            Request::Broadcast { message } => {
                let (origin, dependencies) = (self.node.id().to_owned(), state.delivered.clone());
                let stamped = Stamped { message, origin, dependencies };
                for peer in self.node.peers() {
                    let task = replicate(self.node.clone(), peer.clone(), stamped.clone());
                    self.node.spawn(task);
                }
                state.receive(stamped);
                Ok(Response::BroadcastOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: state.messages.clone() }),
            Request::Replicate(stamped) => {
                state.receive(stamped);
                Ok(Response::ReplicateOk)
            }
        }
    }
}

impl State {
    /// Queues a broadcast, and delivers every broadcast that is ready. Each delivery can make others ready.
    fn receive(&mut self, stamped: Stamped) {
        self.pending.push(stamped);
        while let Some(index) = self.pending.iter().position(|stamped| self.is_ready(stamped)) {
            let Stamped { message, origin, dependencies } = self.pending.remove(index);
            // Skip duplicates from retries. A broadcast is new only if it is the next in sequence from its origin.
            if count(&dependencies, &origin) == count(&self.delivered, &origin) {
                self.messages.insert(message);
                *self.delivered.entry(origin).or_default() += 1;
            }
        }
    }

    fn is_ready(&self, stamped: &Stamped) -> bool {
        stamped.dependencies.iter().all(|(node, needed)| count(&self.delivered, node) >= *needed)
    }
}

fn count(clock: &VectorClock, node: &str) -> u64 {
    clock.get(node).copied().unwrap_or(0)
}

/// Sends a broadcast to `peer`, and retries until it is acknowledged.
async fn replicate(node: Node, peer: String, stamped: Stamped) {
    let request = Request::Replicate(stamped);
    let mut backoff = INITIAL_BACKOFF;
    while node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_err() {
        // Without jitter, requests that failed together would be retried together.
        sleep(node.random_range(backoff / 2..=backoff)).await;
        backoff = MAX_BACKOFF.min(backoff * 2);
    }
}
