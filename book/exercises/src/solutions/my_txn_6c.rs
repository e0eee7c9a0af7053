//! Transactions, part 6c: sends all writes of a transaction on at once.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// How long a try waits for its acknowledgement.
const RPC_LIMIT: Duration = Duration::from_secs(1);
/// The longest pause after a try that failed.
const PAUSE: Duration = Duration::from_millis(500);

pub struct Server {
    node: Node,
    store: Mutex<Store>,
}

/// What this node knows.
#[derive(Default)]
struct Store {
    /// The latest time of all writes so far. Times are counted, not measured.
    time: u64,
    /// The last write to each key.
    registers: BTreeMap<u64, Write>,
}

/// A write. The greater of two is the later one, on every node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Write {
    /// All writes of a transaction have the same time.
    time: u64,
    /// The node that it was sent to by a client.
    node: String,
    /// Its place in the transaction.
    place: usize,
    key: u64,
    value: Option<u64>,
}

/// A read or a write of a key, with the value that is written or has been read.
type Operation = (Kind, u64, Option<u64>);

#[derive(Serialize, Deserialize)]
pub enum Kind {
    #[serde(rename = "r")]
    Read,
    #[serde(rename = "w")]
    Write,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Vec<Operation> },
    /// What nodes send each other.
    Copy { writes: Vec<Write> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Vec<Operation> },
    CopyOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, store: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => Ok(Response::TxnOk { txn: self.carry_out(txn) }),
            Request::Copy { writes } => {
                let mut store = self.store.lock();
                writes.into_iter().for_each(|write| store.apply(write));
                Ok(Response::CopyOk)
            }
        }
    }
}

impl Server {
    fn carry_out(&self, mut txn: Vec<Operation>) -> Vec<Operation> {
        let mut store = self.store.lock();
        let time = store.time + 1;
        let mut writes = vec![];
        for (place, (kind, key, value)) in txn.iter_mut().enumerate() {
            match kind {
                Kind::Read => *value = store.registers.get(key).and_then(|write| write.value),
                Kind::Write => {
                    let node = self.node.id().to_owned();
                    let write = Write { time, node, place, key: *key, value: *value };
                    store.apply(write.clone());
                    writes.push(write);
                }
            }
        }
        if !writes.is_empty() {
            for peer in self.node.peers() {
                self.node.spawn(deliver(self.node.clone(), peer.clone(), writes.clone()));
            }
        }
        txn
    }
}

impl Store {
    /// Keeps a write, unless there has been a later one to the same key.
    fn apply(&mut self, write: Write) {
        self.time = self.time.max(write.time);
        if self.registers.get(&write.key) < Some(&write) {
            self.registers.insert(write.key, write);
        }
    }
}

/// Sends `peer` the writes of a transaction, and retries until they are acknowledged.
async fn deliver(node: Node, peer: String, writes: Vec<Write>) {
    let request = Request::Copy { writes };
    while node.rpc::<Response>(&peer, &request, RPC_LIMIT).await.is_err() {
        sleep(node.random_range(PAUSE / 2..=PAUSE)).await;
    }
}
