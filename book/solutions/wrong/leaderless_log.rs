//! Wrong on purpose: each node assigns offsets without a leader, so a poll can skip a message.

use std::collections::BTreeMap;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server {
    node: Node,
    /// The messages of each key, by offset.
    logs: Mutex<BTreeMap<String, BTreeMap<usize, u64>>>,
    committed: Mutex<BTreeMap<String, usize>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Send { key: String, msg: u64 },
    // Sent between nodes.
    Copy { key: String, offset: usize, msg: u64 },
    Poll { offsets: BTreeMap<String, usize> },
    CommitOffsets { offsets: BTreeMap<String, usize> },
    ListCommittedOffsets { keys: Vec<String> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    SendOk { offset: usize },
    CopyOk,
    // For each key, pairs of offset and message.
    PollOk { msgs: BTreeMap<String, Vec<(usize, u64)>> },
    CommitOffsetsOk,
    ListCommittedOffsetsOk { offsets: BTreeMap<String, usize> },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, logs: Mutex::default(), committed: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Send { key, msg } => {
                let offset = self.append(&key, msg);
                for peer in self.node.peers() {
                    self.node.send(peer, &Request::Copy { key: key.clone(), offset, msg });
                }
                Ok(Response::SendOk { offset })
            }
            Request::Copy { key, offset, msg } => {
                self.logs.lock().entry(key).or_default().insert(offset, msg);
                Ok(Response::CopyOk)
            }
            Request::Poll { offsets } => {
                let logs = self.logs.lock();
                let mut msgs = BTreeMap::new();
                for (key, offset) in offsets {
                    let Some(log) = logs.get(&key) else { continue };
                    let new: Vec<_> = log.range(offset..).map(|(at, msg)| (*at, *msg)).collect();
                    if !new.is_empty() {
                        msgs.insert(key, new);
                    }
                }
                Ok(Response::PollOk { msgs })
            }
            Request::CommitOffsets { offsets } => {
                self.committed.lock().extend(offsets);
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let committed = self.committed.lock();
                let offset = |key| committed.get(&key).map(|&offset| (key, offset));
                let offsets = keys.into_iter().filter_map(offset).collect();
                Ok(Response::ListCommittedOffsetsOk { offsets })
            }
        }
    }
}

impl Server {
    /// Appends a message at an offset that no other node uses. With two nodes, one uses even offsets and the other odd.
    fn append(&self, key: &str, msg: u64) -> usize {
        let mut logs = self.logs.lock();
        let log = logs.entry(key.to_owned()).or_default();
        let nodes = self.node.peers().len() + 1;
        let index = self.node.peers().iter().filter(|peer| peer.as_str() < self.node.id()).count();
        let next = log.last_key_value().map_or(0, |(last, _)| last + 1);
        let offset = next + (index + nodes - next % nodes) % nodes;
        log.insert(offset, msg);
        offset
    }
}
