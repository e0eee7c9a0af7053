//! Atomic commit, part 1: a transaction locks its keys, and its coordinator decides the outcome.
//!
//! The data is a set of lists. Each list acts as a replicated shard, with its own key in the key-value service lin-kv.
//! The service can update only one key atomically, but a transaction must update all of its keys or none.
//!
//! - `coordinator.rs` has the protocol. Read it first.
//! - `participant.rs` has the rules for one key.
//! - `log.rs` has what a coordinator must remember after a crash.
//! - `lists.rs` has the transactions.
//! - `services.rs` calls lin-kv and the timestamp service lin-tso. `backoff.rs` adds delays between retries.

mod backoff;
mod coordinator;
mod lists;
mod log;
mod participant;
mod services;

use std::sync::Arc;

use common::{Handler, Node, Result, View};
use serde::{Deserialize, Serialize};

use crate::coordinator::Coordinator;
use crate::lists::Txn;
pub use crate::lists::{Append, Operation, Read};

pub struct Server {
    node: Node,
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
        Server { coordinator: Coordinator::new(node.clone()), node }
    }

    /// Finishes the transactions that a crash interrupted.
    fn start(self: Arc<Self>) {
        for (id, entry) in self.coordinator.unfinished() {
            let server = self.clone();
            self.node.spawn(async move { server.coordinator.recover(id, entry).await });
        }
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
