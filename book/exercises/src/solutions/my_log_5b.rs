//! Kafka-style logs, part 5b: every node appends to lists in lin-kv, by compare-and-set.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{ErrorCode, Handler, Node, Result};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};

/// The service, and how long a request to it may take.
const STORE: &str = "lin-kv";
const RPC_LIMIT: Duration = Duration::from_secs(1);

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
    /// Offsets and messages.
    PollOk { msgs: BTreeMap<String, Vec<(usize, u64)>> },
    CommitOffsetsOk,
    ListCommittedOffsetsOk { offsets: BTreeMap<String, usize> },
}

/// What the node asks the store.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Ask<'a> {
    Read { key: &'a str },
    Write { key: &'a str, value: usize },
    Cas { key: &'a str, from: &'a [u64], to: &'a [u64], create_if_not_exists: bool },
}

/// The store's reply to a read.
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
                    self.ask::<IgnoredAny>(Ask::Write { key: &committed(&key), value }).await?;
                }
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let mut offsets = BTreeMap::new();
                for key in keys {
                    if let Some(offset) = self.read(&committed(&key)).await? {
                        offsets.insert(key, offset);
                    }
                }
                Ok(Response::ListCommittedOffsetsOk { offsets })
            }
        }
    }
}

/// Where the store has the committed offset of a key.
fn committed(key: &str) -> String {
    format!("committed-{key}")
}

impl Server {
    async fn ask<T: DeserializeOwned>(&self, ask: Ask<'_>) -> Result<T> {
        self.node.rpc(STORE, &ask, RPC_LIMIT).await
    }

    /// What the store has under that key, if anything.
    async fn read<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>> {
        match self.ask(Ask::Read { key }).await {
            Ok(ReadOk { value }) => Ok(Some(value)),
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The messages of a key. The offset of each is its place.
    async fn log(&self, key: &str) -> Result<Vec<u64>> {
        Ok(self.read(key).await?.unwrap_or_default())
    }

    /// Appends to a log, unless it has changed since it was read: then it tries again.
    async fn append(&self, key: &str, msg: u64) -> Result<usize> {
        loop {
            let from = self.log(key).await?;
            let to = [from.as_slice(), &[msg]].concat();
            let cas = Ask::Cas { key, from: &from, to: &to, create_if_not_exists: true };
            match self.ask::<IgnoredAny>(cas).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                answer => return answer.map(|_| from.len()),
            }
        }
    }
}
