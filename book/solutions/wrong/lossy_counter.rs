//! Wrong on purpose: this counter loses updates. It reads the sum, adds, and writes it back.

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
            Request::Add { delta } => self.add(delta).await.map(|()| Response::AddOk),
            Request::Read => Ok(Response::ReadOk { value: self.sum().await? }),
        }
    }
}

impl Server {
    async fn call<T: DeserializeOwned>(&self, request: KvRequest<'_>) -> Result<T> {
        self.node.rpc(KV, &request, RPC_TIMEOUT).await
    }

    /// Reads the sum.
    async fn sum(&self) -> Result<u64> {
        match self.call(KvRequest::Read { key: "sum" }).await {
            Ok(ReadOk { value }) => Ok(value),
            // Nothing has been added yet.
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => Ok(0),
            Err(error) => Err(error),
        }
    }

    /// Adds to the sum. Any other add between the read and the write is lost.
    async fn add(&self, delta: u64) -> Result<()> {
        let value = self.sum().await? + delta;
        self.call::<IgnoredAny>(KvRequest::Write { key: "sum", value }).await.map(drop)
    }
}
