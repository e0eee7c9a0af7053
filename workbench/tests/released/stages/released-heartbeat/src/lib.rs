//! Failure detection, part 1: every node sends heartbeats to all peers, and suspects the silent ones.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

/// The time between two heartbeats.
const INTERVAL: Duration = Duration::from_millis(500);
/// How long a peer may be silent before this node suspects it.
const TIMEOUT: Duration = Duration::from_secs(4);

pub struct Server {
    node: Node,
    /// When each node's latest heartbeat arrived, by this node's clock.
    last_seen: Mutex<BTreeMap<String, Instant>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Suspects,
    // Sent between nodes.
    Heartbeat,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    SuspectsOk { nodes: Vec<String> },
    HeartbeatOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        // Every peer gets one timeout in which to send its first heartbeat.
        let last_seen = node.peers().iter().map(|peer| (peer.clone(), Instant::now())).collect();
        Server { node, last_seen: Mutex::new(last_seen) }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                sleep(INTERVAL).await;
                self.beat();
            }
        });
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Response> {
        match request {
            Request::Suspects => Ok(Response::SuspectsOk { nodes: self.suspects() }),
            Request::Heartbeat => {
                self.last_seen.lock().insert(src.to_owned(), Instant::now());
                Ok(Response::HeartbeatOk)
            }
        }
    }
}

impl Server {
    fn beat(&self) {
        for peer in self.node.peers() {
            self.node.send(peer, &Request::Heartbeat);
        }
    }

    fn suspects(&self) -> Vec<String> {
        let last_seen = self.last_seen.lock();
        let peers = self.node.peers().iter();
        peers.filter(|peer| last_seen[*peer].elapsed() > TIMEOUT).cloned().collect()
    }
}
