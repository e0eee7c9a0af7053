//! Solutions to causal broadcast. Unlike the stage, a node pulls what it is missing, so no value has to wait.

use std::collections::BTreeMap;
use std::sync::Arc;

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};

use super::Table;
use super::design::{RPC_TIMEOUT, Twists, pause, twisted};
use Twist::*;

pub fn add(table: &mut Table) {
    let node = twisted::<Puller, Twist>;
    table.challenge("causal-broadcast");
    table.right("pulls all that it is missing", node(&[]));
    table.right("pulls 50 values at a time, in the order of their delivery", node(&[Prefix(50)]));
}

/// A server that only a long backlog exposes.
pub fn with_limited_batches() -> Program {
    twisted::<Puller, Twist>(&[PerOrigin(50)])
}

/// What limits a reply.
#[derive(Clone, Copy, PartialEq)]
enum Twist {
    Prefix(usize),
    /// A reply can then have a value without its dependencies.
    PerOrigin(usize),
}

/// How many values from each origin a node has delivered.
type VersionVector = BTreeMap<String, usize>;

#[derive(Clone, Serialize, Deserialize)]
struct Entry {
    origin: String,
    /// How many values from the same origin precede this one.
    position: usize,
    message: u64,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Broadcast { message: u64 },
    Read,
    Pull { known: VersionVector },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[expect(clippy::enum_variant_names, reason = "the protocol's names")]
enum Response {
    BroadcastOk,
    ReadOk { messages: Vec<u64> },
    PullOk { entries: Vec<Entry> },
}

struct Puller {
    node: Node,
    twists: Twists<Twist>,
    log: Mutex<Log>,
}

#[derive(Default)]
struct Log {
    /// In the order of their delivery.
    entries: Vec<Entry>,
    known: VersionVector,
}

impl Log {
    fn deliver(&mut self, entry: Entry) {
        if entry.position == count(&self.known, &entry.origin) {
            self.known.insert(entry.origin.clone(), entry.position + 1);
            self.entries.push(entry);
        }
    }
}

fn count(known: &VersionVector, origin: &str) -> usize {
    known.get(origin).copied().unwrap_or(0)
}

impl Handler for Puller {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Puller { node, twists: Twists::of_this_node(), log: Mutex::default() }
    }

    fn start(self: Arc<Self>) {
        for peer in self.node.peers() {
            self.node.spawn(self.clone().pull_from(peer.clone()));
        }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let mut log = self.log.lock();
        Ok(match request {
            Request::Broadcast { message } => {
                let origin = self.node.id().to_owned();
                let position = count(&log.known, &origin);
                log.deliver(Entry { origin, position, message });
                Response::BroadcastOk
            }
            Request::Read => Response::ReadOk {
                messages: log.entries.iter().map(|entry| entry.message).collect(),
            },
            Request::Pull { known } => Response::PullOk { entries: self.batch(&log, &known) },
        })
    }
}

impl Puller {
    async fn pull_from(self: Arc<Self>, peer: String) {
        loop {
            pause(200).await;
            let request = Request::Pull { known: self.log.lock().known.clone() };
            if let Ok(Response::PullOk { entries }) =
                self.node.rpc(&peer, &request, RPC_TIMEOUT).await
            {
                entries.into_iter().for_each(|entry| self.log.lock().deliver(entry));
            }
        }
    }

    /// The entries for a peer that has delivered `known`.
    fn batch(&self, log: &Log, known: &VersionVector) -> Vec<Entry> {
        let mut batch = log.entries.clone();
        batch.retain(|entry| entry.position >= count(known, &entry.origin));
        match self.twists.find(Some) {
            Some(Prefix(limit)) => batch.truncate(limit),
            Some(PerOrigin(limit)) => {
                batch.retain(|entry| entry.position < count(known, &entry.origin) + limit);
            }
            None => {}
        }
        batch
    }
}
