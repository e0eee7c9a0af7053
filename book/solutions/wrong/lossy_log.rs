//! Wrong on purpose: this log loses messages. It reads a list, appends, and writes it back.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Handler, Kv, Node, Result};
use serde::{Deserialize, Serialize};

/// The key-value service.
const KV: &str = "lin-kv";
/// How long to wait for a reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    kv: Kv,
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
        Server { kv: Kv::new(node, KV, RPC_TIMEOUT) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Send { key, msg } => {
                Ok(Response::SendOk { offset: self.append(&key, msg).await? })
            }
            Request::Poll { offsets } => {
                let mut msgs = BTreeMap::new();
                for (key, offset) in offsets {
                    let log = self.log(&key).await?;
                    let new: Vec<_> = log.into_iter().enumerate().skip(offset).collect();
                    if !new.is_empty() {
                        msgs.insert(key, new);
                    }
                }
                Ok(Response::PollOk { msgs })
            }
            Request::CommitOffsets { offsets } => {
                for (key, offset) in offsets {
                    self.kv.write(committed_key(&key), offset).await?;
                }
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let mut offsets = BTreeMap::new();
                for key in keys {
                    if let Some(offset) = self.kv.read(committed_key(&key)).await? {
                        offsets.insert(key, offset);
                    }
                }
                Ok(Response::ListCommittedOffsetsOk { offsets })
            }
        }
    }
}

/// The key under which the service stores a log. Without a prefix, a log could collide with a committed offset.
fn log_key(key: &str) -> String {
    format!("log-{key}")
}

/// The key under which the service stores a log's committed offset.
fn committed_key(key: &str) -> String {
    format!("committed-{key}")
}

impl Server {
    /// Reads a key's log from the service. A message's offset is its index in the log.
    async fn log(&self, key: &str) -> Result<Vec<u64>> {
        Ok(self.kv.read(log_key(key)).await?.unwrap_or_default())
    }

    /// Appends to a log. Any other append between the read and the write is lost.
    async fn append(&self, key: &str, msg: u64) -> Result<usize> {
        let mut log = self.log(key).await?;
        log.push(msg);
        self.kv.write(log_key(key), &log).await?;
        Ok(log.len() - 1)
    }
}
