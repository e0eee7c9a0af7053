//! Leaderless registers: ABD and CASPaxos, with a switch for each bug.
//!
//! Both have two phases, in each of which a node asks all nodes, including itself, and waits for a majority.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::broadcast;
use tokio::time::{Instant, timeout_at};

use super::design::{Twists, number, pause};
use super::machine::{compare, existing};
use Twist::*;

const PHASE_TIMEOUT: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Twist {
    // Protocols.
    Abd,
    Paxos,
    // Bugs.
    /// Concurrent writes at one node can get the same timestamp: the highest counter plus one.
    SharedTimestamps,
    PromisesNotSaved,
    /// A proposer's counter starts at 0 again after a restart.
    ReusesBallots,
    /// A rejected proposer never learns the higher ballot that beat it.
    IgnoresRejections,
    /// A proposer learns of a higher ballot only from a rejection, although its own acceptor has promised it.
    IgnoresOwnPromise,
    /// A proposer starts again if no peer has acknowledged its value, although its requests may still arrive.
    RetriesUnacknowledged,
    /// A node stores a value even if it has a later one.
    AlwaysOverwrites,
    /// A failed second phase is reported with a definite error.
    ReportsDefiniteFailure,
    /// An operation that changes nothing has no second phase.
    SkipsUnchanged,
    MinoritySuffices,
    /// With an odd number of nodes, this makes no difference.
    HalfSuffices,
    WaitsForAll,
    /// With [`OneWayMessages`]. A proposer counts a promise for the right key, whatever its ballot.
    CountsLateReplies,
    // Correct variations.
    /// A node's proposals wait for each other.
    TakesTurns,
    /// Replies are ordinary messages, which name the request that they answer.
    OneWayMessages,
    /// A proposer whose first phase fails tries again after a random backoff.
    Retries,
    /// Of two replies with the same version, the later one wins. Otherwise the earlier one does.
    LastReplyWins,
}

/// A timestamp or a ballot: a counter, and the number of its node.
type Version = (u64, usize);

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Register {
    promised: Version,
    version: Version,
    value: Value,
}

#[derive(Default, Serialize, Deserialize)]
struct State {
    registers: BTreeMap<u64, Register>,
    /// For each key, the highest counter that this node has used or seen in a rejection.
    counters: BTreeMap<u64, u64>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Read { key: u64 },
    Write { key: u64, value: Value },
    Cas { key: u64, from: Value, to: Value },
    Query { key: u64, ballot: Version },
    Store { key: u64, version: Version, value: Value },
    Ask { request: Box<Request> },
    Answer { request: Box<Request>, response: Response },
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    ReadOk { value: Value },
    WriteOk,
    CasOk,
    Granted { register: Register },
    Rejected { promised: Version },
}

pub struct Server {
    node: Node,
    twists: Twists<Twist>,
    state: Mutex<State>,
    turn: tokio::sync::Mutex<()>,
    /// The one-way replies that arrive, each with its sender and its request.
    answers: broadcast::Sender<(String, Request, Response)>,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let twists = Twists::of_this_node();
        let mut state: State = node.disk().load().unwrap().unwrap_or_default();
        if twists.has(PromisesNotSaved) {
            state.registers.values_mut().for_each(|register| register.promised = register.version);
        }
        if twists.has(ReusesBallots) {
            state.counters.clear();
        }
        Server {
            node,
            twists,
            state: Mutex::new(state),
            turn: Default::default(),
            answers: broadcast::Sender::new(1_024),
        }
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Response> {
        match request {
            Request::Read { key } => {
                Ok(Response::ReadOk { value: existing(self.change(key, |_| None).await?)? })
            }
            Request::Write { key, value } => {
                self.change(key, |_| Some(value.clone())).await.map(|_| Response::WriteOk)
            }
            Request::Cas { key, from, to } => {
                let found = self.change(key, |found| (*found == from).then(|| to.clone())).await?;
                compare(found, &from).map(|()| Response::CasOk)
            }
            Request::Ask { request } => {
                let response = self.answer_peer(*request.clone())?;
                self.node.send(src, &Request::Answer { request, response: response.clone() });
                Ok(response)
            }
            Request::Answer { request, response } => {
                let _ = self.answers.send((src.to_owned(), *request, response.clone()));
                Ok(response)
            }
            request => self.answer_peer(request),
        }
    }
}

impl Server {
    /// Replaces a key's value by what `change` returns, if anything. Returns the previous value.
    async fn change(&self, key: u64, change: impl Fn(&Value) -> Option<Value>) -> Result<Value> {
        let _turn = if self.twists.has(TakesTurns) { Some(self.turn.lock().await) } else { None };
        let mut outcome = self.attempt(key, &change).await?;
        if self.twists.has(RetriesUnacknowledged) && matches!(outcome, Err(0 | 1)) {
            outcome = self.attempt(key, &change).await?;
        }
        let code = if self.twists.has(ReportsDefiniteFailure) {
            ErrorCode::Abort
        } else {
            ErrorCode::Timeout
        };
        outcome.map_err(|_| Error::new(code, "outcome unknown"))
    }

    /// Runs both phases. If only the second one fails, the inner error is the number of nodes that granted it.
    async fn attempt(
        &self,
        key: u64,
        change: &impl Fn(&Value) -> Option<Value>,
    ) -> Result<std::result::Result<Value, usize>> {
        let (ballot, latest) = self.query(key).await?;
        let changed = change(&latest.value);
        if changed.is_none() && self.twists.has(SkipsUnchanged) {
            return Ok(Ok(latest.value));
        }
        let version = match (self.twists.has(Paxos), &changed) {
            (true, _) => ballot,
            (false, None) => latest.version,
            (false, Some(_)) if self.twists.has(SharedTimestamps) => {
                (latest.version.0 + 1, number(&self.node))
            }
            (false, Some(_)) => self.next_version(key, latest.version.0)?,
        };
        let value = changed.unwrap_or_else(|| latest.value.clone());
        let registers = self.ask_nodes(key, Request::Store { key, version, value }).await;
        Ok(if self.is_majority(&registers) { Ok(latest.value) } else { Err(registers.len()) })
    }

    /// The first phase. Returns its ballot, and the latest register among a majority's replies.
    async fn query(&self, key: u64) -> Result<(Version, Register)> {
        for _ in 0..if self.twists.has(Retries) { 3 } else { 1 } {
            let ballot = if self.twists.has(Paxos) { self.next_version(key, 0)? } else { (0, 0) };
            let mut registers = self.ask_nodes(key, Request::Query { key, ballot }).await;
            if self.is_majority(&registers) {
                if !self.twists.has(LastReplyWins) {
                    registers.reverse();
                }
                let latest = registers.into_iter().max_by_key(|register| register.version);
                return Ok((ballot, latest.expect("a majority is not empty")));
            }
            if self.twists.has(Retries) {
                pause(self.node.random_range(1..=50)).await;
            }
        }
        Err(Error::new(ErrorCode::TemporarilyUnavailable, "no majority"))
    }

    /// A version that this node has never used, with a counter above `seen` and above the promises of its peers.
    fn next_version(&self, key: u64, seen: u64) -> Result<Version> {
        let mut state = self.state.lock();
        let register = state.registers.get(&key).filter(|_| !self.twists.has(IgnoresOwnPromise));
        let promised = register.map(|register| register.promised);
        let promised = promised.filter(|(_, node)| *node != number(&self.node)).unwrap_or_default();
        let counter = state.counters.entry(key).or_default();
        *counter = seen.max(promised.0).max(*counter) + 1;
        let version = (*counter, number(&self.node));
        self.node.disk().save(&*state)?;
        Ok(version)
    }

    /// The registers of the nodes that grant a request, until a majority has, a node rejects it, or time runs out.
    async fn ask_nodes(&self, key: u64, request: Request) -> Vec<Register> {
        if self.twists.has(OneWayMessages) {
            return self.ask_with_one_way_messages(key, request).await;
        }
        let mut replies = self.node.rpc_peers(&request, PHASE_TIMEOUT);
        let (mut reply, mut registers) = (self.answer_peer(request), vec![]);
        loop {
            match reply {
                Ok(Response::Granted { register }) => registers.push(register),
                Ok(Response::Rejected { promised }) => {
                    if !self.twists.has(IgnoresRejections) {
                        let _ = self.next_version(key, promised.0);
                    }
                    return registers;
                }
                _ => {}
            }
            if self.is_majority(&registers) {
                return registers;
            }
            let Some((_, next)) = replies.next().await else { return registers };
            reply = next;
        }
    }

    /// Like [`ask_nodes`](Self::ask_nodes), but keeps waiting after a rejection.
    async fn ask_with_one_way_messages(&self, key: u64, request: Request) -> Vec<Register> {
        let mut answers = self.answers.subscribe();
        for peer in self.node.peers() {
            self.node.send(peer, &Request::Ask { request: Box::new(request.clone()) });
        }
        if let Ok(own) = self.answer_peer(request.clone()) {
            let _ = self.answers.send((self.node.id().to_owned(), request.clone(), own));
        }

        let deadline = Instant::now() + PHASE_TIMEOUT;
        let mut voters = BTreeSet::new();
        let mut registers = vec![];
        while !self.is_majority(&registers)
            && let Ok(Ok((node, asked, response))) = timeout_at(deadline, answers.recv()).await
        {
            match response {
                _ if !self.is_same_request(&asked, &request) => {}
                Response::Granted { register } if voters.insert(node) => registers.push(register),
                Response::Rejected { promised } => drop(self.next_version(key, promised.0)),
                _ => {}
            }
        }
        registers
    }

    fn is_same_request(&self, one: &Request, other: &Request) -> bool {
        match (one, other) {
            (Request::Query { key, .. }, Request::Query { key: other_key, .. })
                if self.twists.has(CountsLateReplies) =>
            {
                key == other_key
            }
            _ => one == other,
        }
    }

    fn is_majority(&self, registers: &[Register]) -> bool {
        let nodes = self.node.peers().len() + 1;
        match registers.len() {
            count if self.twists.has(WaitsForAll) => count == nodes,
            count if self.twists.has(MinoritySuffices) => count >= nodes / 2,
            count if self.twists.has(HalfSuffices) => count >= nodes.div_ceil(2),
            count => count > nodes / 2,
        }
    }

    /// In ABD, every ballot is zero, so nothing is rejected.
    fn answer_peer(&self, request: Request) -> Result<Response> {
        let mut state = self.state.lock();
        let (key, ballot, stored) = match request {
            Request::Query { key, ballot } => (key, ballot, None),
            Request::Store { key, version, value } => {
                let ballot = if self.twists.has(Paxos) { version } else { (0, 0) };
                (key, ballot, Some((version, value)))
            }
            _ => return Err(Error::new(ErrorCode::NotSupported, "not a peer's request")),
        };
        let register = state.registers.entry(key).or_default();
        if ballot < register.promised {
            return Ok(Response::Rejected { promised: register.promised });
        }
        register.promised = ballot;
        if let Some((version, value)) = stored
            && (version >= register.version || self.twists.has(AlwaysOverwrites))
        {
            (register.version, register.value) = (version, value);
        }
        let register = register.clone();
        self.node.disk().save(&*state)?;
        Ok(Response::Granted { register })
    }
}
