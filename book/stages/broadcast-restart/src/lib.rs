//! Broadcast that survives restarts: saves each value, and repairs peers by anti-entropy.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// How often a node sends its peers all its values.
const GOSSIP_INTERVAL: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    /// Every value here is also on the disk.
    messages: Arc<Mutex<BTreeSet<i64>>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast { message: i64 },
    // Sent between nodes.
    Gossip { messages: BTreeSet<i64> },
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
        let saved = node.disk().load().expect("a disk that works");
        let messages = Arc::new(Mutex::new(saved.unwrap_or_default()));
        node.spawn(gossip(node.clone(), messages.clone()));
        Server { node, messages }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                self.learn(BTreeSet::from([message]))?;
                Ok(Response::BroadcastOk)
            }
            Request::Gossip { messages } => {
                self.learn(messages)?;
                Ok(Response::GossipOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: self.messages.lock().clone() }),
            Request::Topology { .. } => Ok(Response::TopologyOk),
        }
    }
}

impl Server {
    /// Stores new values: first on the disk, then in memory.
    fn learn(&self, new: BTreeSet<i64>) -> Result<()> {
        let mut messages = self.messages.lock();
        if !new.is_subset(&messages) {
            let all = &*messages | &new;
            self.node.disk().save(&all)?;
            *messages = all;
        }
        Ok(())
    }
}

/// Anti-entropy: periodically sends all values to every peer.
async fn gossip(node: Node, messages: Arc<Mutex<BTreeSet<i64>>>) {
    loop {
        sleep(GOSSIP_INTERVAL).await;
        let request = Request::Gossip { messages: messages.lock().clone() };
        for peer in node.peers() {
            node.send(peer, &request);
        }
    }
}
