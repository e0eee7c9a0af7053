//! A linearizable key-value store, part 2: ballots make compare-and-set safe (CASPaxos).
//!
//! A majority that answers phase 1 also promises to reject every lower ballot. So if phase 2 succeeds,
//! no other change has come between the read and the write.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};

/// How long to wait for a peer's reply.
const RPC_TIMEOUT: Duration = Duration::from_millis(500);

pub struct Server {
    node: Node,
    /// This node's copy of each key. Every change is saved before it is answered.
    registers: Mutex<BTreeMap<u64, Register>>,
}

#[derive(Default, Serialize, Deserialize)]
struct Register {
    /// Lower ballots are rejected.
    promised: Ballot,
    accepted: Proposal,
}

/// Ordered by these fields, from top to bottom.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    counter: u64,
    node: String,
}

/// Ordered by ballot. No two proposals for a key have the same ballot.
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
    Cas { key: u64, from: u64, to: u64 },
    // Sent between nodes.
    Prepare { key: u64, ballot: Ballot },
    Accept { key: u64, proposal: Proposal },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    ReadOk { value: u64 },
    WriteOk,
    CasOk,
    PrepareOk { accepted: Proposal },
    AcceptOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let saved = node.disk().load().expect("a disk that works");
        Server { node, registers: Mutex::new(saved.unwrap_or_default()) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Read { key } => {
                let value = self.propose(key, |value| value).await?;
                Ok(Response::ReadOk { value: value.ok_or_else(|| missing(key))? })
            }
            Request::Write { key, value } => {
                self.propose(key, |_| Some(value)).await?;
                Ok(Response::WriteOk)
            }
            Request::Cas { key, from, to } => {
                // A mismatch is a read, so it writes the value back too.
                let swap = |value| if value == Some(from) { Some(to) } else { value };
                let value = self.propose(key, swap).await?.ok_or_else(|| missing(key))?;
                if value != from {
                    let text = format!("key {key} is {value}, not {from}");
                    return Err(Error::new(ErrorCode::PreconditionFailed, text));
                }
                Ok(Response::CasOk)
            }
            Request::Prepare { key, ballot } => {
                Ok(Response::PrepareOk { accepted: self.prepare(key, ballot)? })
            }
            Request::Accept { key, proposal } => {
                self.accept(key, proposal)?;
                Ok(Response::AcceptOk)
            }
        }
    }

    /// Shows the three newest keys.
    fn show(&self, view: &mut View) {
        for (key, register) in self.registers.lock().iter().rev().take(3) {
            let Ballot { counter, node } = &register.promised;
            view.field(format!("key {key}"), register.accepted.value);
            view.field(format!("promised {key}"), (counter, node));
        }
    }
}

// The proposer: the node that has the client's request.
impl Server {
    /// Applies `change` to a key atomically, and returns the previous value.
    async fn propose(
        &self,
        key: u64,
        change: impl FnOnce(Option<u64>) -> Option<u64>,
    ) -> Result<Option<u64>> {
        let counter = self.registers.lock().entry(key).or_default().promised.counter + 1;
        let ballot = Ballot { counter, node: self.node.id().to_owned() };
        let previous = self.prepare_majority(key, ballot.clone()).await?.value;
        self.accept_majority(key, Proposal { ballot, value: change(previous) }).await?;
        Ok(previous)
    }

    /// Phase 1: gets a majority's promise, and returns the latest proposal that any of them accepted.
    async fn prepare_majority(&self, key: u64, ballot: Ballot) -> Result<Proposal> {
        // This node promises first, so it never uses a ballot twice, even after a restart.
        let mut newest = self.prepare(key, ballot.clone())?;
        let Some(responses) = self.ask_majority(&Request::Prepare { key, ballot }).await else {
            let text = "no majority promised, so nothing was written";
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, text));
        };
        for response in responses {
            if let Response::PrepareOk { accepted } = response {
                newest = newest.max(accepted);
            }
        }
        Ok(newest)
    }

    /// Phase 2: returns when a majority has accepted the proposal.
    async fn accept_majority(&self, key: u64, proposal: Proposal) -> Result<()> {
        self.accept(key, proposal.clone())?;
        if self.ask_majority(&Request::Accept { key, proposal }).await.is_none() {
            let text = "no majority accepted the value, but it may still take effect";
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

// The acceptor: what every node does for a proposer.
impl Server {
    /// Promises to reject lower ballots, and returns the last proposal that this node accepted.
    fn prepare(&self, key: u64, ballot: Ballot) -> Result<Proposal> {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        if ballot <= register.promised {
            return Err(rejected(&register.promised));
        }
        register.promised = ballot;
        let accepted = register.accepted.clone();
        self.save(&registers)?;
        Ok(accepted)
    }

    /// Stores a proposal, unless that would break a promise.
    fn accept(&self, key: u64, proposal: Proposal) -> Result<()> {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        if proposal.ballot < register.promised {
            return Err(rejected(&register.promised));
        }
        register.promised = proposal.ballot.clone();
        register.accepted = proposal;
        self.save(&registers)
    }

    fn save(&self, registers: &BTreeMap<u64, Register>) -> Result<()> {
        self.node.disk().save(registers)
    }
}

fn rejected(Ballot { counter, node }: &Ballot) -> Error {
    Error::new(ErrorCode::Abort, format!("already promised ballot {counter} of {node}"))
}

fn missing(key: u64) -> Error {
    Error::new(ErrorCode::KeyDoesNotExist, format!("key {key} does not exist"))
}
