//! A linearizable key-value store, part 1: reads and writes go to a majority (the ABD algorithm).
//!
//! Any two majorities share a node, so a majority always includes a node that has the latest write.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};

/// How long to wait for a peer's reply.
const RPC_TIMEOUT: Duration = Duration::from_millis(500);

pub struct Server {
    node: Node,
    /// This node's copy of each key.
    registers: Mutex<BTreeMap<u64, Register>>,
}

#[derive(Default)]
struct Register {
    /// The latest write that has reached this node.
    latest: Write,
}

/// Ordered by these fields, from top to bottom.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Timestamp {
    counter: u64,
    node: String,
}

/// Ordered by timestamp. The value breaks a tie between concurrent writes at one node.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Write {
    timestamp: Timestamp,
    value: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Read { key: u64 },
    Write { key: u64, value: u64 },
    // Sent between nodes.
    Query { key: u64 },
    Update { key: u64, write: Write },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    ReadOk { value: u64 },
    WriteOk,
    QueryOk { latest: Write },
    UpdateOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, registers: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Read { key } => {
                let latest = self.query_majority(key).await?;
                // Only a minority may have this write so far, and the next read must not miss it.
                self.update_majority(key, latest.clone()).await?;
                Ok(Response::ReadOk { value: latest.value.ok_or_else(|| missing(key))? })
            }
            Request::Write { key, value } => {
                let counter = self.query_majority(key).await?.timestamp.counter + 1;
                let timestamp = Timestamp { counter, node: self.node.id().to_owned() };
                self.update_majority(key, Write { timestamp, value: Some(value) }).await?;
                Ok(Response::WriteOk)
            }
            Request::Query { key } => Ok(Response::QueryOk { latest: self.query(key) }),
            Request::Update { key, write } => {
                self.update(key, write);
                Ok(Response::UpdateOk)
            }
        }
    }

    /// Shows the three newest keys.
    fn show(&self, view: &mut View) {
        for (key, register) in self.registers.lock().iter().rev().take(3) {
            let Write { timestamp: Timestamp { counter, node }, value } = &register.latest;
            view.field(format!("key {key}"), value);
            view.field(format!("timestamp {key}"), (counter, node));
        }
    }
}

// The coordinator: the node that has the client's request.
impl Server {
    /// Phase 1: returns the latest write that any node of a majority has.
    async fn query_majority(&self, key: u64) -> Result<Write> {
        let mut newest = self.query(key);
        let Some(responses) = self.ask_majority(&Request::Query { key }).await else {
            let text = "no majority answered, so nothing was written";
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, text));
        };
        for response in responses {
            if let Response::QueryOk { latest } = response {
                newest = newest.max(latest);
            }
        }
        Ok(newest)
    }

    /// Phase 2: returns when a majority has this write or a later one.
    async fn update_majority(&self, key: u64, write: Write) -> Result<()> {
        self.update(key, write.clone());
        if self.ask_majority(&Request::Update { key, write }).await.is_none() {
            let text = "no majority acknowledged the value, but it may still take effect";
            return Err(Error::new(ErrorCode::Timeout, text));
        }
        Ok(())
    }

    /// Sends a request to every peer, and waits until the peers that succeed form a majority with this node.
    async fn ask_majority(&self, request: &Request) -> Option<Vec<Response>> {
        let cluster_size = self.node.peers().len() + 1;
        let mut replies = self.node.rpc_peers(request, RPC_TIMEOUT);
        let mut responses = vec![];
        while responses.len() < cluster_size / 2 {
            if let (_, Ok(response)) = replies.next().await? {
                responses.push(response);
            }
        }
        Some(responses)
    }
}

// The replica: what every node does for a coordinator.
impl Server {
    fn query(&self, key: u64) -> Write {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        register.latest.clone()
    }

    /// Stores a write, unless the register has a later one.
    fn update(&self, key: u64, write: Write) {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        if write > register.latest {
            register.latest = write;
        }
    }
}

fn missing(key: u64) -> Error {
    Error::new(ErrorCode::KeyDoesNotExist, format!("key {key} does not exist"))
}
