//! A grow-only counter, stored in a sequentially consistent key-value service and updated with compare-and-set.

use std::time::Duration;

use common::{ErrorCode, Handler, Mutex, Node, Result};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};

/// The key-value service.
const KV: &str = "seq-kv";
/// How long to wait for a reply.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    /// How many reads this node has handled. `catch_up` writes this count, because it needs a new value each time.
    reads: Mutex<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Add { delta: u64 },
    Read,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    AddOk,
    ReadOk { value: u64 },
}

/// A request to the key-value service.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum KvRequest<'a> {
    Read { key: &'a str },
    Write { key: &'a str, value: u64 },
    Cas { key: &'a str, from: u64, to: u64, create_if_not_exists: bool },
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
        Server { node, reads: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Add { delta } => self.add(delta).await.map(|()| Response::AddOk),
            Request::Read => {
                self.catch_up().await?;
                Ok(Response::ReadOk { value: self.sum().await? })
            }
        }
    }
}

impl Server {
    async fn call<T: DeserializeOwned>(&self, request: KvRequest<'_>) -> Result<T> {
        self.node.rpc(KV, &request, RPC_TIMEOUT).await
    }

    /// Reads the sum, which may be stale.
    async fn sum(&self) -> Result<u64> {
        match self.call(KvRequest::Read { key: "sum" }).await {
            Ok(ReadOk { value }) => Ok(value),
            // Nothing has been added yet.
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => Ok(0),
            Err(error) => Err(error),
        }
    }

    /// Adds with compare-and-set, and retries if the sum has changed since it was read.
    async fn add(&self, delta: u64) -> Result<()> {
        loop {
            let sum = self.sum().await?;
            let to = sum + delta;
            let cas = KvRequest::Cas { key: "sum", from: sum, to, create_if_not_exists: true };
            match self.call::<IgnoredAny>(cas).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                result => return result.map(drop),
            }
        }
    }

    /// Prevents a stale read by writing a new value to this node's own key. The service keeps each node's operations in
    /// order, so this node's next read can't see a state from before that write.
    async fn catch_up(&self) -> Result<()> {
        let value = {
            let mut reads = self.reads.lock();
            *reads += 1;
            *reads
        };
        self.call::<IgnoredAny>(KvRequest::Write { key: self.node.id(), value }).await.map(drop)
    }
}
