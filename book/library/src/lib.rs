//! A linearizable key-value store built on the OmniPaxos library. The library decides the order of the commands, but
//! does no I/O. This file gives the library a clock and a network, and `storage.rs` gives it a disk.

pub mod kv;
mod storage;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use kv::{Kv, Operation, Response};
use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry, NoSnapshot};
use omnipaxos::util::{LogEntry, NodeId};
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use storage::DiskStorage;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

/// The library counts time in ticks of this length.
const TICK: Duration = Duration::from_millis(50);
/// How often, in ticks, the library checks that its leader is alive and resends unacknowledged messages.
const TIMEOUT_TICKS: u64 = 6;
/// How long a request waits for its command to be decided.
const DECISION_TIMEOUT: Duration = Duration::from_secs(1);

pub struct Server {
    node: Node,
    /// The names of all nodes, sorted. The library numbers nodes from 1, so `names[0]` has the ID 1.
    names: Vec<String>,
    state: Mutex<State>,
}

struct State {
    paxos: OmniPaxos<Command, DiskStorage>,
    kv: Kv,
    /// How many entries of the log have been applied.
    applied: usize,
    /// The commands executed so far, to skip duplicates: a duplicated message can put a command into the log twice.
    executed: BTreeSet<CommandId>,
    /// The ID of the last command that this node proposed.
    last_id: CommandId,
    waiting: BTreeMap<CommandId, oneshot::Sender<Result<Response>>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct CommandId {
    /// The node that proposed the command.
    node: NodeId,
    /// How many times that node had started. Without this field, a restarted node would reuse the IDs in the log.
    incarnation: u64,
    /// Counts the commands of that incarnation.
    sequence: u64,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Command {
    id: CommandId,
    operation: Operation,
}

impl Entry for Command {
    type Snapshot = NoSnapshot;
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Paxos {
        message: Box<Message<Command>>,
    },
    #[serde(untagged)]
    Client(Operation),
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        // This fails if a subscriber is already installed, which is fine: simulated nodes share one process.
        let _ = tracing_subscriber::fmt().with_writer(std::io::stderr).try_init();

        let mut names = [node.peers(), &[node.id().to_owned()]].concat();
        names.sort();
        let pid = 1 + names.iter().take_while(|name| *name != node.id()).count() as NodeId;
        let nodes = (1..=names.len() as NodeId).collect();
        let cluster = ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None };
        let server = ServerConfig {
            pid,
            election_tick_timeout: TIMEOUT_TICKS,
            resend_message_tick_timeout: TIMEOUT_TICKS,
            ..ServerConfig::default()
        };
        let storage = DiskStorage::open(node.clone());
        let last_id = CommandId { node: pid, incarnation: storage.incarnation(), sequence: 0 };
        let paxos = cluster.build_for_server(server, storage);
        let paxos = paxos.expect("a cluster of at least two nodes");
        let (kv, executed, waiting) = Default::default();
        let state = State { paxos, kv, applied: 0, executed, last_id, waiting };
        Server { node, names, state: Mutex::new(state) }
    }

    fn start(self: Arc<Self>) {
        self.node.clone().spawn(async move {
            loop {
                sleep(TICK).await;
                self.drive(|state| state.paxos.tick());
            }
        });
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Client(operation) => self.propose(operation).await,
            Request::Paxos { message } => {
                self.drive(|state| state.paxos.handle_incoming(*message));
                Ok(Response::PaxosOk)
            }
        }
    }

    /// Unwraps `{"type":"paxos","message":{"BLE":{"msg":{"Request":{…}}}}}` to `{"type":"Request",…}`.
    fn describe(body: &str) -> Option<Value> {
        let body: Value = body.parse().ok()?;
        let envelope = body["message"].as_object()?.values().next()?;
        let (kind, content) = envelope["msg"].as_object()?.iter().next()?;
        let mut description =
            if content.is_object() { content.clone() } else { json!({"content": content}) };
        description["type"] = json!(kind);
        Some(description)
    }
}

impl Server {
    async fn propose(&self, operation: Operation) -> Result<Response> {
        let (sender, response) = oneshot::channel();
        let id = self.drive(|state| {
            state.last_id.sequence += 1;
            let id = state.last_id;
            state.waiting.insert(id, sender);
            state.paxos.append(Command { id, operation }).expect("no change of membership");
            id
        });
        if let Ok(Ok(response)) = timeout(DECISION_TIMEOUT, response).await {
            return response;
        }
        self.state.lock().waiting.remove(&id);
        // The command may still be decided later, so return `Timeout`, which means that the outcome is unknown.
        Err(Error::new(ErrorCode::Timeout, "the command was not decided in time"))
    }

    /// Calls `input` on the state. Then sends the library's outgoing messages, and applies any newly decided entries.
    fn drive<T>(&self, input: impl FnOnce(&mut State) -> T) -> T {
        let state = &mut *self.state.lock();
        let result = input(state);
        let mut messages = vec![];
        state.paxos.take_outgoing_messages(&mut messages);
        for message in messages {
            let receiver = &self.names[message.get_receiver() as usize - 1];
            self.node.send(receiver, &Request::Paxos { message: Box::new(message) });
        }
        for entry in state.paxos.read_decided_suffix(state.applied).unwrap_or_default() {
            let LogEntry::Decided(command) = entry else { break };
            self.node.claim(format!("entry {}", state.applied), &command);
            state.apply(command);
        }
        result
    }
}

impl State {
    fn apply(&mut self, Command { id, operation }: Command) {
        tracing::info!(index = self.applied, ?operation, "decided");
        self.applied += 1;
        if self.executed.insert(id) {
            let response = self.kv.apply(operation);
            if let Some(client) = self.waiting.remove(&id) {
                // The request may have timed out just now.
                let _ = client.send(response);
            }
        }
    }
}
