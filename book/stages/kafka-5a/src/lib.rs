//! Kafka-style logs, part 5a: one node keeps a log for each key, in memory.

use std::collections::BTreeMap;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server {
    /// One log for each key. A message's offset is its index in the log.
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

    fn init(_node: Node) -> Self {
        Server { logs: Mutex::default(), committed: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Send { key, msg } => {
                let mut logs = self.logs.lock();
                let log = logs.entry(key).or_default();
                log.push(msg);
                Ok(Response::SendOk { offset: log.len() - 1 })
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
