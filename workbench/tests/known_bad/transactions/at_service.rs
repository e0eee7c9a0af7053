//! Transactions on keys that are stored in a key-value service.

use std::time::Duration;

use common::{Error, ErrorCode, Handler, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use super::{Request, Response, State, Step, execute_all};

/// Stores all keys as one value in lin-kv. On a conflict, it retries if `RETRIES` is set, and otherwise aborts.
pub struct InLinKv<const RETRIES: bool> {
    node: Node,
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum ServiceRequest<'a> {
    Read { key: &'static str },
    Cas { key: &'static str, from: &'a State, to: &'a State, create_if_not_exists: bool },
}

#[derive(Deserialize)]
struct Answer {
    #[serde(default)]
    value: State,
}

impl<const RETRIES: bool> Handler for InLinKv<RETRIES> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        InLinKv { node }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let Request::Txn { txn } = request else { return Ok(Response::WritesOk) };
        loop {
            match self.run(&txn).await {
                Err(error) if RETRIES && error.code == ErrorCode::TxnConflict => {}
                outcome => return outcome.map(|txn| Response::TxnOk { txn }),
            }
        }
    }
}

impl<const RETRIES: bool> InLinKv<RETRIES> {
    async fn run(&self, txn: &[Step]) -> Result<Vec<Step>> {
        const KEY: &str = "all";
        const TIMEOUT: Duration = Duration::from_secs(1);
        let read: Result<Answer> =
            self.node.rpc("lin-kv", &ServiceRequest::Read { key: KEY }, TIMEOUT).await;
        let from = match read {
            Ok(answer) => answer.value,
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => State::new(),
            Err(error) => return Err(error),
        };
        let mut to = from.clone();
        let txn = execute_all(&mut to, txn);
        let cas =
            ServiceRequest::Cas { key: KEY, from: &from, to: &to, create_if_not_exists: true };
        match self.node.rpc::<Json>("lin-kv", &cas, TIMEOUT).await {
            Ok(_) => Ok(txn),
            Err(error) if error.code == ErrorCode::PreconditionFailed => {
                Err(Error::new(ErrorCode::TxnConflict, "another transaction came first"))
            }
            Err(error) => Err(error),
        }
    }
}

/// Like [`InLinKv`], and also requests 20 timestamps for each transaction, which it doesn't use.
pub struct WastesTimestamps(InLinKv<true>);

impl Handler for WastesTimestamps {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        WastesTimestamps(InLinKv::init(node))
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        for _ in 0..20 {
            let node = self.0.node.clone();
            self.0.node.spawn(async move {
                _ = node
                    .rpc::<Json>("lin-tso", &json!({"type": "ts"}), Duration::from_secs(1))
                    .await;
            });
        }
        self.0.handle(request).await
    }
}
