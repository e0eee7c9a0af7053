//! A node for the workloads for which the book has no pair of correct and incorrect solutions.

use std::collections::BTreeMap;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Echo { echo: Json },
    Generate,
    Add { delta: Option<i64>, element: Option<Json> },
    Txn { txn: Vec<(String, u64, Json)> },
    Read { key: Option<u64> },
    Write { key: u64, value: Json },
    Cas { key: u64, from: Json, to: Json },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[expect(clippy::enum_variant_names, reason = "the protocol has named them")]
pub enum Response {
    EchoOk { echo: Json },
    GenerateOk { id: u64 },
    AddOk,
    TxnOk { txn: Vec<(String, u64, Json)> },
    ReadOk { value: Json },
    WriteOk,
    CasOk,
}

/// A node that handles every request locally, and never contacts its peers. If `FORGETS` is true,
/// it mishandles every tenth request.
pub struct Alone<const FORGETS: bool>(Mutex<Held>);

#[derive(Default)]
struct Held {
    keys: BTreeMap<u64, Json>,
    /// The sum of a counter, or the elements of a set.
    added: Json,
    requests: u64,
}

impl<const FORGETS: bool> Handler for Alone<FORGETS> {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Alone(Mutex::default())
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let Held { keys, added, requests } = &mut *self.0.lock();
        *requests += 1;
        let forgets = FORGETS && *requests % 10 == 0;
        let held = |keys: &BTreeMap<u64, Json>, key| {
            let missing = || Error::new(ErrorCode::KeyDoesNotExist, "there is no such key");
            keys.get(&key).cloned().ok_or_else(missing)
        };
        Ok(match request {
            Request::Echo { echo } => {
                Response::EchoOk { echo: if forgets { json!("") } else { echo } }
            }
            Request::Generate => Response::GenerateOk { id: *requests - u64::from(forgets) },
            Request::Add { delta, element } => {
                match (delta, added) {
                    _ if forgets => {}
                    (Some(delta), sum) => *sum = json!(sum.as_i64().unwrap_or(0) + delta),
                    (None, Json::Array(set)) => set.extend(element),
                    (None, set) => *set = json!([element]),
                }
                Response::AddOk
            }
            Request::Txn { mut txn } => {
                for (f, key, value) in &mut txn {
                    let held = keys.entry(*key).or_default();
                    match (&**f, held) {
                        ("r", _) if forgets => {}
                        ("r", held) => *value = held.clone(),
                        ("append", Json::Array(list)) => list.push(value.clone()),
                        ("append", held) => *held = json!([value]),
                        (_, held) => *held = value.clone(),
                    }
                }
                Response::TxnOk { txn }
            }
            Request::Read { key: None } => Response::ReadOk { value: added.clone() },
            Request::Read { key: Some(key) } => Response::ReadOk { value: held(keys, key)? },
            Request::Write { .. } if forgets => Response::WriteOk,
            Request::Write { key, value } => {
                keys.insert(key, value);
                Response::WriteOk
            }
            Request::Cas { key, from, to } if held(keys, key)? == from => {
                keys.insert(key, to);
                Response::CasOk
            }
            Request::Cas { .. } => {
                return Err(Error::new(ErrorCode::PreconditionFailed, "it holds another value"));
            }
        })
    }
}
