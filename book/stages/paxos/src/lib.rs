//! A linearizable key-value store, part 2: adds compare-and-set, using the CASPaxos algorithm.
//!
//! Every operation has a ballot, which is a logical timestamp. Phase 1 reads the value from a majority, and those nodes
//! promise to reject every lower ballot. Phase 2 writes the new value to a majority. Any two majorities share a node.
//! If two operations read the same version and both try to replace it, that shared node rejects the lower ballot.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};

/// How long to wait for a peer's reply.
const RPC_TIMEOUT: Duration = Duration::from_millis(500);

pub struct Server {
    node: Node,
    /// This node's copy of each key. Every change is saved before the node replies.
    registers: Mutex<BTreeMap<u64, Register>>,
    /// The highest ballot counter that this node has seen in a `Rejected` reply.
    rejected_counter: Mutex<u64>,
}

#[derive(Default, Serialize, Deserialize)]
struct Register {
    /// This node has promised to reject every ballot lower than this one.
    promised: Ballot,
    /// The latest proposal that this node has stored.
    accepted: Proposal,
}

/// A logical timestamp. Ordered by `counter`, and then by `node`.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Ballot {
    counter: u64,
    node: String,
}

/// A write. Ordered by ballot. No two proposals for a key have the same ballot.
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
    PrepareOk { key: u64, ballot: Ballot, accepted: Proposal },
    AcceptOk { key: u64, ballot: Ballot },
    Rejected { promised: Ballot },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let saved = node.disk().load().expect("a disk that works");
        let registers = Mutex::new(saved.unwrap_or_default());
        Server { node, registers, rejected_counter: Mutex::new(0) }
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
                // A failed compare-and-set acts as a read. Like a read, it must write the unchanged value back.
                let swap = |value| if value == Some(from) { Some(to) } else { value };
                let value = self.propose(key, swap).await?.ok_or_else(|| missing(key))?;
                if value != from {
                    let text = format!("key {key} is {value}, not {from}");
                    return Err(Error::new(ErrorCode::PreconditionFailed, text));
                }
                Ok(Response::CasOk)
            }
            Request::Prepare { key, ballot } => Ok(self.prepare(key, ballot)),
            Request::Accept { key, proposal } => Ok(self.accept(key, proposal)),
        }
    }

    /// Shows the three highest-numbered keys.
    fn show(&self, view: &mut View) {
        for (key, register) in self.registers.lock().iter().rev().take(3) {
            let Ballot { counter, node } = &register.promised;
            view.field(format!("key {key}"), register.accepted.value);
            view.field(format!("promised {key}"), (counter, node));
        }
    }
}

// The proposer: the node that received the client's request.
impl Server {
    /// Applies `change` to a key atomically, and returns the previous value.
    async fn propose(
        &self,
        key: u64,
        change: impl FnOnce(Option<u64>) -> Option<u64>,
    ) -> Result<Option<u64>> {
        let promised_counter = self.registers.lock().entry(key).or_default().promised.counter;
        let counter = promised_counter.max(*self.rejected_counter.lock()) + 1;
        let ballot = Ballot { counter, node: self.node.id().to_owned() };
        let previous = self.phase_1(key, ballot.clone()).await?.value;
        self.phase_2(key, Proposal { ballot, value: change(previous) }).await?;
        Ok(previous)
    }

    /// Collects promises from a majority, and returns the latest proposal that any of those nodes has accepted.
    async fn phase_1(&self, key: u64, ballot: Ballot) -> Result<Proposal> {
        // Save this node's promise first. Even after a restart, it will then pick a higher ballot, not reuse this one.
        let Response::PrepareOk { accepted, .. } = self.prepare(key, ballot.clone()) else {
            return Err(preempted());
        };
        let mut latest = accepted;
        let Some(responses) = self.ask_majority(&Request::Prepare { key, ballot }).await else {
            let text = "no majority promised, so nothing was written";
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, text));
        };
        for response in responses {
            if let Response::PrepareOk { accepted, .. } = response {
                latest = latest.max(accepted);
            }
        }
        Ok(latest)
    }

    /// Returns when a majority has accepted this proposal.
    async fn phase_2(&self, key: u64, proposal: Proposal) -> Result<()> {
        let Response::AcceptOk { .. } = self.accept(key, proposal.clone()) else {
            return Err(preempted());
        };
        if self.ask_majority(&Request::Accept { key, proposal }).await.is_none() {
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
            if let Response::Rejected { promised } = response {
                // Remember the peer's counter, so that this node's next ballot is higher than the peer's promise.
                // Otherwise, each failed attempt would raise this node's counter by only 1.
                let mut counter = self.rejected_counter.lock();
                *counter = promised.counter.max(*counter);
            } else if is_granted(request, &response) {
                responses.push(response);
            }
        }
        Some(responses)
    }
}

// The acceptor: stores values and answers the proposers. Every node is an acceptor.
impl Server {
    /// Promises to reject lower ballots, and reports the last proposal that this node accepted.
    fn prepare(&self, key: u64, ballot: Ballot) -> Response {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        if ballot <= register.promised {
            return Response::Rejected { promised: register.promised.clone() };
        }
        register.promised = ballot.clone();
        let accepted = register.accepted.clone();
        self.save(&registers);
        Response::PrepareOk { key, ballot, accepted }
    }

    /// Stores a proposal, unless that would break a promise.
    fn accept(&self, key: u64, proposal: Proposal) -> Response {
        let mut registers = self.registers.lock();
        let register = registers.entry(key).or_default();
        let ballot = proposal.ballot.clone();
        if ballot < register.promised {
            return Response::Rejected { promised: register.promised.clone() };
        }
        register.promised = ballot.clone();
        register.accepted = proposal;
        self.save(&registers);
        Response::AcceptOk { key, ballot }
    }

    fn save(&self, registers: &BTreeMap<u64, Register>) {
        self.node.disk().save_or_exit(registers);
    }
}

/// Whether `response` grants `request`. The key and the ballot must match, so that a late reply to a different
/// request never counts, even with a transport that doesn't match replies to requests.
fn is_granted(request: &Request, response: &Response) -> bool {
    match (request, response) {
        (Request::Prepare { key, ballot }, Response::PrepareOk { key: k, ballot: b, .. }) => {
            key == k && ballot == b
        }
        (Request::Accept { key, proposal }, Response::AcceptOk { key: k, ballot: b }) => {
            key == k && proposal.ballot == *b
        }
        _ => false,
    }
}

fn preempted() -> Error {
    Error::new(ErrorCode::Abort, "this node has promised a higher ballot, so nothing was written")
}

fn missing(key: u64) -> Error {
    Error::new(ErrorCode::KeyDoesNotExist, format!("key {key} does not exist"))
}
