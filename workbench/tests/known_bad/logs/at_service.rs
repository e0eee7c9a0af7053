//! Logs in lin-kv: a list for each key, or a cell for each message.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use common::{ErrorCode, Handler, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::logs::{Commits, Request, Response};

const SERVICE: &str = "lin-kv";
const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Deserialize)]
struct Answer {
    value: Option<Json>,
}

/// Sends a request to the service. Returns the reply's value, or null for a missing key.
async fn call_service(node: &Node, body: &impl Serialize) -> Result<Json> {
    match node.rpc::<Answer>(SERVICE, body, TIMEOUT).await {
        Ok(answer) => Ok(answer.value.unwrap_or_default()),
        Err(error) if error.code == ErrorCode::KeyDoesNotExist => Ok(Json::Null),
        Err(error) => Err(error),
    }
}

async fn read(node: &Node, key: &str) -> Result<Json> {
    call_service(node, &json!({"type": "read", "key": key})).await
}

/// Writes `to` if the value is `from`. Returns whether it wrote.
async fn compare_and_set(node: &Node, key: &str, from: &Json, to: &Json) -> Result<bool> {
    let body =
        json!({"type": "cas", "key": key, "from": from, "to": to, "create_if_not_exists": true});
    match call_service(node, &body).await {
        Ok(_) => Ok(true),
        Err(error) if error.code == ErrorCode::PreconditionFailed => Ok(false),
        Err(error) => Err(error),
    }
}

/// Handles committed offsets, which are also stored in the service. The last write wins.
async fn committed(node: &Node, request: &Request) -> Result<Response> {
    let name = |key: &String| format!("{key}/committed");
    match request {
        Request::CommitOffsets { offsets } => {
            for (key, offset) in offsets {
                call_service(node, &json!({"type": "write", "key": name(key), "value": offset}))
                    .await?;
            }
            Ok(Response::CommitOffsetsOk)
        }
        Request::ListCommittedOffsets { keys } => {
            let mut offsets = Commits::new();
            for key in keys {
                let offset = read(node, &name(key)).await?.as_i64();
                offsets.extend(offset.map(|offset| (key.clone(), offset)));
            }
            Ok(Response::ListCommittedOffsetsOk { offsets })
        }
        _ => unreachable!("the server answers the others"),
    }
}

/// How a server writes to the lists.
pub trait ListWriting: Send + Sync + 'static {
    /// Whether it uses compare-and-set instead of a plain write.
    const COMPARES: bool;
}

pub struct Compares;
impl ListWriting for Compares {
    const COMPARES: bool = true;
}

/// Reads a list, appends a message, and writes the result.
pub struct WritesBlindly;
impl ListWriting for WritesBlindly {
    const COMPARES: bool = false;
}

/// Stores each log as a list under its key.
pub struct Lists<W> {
    node: Node,
    writing: PhantomData<W>,
}

impl<W: ListWriting> Handler for Lists<W> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Lists { node, writing: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match &request {
            Request::Send { key, msg } => loop {
                let old = read(&self.node, key).await?;
                let mut list = old.as_array().cloned().unwrap_or_default();
                let offset = list.len();
                list.push(msg.clone());
                let is_written = if W::COMPARES {
                    compare_and_set(&self.node, key, &old, &json!(list)).await?
                } else {
                    call_service(&self.node, &json!({"type": "write", "key": key, "value": list}))
                        .await?;
                    true
                };
                if is_written {
                    return Ok(Response::SendOk { offset });
                }
            },
            Request::Poll { offsets } => {
                let mut msgs = BTreeMap::new();
                for (key, from) in offsets {
                    let list = read(&self.node, key).await?;
                    let list = list.as_array().cloned().unwrap_or_default().into_iter();
                    msgs.insert(key.clone(), list.enumerate().skip(*from).collect());
                }
                Ok(Response::PollOk { msgs })
            }
            _ => committed(&self.node, &request).await,
        }
    }
}

/// Stores each message in its own cell, numbered by a counter. Polls skip cells that are still
/// empty.
pub struct Cells {
    node: Node,
}

impl Handler for Cells {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Cells { node }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match &request {
            Request::Send { key, msg } => loop {
                let next = read(&self.node, key).await?;
                let offset = next.as_u64().unwrap_or(0);
                if compare_and_set(&self.node, key, &next, &json!(offset + 1)).await? {
                    // Delay the write, so that later writes can overtake it.
                    let pause = self.node.random_range(0..100);
                    tokio::time::sleep(Duration::from_millis(pause)).await;
                    let cell = format!("{key}/{offset}");
                    call_service(&self.node, &json!({"type": "write", "key": cell, "value": msg}))
                        .await?;
                    return Ok(Response::SendOk { offset: offset as usize });
                }
            },
            Request::Poll { offsets } => {
                let mut msgs = BTreeMap::new();
                for (key, from) in offsets {
                    let end = read(&self.node, key).await?.as_u64().unwrap_or(0) as usize;
                    let mut log = vec![];
                    for offset in *from..end {
                        let message = read(&self.node, &format!("{key}/{offset}")).await?;
                        if !message.is_null() {
                            log.push((offset, message));
                        }
                    }
                    msgs.insert(key.clone(), log);
                }
                Ok(Response::PollOk { msgs })
            }
            _ => committed(&self.node, &request).await,
        }
    }
}
