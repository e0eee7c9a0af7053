//! Atomic commit, part 3: a transaction reads from a snapshot, and locks only the keys that it writes.
//!
//! Each list has its own key in lin-kv, which stands in for a replicated shard. The service updates
//! one key atomically, but a transaction must update all of its keys or none.
//!
//! - `coordinator.rs` has the protocol. Read it first.
//! - `participant.rs` has the rules for one key.
//! - `record.rs` has the commit record, which decides a transaction's outcome.
//! - `lists.rs` has the transactions.
//! - `services.rs` calls lin-kv and lin-tso, and `backoff.rs` spaces out the retries.
//!
//! The design is Percolator's (Peng and Dabek, OSDI 2010), except that Percolator keeps the outcome
//! in the row of one of the transaction's keys, the *primary*.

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
