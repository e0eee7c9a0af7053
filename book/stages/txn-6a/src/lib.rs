//! Transactions, part 6a: one node, which executes one transaction at a time.

use std::collections::BTreeMap;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server {
    registers: Mutex<BTreeMap<u64, Option<u64>>>,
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
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Vec<Operation> },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Server { registers: Mutex::default() }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => Ok(Response::TxnOk { txn: self.execute(txn) }),
        }
    }
}

impl Server {
    /// Executes a transaction, and fills in the values that it reads.
    fn execute(&self, mut txn: Vec<Operation>) -> Vec<Operation> {
        let mut registers = self.registers.lock();
        for (kind, key, value) in &mut txn {
            match kind {
                Kind::Read => *value = registers.get(key).copied().flatten(),
                Kind::Write => {
                    registers.insert(*key, *value);
                }
            }
        }
        txn
    }
}
