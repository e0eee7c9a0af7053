//! Wrong on purpose: stage 6b with timestamps from the wall clock instead of a Lamport clock.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// How long to wait for an acknowledgement.
const RPC_TIMEOUT: Duration = Duration::from_secs(1);
/// The longest delay before a retry.
const MAX_BACKOFF: Duration = Duration::from_millis(500);

pub struct Server {
    node: Node,
    replica: Mutex<Replica>,
}

/// This node's copy of the data.
#[derive(Default)]
struct Replica {
    /// The last write to each key.
    registers: BTreeMap<u64, Write>,
}

/// A write. Every node orders writes the same way: by `timestamp`, then `node`, then `index`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Write {
    /// All writes of a transaction have the same timestamp.
    timestamp: u64,
    /// The node that executed the transaction.
    node: String,
    /// The write's position in the transaction.
    index: usize,
    key: u64,
    value: Option<u64>,
}

/// One step of a transaction: `(kind, key, value)`. For a read, the server fills in the value.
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
    // Sent between nodes.
    Replicate { write: Write },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Vec<Operation> },
    ReplicateOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, replica: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => Ok(Response::TxnOk { txn: self.execute(txn) }),
            Request::Replicate { write } => {
                self.replica.lock().apply(write);
                Ok(Response::ReplicateOk)
            }
        }
    }
}

impl Server {
    /// Executes a transaction, and fills in the values that it reads.
    fn execute(&self, mut txn: Vec<Operation>) -> Vec<Operation> {
        let mut replica = self.replica.lock();
        let timestamp = SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_micros() as u64;
        for (index, (kind, key, value)) in txn.iter_mut().enumerate() {
            match kind {
                Kind::Read => *value = replica.registers.get(key).and_then(|write| write.value),
                Kind::Write => {
                    let node = self.node.id().to_owned();
                    let write = Write { timestamp, node, index, key: *key, value: *value };
                    replica.apply(write.clone());
                    for peer in self.node.peers() {
                        self.node.spawn(deliver(self.node.clone(), peer.clone(), write.clone()));
                    }
                }
            }
        }
        txn
    }
}

impl Replica {
    /// Applies a write, unless its key already has a later write: the last write wins.
    fn apply(&mut self, write: Write) {
        if self.registers.get(&write.key) < Some(&write) {
            self.registers.insert(write.key, write);
        }
    }
}

/// Sends `peer` a write, and retries until it is acknowledged.
async fn deliver(node: Node, peer: String, write: Write) {
    let request = Request::Replicate { write };
    while node.rpc::<Response>(&peer, &request, RPC_TIMEOUT).await.is_err() {
        sleep(node.random_range(MAX_BACKOFF / 2..=MAX_BACKOFF)).await;
    }
}
