//! Kafka-style logs, part 5c: each key has a leader, which is the node that keeps the key's log in memory.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

/// How long to wait for a reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    /// All nodes, including this one, in the same order on every node.
    nodes: Vec<String>,
    /// The logs of the keys that this node leads. A message's offset is its index.
    logs: Mutex<BTreeMap<String, Vec<u64>>>,
    committed: Mutex<BTreeMap<String, usize>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Send { key: String, msg: u64 },
    Poll { offsets: BTreeMap<String, usize> },
    CommitOffsets { offsets: BTreeMap<String, usize> },
    ListCommittedOffsets { keys: Vec<String> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    SendOk { offset: usize },
    // For each key, pairs of offset and message.
    PollOk { msgs: BTreeMap<String, Vec<(usize, u64)>> },
    CommitOffsetsOk,
    ListCommittedOffsetsOk { offsets: BTreeMap<String, usize> },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let mut nodes = [&[node.id().to_owned()], node.peers()].concat();
        nodes.sort();
        Server { node, nodes, logs: Mutex::default(), committed: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Send { ref key, .. } => self.call(self.leader(key), request).await,
            Request::Poll { offsets } => {
                let mut all = BTreeMap::new();
                for (leader, offsets) in self.by_leader(offsets) {
                    let response = self.call(leader, Request::Poll { offsets }).await?;
                    if let Response::PollOk { msgs } = response {
                        all.extend(msgs);
                    }
                }
                Ok(Response::PollOk { msgs: all })
            }
            Request::CommitOffsets { offsets } => {
                for (leader, offsets) in self.by_leader(offsets) {
                    self.call(leader, Request::CommitOffsets { offsets }).await?;
                }
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let mut all = BTreeMap::new();
                for key in keys {
                    let leader = self.leader(&key);
                    let request = Request::ListCommittedOffsets { keys: vec![key] };
                    let response = self.call(leader, request).await?;
                    if let Response::ListCommittedOffsetsOk { offsets } = response {
                        all.extend(offsets);
                    }
                }
                Ok(Response::ListCommittedOffsetsOk { offsets: all })
            }
        }
    }
}

impl Server {
    /// The leader of a key, chosen by a hash that is the same on every node.
    fn leader(&self, key: &str) -> &str {
        let hash: usize = key.bytes().map(usize::from).sum();
        &self.nodes[hash % self.nodes.len()]
    }

    /// Groups offsets by the leader of their key.
    fn by_leader(
        &self,
        offsets: BTreeMap<String, usize>,
    ) -> BTreeMap<&str, BTreeMap<String, usize>> {
        let mut groups = BTreeMap::<_, BTreeMap<_, _>>::new();
        for (key, offset) in offsets {
            groups.entry(self.leader(&key)).or_default().insert(key, offset);
        }
        groups
    }

    /// Forwards a request to the leader of its keys, or executes it if this node is the leader.
    async fn call(&self, leader: &str, request: Request) -> Result<Response> {
        if leader == self.node.id() {
            return Ok(self.execute(request));
        }
        self.node.rpc(leader, &request, RPC_TIMEOUT).await
    }

    /// Executes a request for keys that this node leads.
    fn execute(&self, request: Request) -> Response {
        match request {
            Request::Send { key, msg } => {
                let mut logs = self.logs.lock();
                let log = logs.entry(key).or_default();
                log.push(msg);
                Response::SendOk { offset: log.len() - 1 }
            }
            Request::Poll { offsets } => {
                let logs = self.logs.lock();
                let mut msgs = BTreeMap::new();
                for (key, offset) in offsets {
                    let log = logs.get(&key).into_iter().flatten().copied();
                    let new: Vec<_> = log.enumerate().skip(offset).collect();
                    if !new.is_empty() {
                        msgs.insert(key, new);
                    }
                }
                Response::PollOk { msgs }
            }
            Request::CommitOffsets { offsets } => {
                self.committed.lock().extend(offsets);
                Response::CommitOffsetsOk
            }
            Request::ListCommittedOffsets { keys } => {
                let committed = self.committed.lock();
                let offset = |key| committed.get(&key).map(|&offset| (key, offset));
                let offsets = keys.into_iter().filter_map(offset).collect();
                Response::ListCommittedOffsetsOk { offsets }
            }
        }
    }
}
