//! A grow-only counter as a CRDT: each node counts its own adds, and gossips all counts.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// How long to wait for an acknowledgement.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);
/// How often a node sends a peer its counts.
const GOSSIP_INTERVAL: Duration = Duration::from_millis(500);

/// For each node, the sum of the deltas that clients have added there. Other nodes learn that sum by gossip.
type Counts = BTreeMap<String, u64>;

pub struct Server {
    node: Node,
    counts: Arc<Mutex<Counts>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Add { delta: u64 },
    // Sent between nodes.
    Gossip { counts: Counts },
    Read,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    AddOk,
    GossipOk,
    ReadOk { value: u64 },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let counts = Arc::new(Mutex::default());
        for peer in node.peers() {
            node.spawn(gossip(node.clone(), peer.clone(), counts.clone()));
        }
        Server { node, counts }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let mut counts = self.counts.lock();
        match request {
            Request::Add { delta } => {
                *counts.entry(self.node.id().to_owned()).or_default() += delta;
                Ok(Response::AddOk)
            }
            Request::Gossip { counts: theirs } => {
                for (node, count) in theirs {
                    let ours = counts.entry(node).or_default();
                    *ours = count.max(*ours);
                }
                Ok(Response::GossipOk)
            }
            Request::Read => Ok(Response::ReadOk { value: counts.values().sum() }),
        }
    }
}

/// Periodically sends `peer` the counts, unless `peer` has already acknowledged the same counts.
async fn gossip(node: Node, peer: String, counts: Arc<Mutex<Counts>>) {
    let mut acknowledged = Counts::new();
    loop {
        sleep(GOSSIP_INTERVAL).await;
        let latest = counts.lock().clone();
        let request = Request::Gossip { counts: latest.clone() };
        if latest != acknowledged
            && node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_ok()
        {
            acknowledged = latest;
        }
    }
}
