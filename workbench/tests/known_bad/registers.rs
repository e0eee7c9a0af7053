//! Correct and buggy servers for registers with read, write and compare-and-set.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Read { key: i64 },
    Write { key: i64, value: i64 },
    Cas { key: i64, from: i64, to: i64 },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    ReadOk { value: i64 },
    WriteOk,
    CasOk,
}

/// Keeps all keys in memory without replication, which is correct only on a single node.
pub struct KeysInMemory(Mutex<BTreeMap<i64, i64>>);

impl Handler for KeysInMemory {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        KeysInMemory(Mutex::default())
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let mut keys = self.0.lock();
        let held = |key| {
            let held = keys.get(&key).copied();
            held.ok_or_else(|| Error::new(ErrorCode::KeyDoesNotExist, "there is no such key"))
        };
        match request {
            Request::Read { key } => Ok(Response::ReadOk { value: held(key)? }),
            Request::Write { key, value } => {
                keys.insert(key, value);
                Ok(Response::WriteOk)
            }
            Request::Cas { key, from, to } if held(key)? == from => {
                keys.insert(key, to);
                Ok(Response::CasOk)
            }
            Request::Cas { .. } => Err(Error::new(ErrorCode::PreconditionFailed, "it has changed")),
        }
    }
}

/// How a server forwards requests to a service. The defaults are correct.
pub trait Proxied: Send + Sync + 'static {
    const SERVICE: &str = "lin-kv";

    /// Whether a write is acknowledged only after the service has executed it.
    const WAITS: bool = true;

    /// Whether compare-and-set runs in the service instead of on the node.
    const IS_ATOMIC: bool = true;

    /// Whether it may report an error for a write that was executed.
    const REJECTS: bool = false;
}

pub struct Proxy<P> {
    node: Node,
    writes: Mutex<u64>,
    manner: PhantomData<P>,
}

const TIMEOUT: Duration = Duration::from_millis(500);

impl<P: Proxied> Proxy<P> {
    async fn call_service(&self, request: &Request) -> Result<Response> {
        self.node.rpc(P::SERVICE, request, TIMEOUT).await
    }
}

impl<P: Proxied> Handler for Proxy<P> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Proxy { node, writes: Mutex::default(), manner: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Write { .. } if !P::WAITS => {
                let node = self.node.clone();
                self.node.spawn(async move {
                    // Give clients time to read the previous value.
                    sleep(Duration::from_millis(50)).await;
                    let _ = node.rpc::<Response>(P::SERVICE, &request, TIMEOUT).await;
                });
                Ok(Response::WriteOk)
            }
            Request::Cas { key, from, to } if !P::IS_ATOMIC => {
                match self.call_service(&Request::Read { key }).await? {
                    Response::ReadOk { value } if value == from => {}
                    _ => return Err(Error::new(ErrorCode::PreconditionFailed, "it has changed")),
                }
                // Give other nodes time to write.
                sleep(Duration::from_millis(5)).await;
                self.call_service(&Request::Write { key, value: to }).await?;
                Ok(Response::CasOk)
            }
            Request::Write { .. } if P::REJECTS => {
                self.call_service(&request).await?;
                let mut writes = self.writes.lock();
                *writes += 1;
                match *writes % 2 {
                    0 => Err(Error::new(ErrorCode::TemporarilyUnavailable, "not now")),
                    _ => Ok(Response::WriteOk),
                }
            }
            _ => self.call_service(&request).await,
        }
    }
}

pub struct ThroughLinKv;
impl Proxied for ThroughLinKv {}

/// Returns stale reads.
pub struct ThroughSeqKv;
impl Proxied for ThroughSeqKv {
    const SERVICE: &str = "seq-kv";
}

/// Acknowledges a write before executing it.
pub struct AcknowledgesFirst;
impl Proxied for AcknowledgesFirst {
    const WAITS: bool = false;
}

/// Reads a key, compares it, and writes.
pub struct ComparesThenSets;
impl Proxied for ComparesThenSets {
    const IS_ATOMIC: bool = false;
}

/// Answers every second write with error 11, which claims that it was not executed.
pub struct RejectsWhatItWrote;
impl Proxied for RejectsWhatItWrote {
    const REJECTS: bool = true;
}
