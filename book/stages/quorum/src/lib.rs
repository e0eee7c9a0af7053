//! A linearizable key-value store, part 1: reads and writes go to a majority (the ABD algorithm).
//!
//! Any two majorities share a node, so every majority includes a node that has the latest completed write.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};

// The names `Ballot` and `Proposal` come from Paxos, the next stage. These aliases are the ABD algorithm's names.
pub use {Ballot as Timestamp, Proposal as Write};

/// How long to wait for a peer's reply.
const RPC_TIMEOUT: Duration = Duration::from_millis(500);

pub struct Server {
    node: Node,
    /// This node's copy of each key.
    registers: Mutex<BTreeMap<u64, Register>>,
}

#[derive(Default)]
struct Register {
    /// The latest proposal that this node has stored.
    accepted: Proposal,
}

/// A logical timestamp. Ordered by `counter`, and then by `node`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    counter: u64,
    node: String,
}

/// A write. Ordered by ballot, and then by value, because two concurrent writes at one node can get the same ballot.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Proposal {
    ballot: Ballot,
    value: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Read { key: u64 },
    Write { key: u64, value: u64 },
    // Sent between nodes.
    Query { key: u64 },
    Update { key: u64, proposal: Proposal },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    ReadOk { value: u64 },
    WriteOk,
    QueryOk { accepted: Proposal },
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
                let latest = self.phase_1(key).await?;
                // `latest` may be stored on only a minority. Copy it to a majority, so that later reads see it.
                self.phase_2(key, latest.clone()).await?;
                Ok(Response::ReadOk { value: latest.value.ok_or_else(|| missing(key))? })
            }
            Request::Write { key, value } => {
                let counter = self.phase_1(key).await?.ballot.counter + 1;
                let ballot = Ballot { counter, node: self.node.id().to_owned() };
                self.phase_2(key, Proposal { ballot, value: Some(value) }).await?;
                Ok(Response::WriteOk)
            }
            Request::Query { key } => Ok(Response::QueryOk { accepted: self.query(key) }),
            Request::Update { key, proposal } => Ok(self.update(key, proposal)),
        }
    }

    /// Shows the three highest-numbered keys.
    fn show(&self, view: &mut View) {
        for (key, register) in self.registers.lock().iter().rev().take(3) {
            let Ballot { counter, node } = &register.accepted.ballot;
            view.field(format!("key {key}"), register.accepted.value);
            view.field(format!("timestamp {key}"), (counter, node));
        }
    }
}

// The coordinator: the node that received the client's request.
impl Server {
    /// Queries a majority, and returns the latest proposal that any of those nodes has.
    async fn phase_1(&self, key: u64) -> Result<Proposal> {
        let mut latest = self.query(key);
        let Some(responses) = self.ask_majority(&Request::Query { key }).await else {
            let text = "no majority answered, so nothing was written";
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, text));
        };
        for response in responses {
            if let Response::QueryOk { accepted } = response {
                latest = latest.max(accepted);
            }
        }
        Ok(latest)
    }

    /// Returns when a majority has this proposal or a later one.
    async fn phase_2(&self, key: u64, proposal: Proposal) -> Result<()> {
        self.update(key, proposal.clone());
        if self.ask_majority(&Request::Update { key, proposal }).await.is_none() {
            let text = "no majority acknowledged the value, but it may still take effect";
            return Err(Error::new(ErrorCode::Timeout, text));
        }
        Ok(())
    }

    /// Sends a request to every peer, and waits until a majority has succeeded. This node counts towards the majority.
    /// Returns the peers' successful replies, or `None` if too few peers succeed.
    async fn ask_majority(&self, request: &Request) -> Option<Vec<Response>> {
        let cluster_size = self.node.peers().len() + 1;
        let mut replies = self.node.rpc_peers(request, RPC_TIMEOUT);
        let mut responses = vec![];
        while responses.len() < cluster_size / 2 {
            let (_, Ok(response)) = replies.next().await? else { continue };
            responses.push(response);
        }
        Some(responses)
    }
}

// The replica: stores values and answers the coordinators. Every node is a replica.
impl Server {
    fn query(&self, key: u64) -> Proposal {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        register.accepted.clone()
    }

    /// Stores a proposal, unless the register has a later one.
    fn update(&self, key: u64, proposal: Proposal) -> Response {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        if proposal > register.accepted {
            register.accepted = proposal;
        }
        Response::UpdateOk
    }
}

fn missing(key: u64) -> Error {
    Error::new(ErrorCode::KeyDoesNotExist, format!("key {key} does not exist"))
}
