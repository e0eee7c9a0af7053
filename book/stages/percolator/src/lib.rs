//! Atomic commit, part 3: a transaction reads from a snapshot, and locks only the keys that it writes.
//!
//! The data is a set of lists. Each list acts as a replicated shard, with its own key in the key-value service lin-kv.
//! The service can update only one key atomically, but a transaction must update all of its keys or none.
//!
//! - `coordinator.rs` has the protocol. Read it first.
//! - `participant.rs` has the rules for one key.
//! - `record.rs` has the commit record, which decides a transaction's outcome.
//! - `lists.rs` has the transactions.
//! - `services.rs` calls lin-kv and the timestamp service lin-tso. `backoff.rs` adds delays between retries.
//!
//! The design follows Percolator (Peng and Dabek, OSDI 2010). However, Percolator has no separate commit record. It
//! picks one of the transaction's keys as the *primary*, and stores the outcome with that key.

mod backoff;
mod coordinator;
mod lists;
mod participant;
mod record;
mod services;

use common::{Handler, Node, Result, View};
use serde::{Deserialize, Serialize};

use crate::coordinator::Coordinator;
use crate::lists::Txn;
pub use crate::lists::{Append, Operation, Read};

pub struct Server {
    coordinator: Coordinator,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Txn },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Txn },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { coordinator: Coordinator::new(node) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => Ok(Response::TxnOk { txn: self.coordinator.run(txn).await }),
        }
    }

    fn show(&self, view: &mut View) {
        self.coordinator.show(view);
    }
}
