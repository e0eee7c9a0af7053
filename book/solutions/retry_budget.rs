//! Broadcast under overload: a retry budget allows only as many retries as there have been successes.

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
/// How many unused tokens a budget can hold.
const MAX_TOKENS: usize = 2;
/// A budget gets a free token this often. Otherwise, retries would never resume after a partition.
const REFILL_INTERVAL: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    messages: Mutex<BTreeSet<i64>>,
    /// For each peer, a token for each retry that is allowed.
    budgets: BTreeMap<String, Arc<Semaphore>>,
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
        let budget = |peer: &String| {
            let budget = Arc::new(Semaphore::new(MAX_TOKENS));
            node.spawn(refill(budget.clone()));
            (peer.clone(), budget)
        };
        let budgets = node.peers().iter().map(budget).collect();
        Server { node, messages: Mutex::default(), budgets }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                // Forward only new values. Otherwise, the nodes would send each value back and forth forever.
                if self.messages.lock().insert(message) {
                    for (peer, budget) in &self.budgets {
                        let task =
                            deliver(self.node.clone(), peer.clone(), message, budget.clone());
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
async fn deliver(node: Node, peer: String, message: i64, budget: Arc<Semaphore>) {
    let request = Request::Broadcast { message };
    let mut backoff = INITIAL_BACKOFF;
    while node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_err() {
        // Without jitter, requests that failed together would be retried together.
        sleep(node.random_range(backoff / 2..=backoff)).await;
        backoff = MAX_BACKOFF.min(backoff * 2);
        budget.acquire().await.expect("the semaphore is never closed").forget();
    }
    deposit(&budget);
}

async fn refill(budget: Arc<Semaphore>) {
    loop {
        sleep(REFILL_INTERVAL).await;
        deposit(&budget);
    }
}

fn deposit(budget: &Semaphore) {
    if budget.available_permits() < MAX_TOKENS {
        budget.add_permits(1);
    }
}
