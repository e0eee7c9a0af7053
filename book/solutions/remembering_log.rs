//! Kafka-style logs in lin-kv: a node caches each log, so an append needs a read only after a conflict.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{ErrorCode, Handler, Kv, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

/// The key-value service.
const KV: &str = "lin-kv";
/// How long to wait for a reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    kv: Kv,
    /// The logs as this node last saw them.
    logs: Mutex<BTreeMap<String, Vec<u64>>>,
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
        Server { kv: Kv::new(node, KV, RPC_TIMEOUT), logs: Mutex::default() }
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
    /// Reads a key's log from the service, and caches it. A message's offset is its index in the log.
    async fn log(&self, key: &str) -> Result<Vec<u64>> {
        let log: Vec<u64> = self.kv.read(log_key(key)).await?.unwrap_or_default();
        self.logs.lock().insert(key.to_owned(), log.clone());
        Ok(log)
    }

    /// Appends to the cached log with compare-and-set. If the cache is stale, reads the current log and retries.
    async fn append(&self, key: &str, msg: u64) -> Result<usize> {
        let mut from = self.logs.lock().get(key).cloned().unwrap_or_default();
        loop {
            let to = [from.as_slice(), &[msg]].concat();
            match self.kv.cas_or_create(log_key(key), &from, &to).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {
                    from = self.log(key).await?;
                }
                result => {
                    result?;
                    self.logs.lock().insert(key.to_owned(), to);
                    return Ok(from.len());
                }
            }
        }
    }
}
