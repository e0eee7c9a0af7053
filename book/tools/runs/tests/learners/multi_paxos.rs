//! A correct Multi-Paxos. Any node may lead: it recovers each slot from a majority's promises.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout};

use super::design::{RPC_TIMEOUT, pause};
use super::machine::{Command, Lists, Txn, apply};

const HEARTBEAT_MILLIS: u64 = 60;
const SHORTEST_TIMEOUT: Duration = Duration::from_millis(300);

/// A counter, and the proposer.
type Ballot = (u64, String);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Txn },
    Propose { command: Command },
    Peer { ballot: Ballot, message: Message },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Message {
    Prepare {
        first_slot: usize,
    },
    Promise {
        accepted: Vec<(usize, (Ballot, Command))>,
    },
    /// An `Accept` without commands is a heartbeat.
    Accept {
        commands: Vec<(usize, Command)>,
    },
    Accepted {
        slots: Vec<usize>,
    },
    Preempted,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Txn },
    PeerOk,
}

pub struct Server {
    node: Node,
    replica: Mutex<Replica>,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { replica: Mutex::new(Replica::new(node.clone())), node }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                self.replica.lock().tick();
                pause(self.node.random_range(HEARTBEAT_MILLIS / 2..=HEARTBEAT_MILLIS)).await;
            }
        });
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => {
                let command = Command { id: self.node.random_range(1..1 << 53), txn, oldest: None };
                let (_, leader) = self.replica.lock().acceptor.promised.clone();
                if !self.node.peers().contains(&leader) {
                    return self.propose(command).await;
                }
                let reply =
                    self.node.rpc(&leader, &Request::Propose { command }, RPC_TIMEOUT).await;
                reply.map_err(|_| unknown_outcome())
            }
            Request::Propose { command } => self.propose(command).await,
            Request::Peer { ballot, message } => {
                self.replica.lock().receive(src, ballot, message);
                Ok(Response::PeerOk)
            }
        }
    }
}

impl Server {
    async fn propose(&self, command: Command) -> Result<Response> {
        let (client, result) = oneshot::channel();
        self.replica.lock().propose(command, client);
        match timeout(RPC_TIMEOUT, result).await {
            Ok(Ok(txn)) => Ok(Response::TxnOk { txn }),
            _ => Err(unknown_outcome()),
        }
    }
}

/// Every error is indefinite, because a duplicate of a rejected request may still succeed.
fn unknown_outcome() -> Error {
    Error::new(ErrorCode::Timeout, "outcome unknown")
}

#[derive(Default, Serialize, Deserialize)]
struct Acceptor {
    promised: Ballot,
    accepted: BTreeMap<usize, (Ballot, Command)>,
}

/// The node's role as a proposer. It is `Idle` unless the promised ballot is the node's own.
enum Phase {
    Idle,
    /// The peers that have promised, and the proposal with the highest ballot for each slot.
    Preparing(BTreeSet<String>, BTreeMap<usize, (Ballot, Command)>),
    /// The slots that are not applied yet, with the peers that have accepted each.
    Leading(BTreeMap<usize, (Command, BTreeSet<String>)>),
}

struct Replica {
    node: Node,
    acceptor: Acceptor,
    phase: Phase,
    deadline: Instant,
    applied: usize,
    lists: Lists,
    /// Both maps are keyed by command ID.
    results: BTreeMap<u64, Txn>,
    clients: BTreeMap<u64, oneshot::Sender<Txn>>,
}

impl Replica {
    fn new(node: Node) -> Replica {
        let mut replica = Replica {
            acceptor: node.disk().load().unwrap().unwrap_or_default(),
            node,
            phase: Phase::Idle,
            deadline: Instant::now(),
            applied: 0,
            lists: Lists::new(),
            results: BTreeMap::new(),
            clients: BTreeMap::new(),
        };
        replica.postpone_takeover();
        replica
    }

    fn postpone_takeover(&mut self) {
        self.deadline =
            Instant::now() + self.node.random_range(SHORTEST_TIMEOUT..=2 * SHORTEST_TIMEOUT);
    }

    fn send(&self, peer: &str, message: Message) {
        self.node.send(peer, &Request::Peer { ballot: self.acceptor.promised.clone(), message });
    }

    fn promise(&mut self, ballot: Ballot, phase: Phase) {
        (self.acceptor.promised, self.phase) = (ballot, phase);
        self.node.disk().save(&self.acceptor).unwrap();
        self.postpone_takeover();
    }

    fn accept(&mut self, commands: Vec<(usize, Command)>) {
        if !commands.is_empty() {
            let Acceptor { promised, accepted } = &mut self.acceptor;
            accepted
                .extend(commands.into_iter().map(|(slot, new)| (slot, (promised.clone(), new))));
            self.node.disk().save(&self.acceptor).unwrap();
        }
    }

    fn accepted_from(&self, slot: usize) -> impl Iterator<Item = (usize, (Ballot, Command))> {
        self.acceptor.accepted.range(slot..).map(|(slot, proposal)| (*slot, proposal.clone()))
    }

    fn tick(&mut self) {
        if matches!(self.phase, Phase::Leading(_)) {
            self.replicate();
        } else if Instant::now() >= self.deadline {
            let ballot = (self.acceptor.promised.0 + 1, self.node.id().to_owned());
            let own = self.accepted_from(self.applied).collect();
            self.promise(ballot, Phase::Preparing(BTreeSet::new(), own));
            for peer in self.node.peers() {
                self.send(peer, Message::Prepare { first_slot: self.applied });
            }
        }
    }

    fn receive(&mut self, peer: &str, ballot: Ballot, message: Message) {
        if ballot < self.acceptor.promised {
            return self.send(peer, Message::Preempted);
        }
        if ballot > self.acceptor.promised {
            self.promise(ballot, Phase::Idle);
        }
        match (message, &mut self.phase) {
            (Message::Prepare { first_slot }, _) => {
                self.send(
                    peer,
                    Message::Promise { accepted: self.accepted_from(first_slot).collect() },
                );
            }
            (Message::Promise { accepted }, Phase::Preparing(peers, highest)) => {
                for (slot, proposal) in accepted {
                    if highest.get(&slot).is_none_or(|(ballot, _)| *ballot < proposal.0) {
                        highest.insert(slot, proposal);
                    }
                }
                peers.insert(peer.to_owned());
                if is_majority(&self.node, peers) {
                    let highest = std::mem::take(highest);
                    self.take_over(highest);
                }
            }
            (Message::Accept { commands }, _) => {
                let slots = commands.iter().map(|(slot, _)| *slot).collect();
                self.accept(commands);
                self.postpone_takeover();
                self.send(peer, Message::Accepted { slots });
            }
            (Message::Accepted { slots }, Phase::Leading(open)) => {
                for slot in slots {
                    open.entry(slot).and_modify(|(_, peers)| peers.extend([peer.to_owned()]));
                }
                self.apply_chosen();
            }
            _ => {}
        }
    }

    /// Re-proposes the commands that the promises reported, and fills the gaps with no-ops.
    fn take_over(&mut self, mut highest: BTreeMap<usize, (Ballot, Command)>) {
        let end = highest.last_key_value().map_or(0, |(slot, _)| slot + 1);
        let command = |slot| (slot, highest.remove(&slot).unwrap_or_default().1);
        self.phase = Phase::Leading(BTreeMap::new());
        self.open((self.applied..end).map(command).collect());
    }

    fn propose(&mut self, command: Command, client: oneshot::Sender<Txn>) {
        if let Phase::Leading(open) = &self.phase {
            self.clients.insert(command.id, client);
            self.open(vec![(self.applied + open.len(), command)]);
        }
    }

    fn open(&mut self, commands: Vec<(usize, Command)>) {
        let Phase::Leading(open) = &mut self.phase else { return };
        open.extend(commands.iter().map(|(slot, new)| (*slot, (new.clone(), BTreeSet::new()))));
        self.accept(commands);
        self.replicate();
    }

    fn replicate(&self) {
        let Phase::Leading(open) = &self.phase else { return };
        for peer in self.node.peers() {
            let missing = open.iter().filter(|(_, (_, peers))| !peers.contains(peer));
            let commands = missing.map(|(slot, (command, _))| (*slot, command.clone())).collect();
            self.send(peer, Message::Accept { commands });
        }
    }

    fn apply_chosen(&mut self) {
        let Phase::Leading(open) = &mut self.phase else { return };
        while let Some(first) =
            open.first_entry().filter(|first| is_majority(&self.node, &first.get().1))
        {
            let (Command { id, txn, .. }, _) = first.remove();
            self.applied += 1;
            let result = self.results.entry(id).or_insert_with(|| apply(&mut self.lists, txn));
            if let Some(client) = self.clients.remove(&id) {
                let _ = client.send(result.clone());
            }
        }
    }
}

/// Whether these peers and the node itself are a majority.
fn is_majority(node: &Node, peers: &BTreeSet<String>) -> bool {
    2 * (peers.len() + 1) > node.peers().len() + 1
}
