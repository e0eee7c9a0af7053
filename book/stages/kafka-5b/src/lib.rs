//! Kafka-style logs, part 5b: each log is a list in a key-value service, and nodes append with compare-and-set.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{ErrorCode, Handler, Node, Result};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};

/// The key-value service.
const KV: &str = "lin-kv";
/// How long to wait for a reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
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

/// A request to the key-value service.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum KvRequest<'a> {
    Read { key: &'a str },
    Write { key: &'a str, value: usize },
    Cas { key: &'a str, from: &'a [u64], to: &'a [u64], create_if_not_exists: bool },
}

/// The service's reply to a read.
#[derive(Deserialize)]
struct ReadOk<T> {
    value: T,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node }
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
                for (key, value) in offsets {
                    let write = KvRequest::Write { key: &committed_key(&key), value };
                    self.call::<IgnoredAny>(write).await?;
                }
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let mut offsets = BTreeMap::new();
                for key in keys {
                    if let Some(offset) = self.read(&committed_key(&key)).await? {
                        offsets.insert(key, offset);
                    }
                }
                Ok(Response::ListCommittedOffsetsOk { offsets })
            }
        }
    }
}

/// The key under which the service stores a log's committed offset.
fn committed_key(key: &str) -> String {
    format!("committed-{key}")
}

impl Server {
    async fn call<T: DeserializeOwned>(&self, request: KvRequest<'_>) -> Result<T> {
        self.node.rpc(KV, &request, RPC_TIMEOUT).await
    }

    /// Reads a key from the service. Returns `None` if the key does not exist.
    async fn read<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>> {
        match self.call(KvRequest::Read { key }).await {
            Ok(ReadOk { value }) => Ok(Some(value)),
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Reads a key's log from the service. A message's offset is its index in the log.
    async fn log(&self, key: &str) -> Result<Vec<u64>> {
        Ok(self.read(key).await?.unwrap_or_default())
    }

    /// Appends with compare-and-set, and retries if the log has changed since it was read.
    async fn append(&self, key: &str, msg: u64) -> Result<usize> {
        loop {
            let from = self.log(key).await?;
            let to = [from.as_slice(), &[msg]].concat();
            let cas = KvRequest::Cas { key, from: &from, to: &to, create_if_not_exists: true };
            match self.call::<IgnoredAny>(cas).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                result => return result.map(|_| from.len()),
            }
        }
    }
}
