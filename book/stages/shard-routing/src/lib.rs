//! Sharding: only the owner of a shard serves it, and the other nodes redirect their clients.

use std::collections::BTreeMap;
use std::mem::take;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};

/// Key k belongs to shard k % `SHARDS`.
const SHARDS: usize = 2;

pub struct Server {
    node: Node,
    shards: Mutex<Vec<Shard>>,
}

/// What this node knows about a shard.
struct Shard {
    state: State,
}

enum State {
    Owned(Data),
    /// `owner` is only a hint, because the shard may have moved again.
    Elsewhere {
        owner: String,
    },
}

/// Everything that moves with a shard.
#[derive(Default, Serialize, Deserialize)]
pub struct Data {
    lists: BTreeMap<String, Vec<u64>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Append { key: usize, value: u64 },
    Get { key: usize },
    Move { shard: usize, to: String },
    // Sent between nodes.
    Install { shard: usize, data: Data },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    AppendOk,
    GetOk { values: Vec<u64> },
    MoveOk,
    Redirect { owner: String },
    InstallOk,
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let shards = initial_shards(&node);
        Server { node, shards: Mutex::new(shards) }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let index = self.shard_of(&request)?;
        let mut shards = self.shards.lock();
        let shard = &mut shards[index];
        let response = match (request, &mut shard.state) {
            (Request::Install { data, .. }, _) => {
                *shard = Shard { state: State::Owned(data) };
                Response::InstallOk
            }
            (_, State::Elsewhere { owner }) => {
                return Ok(Response::Redirect { owner: owner.clone() });
            }
            (Request::Get { key }, State::Owned(data)) => {
                return Ok(Response::GetOk { values: data.get(key) });
            }
            (Request::Append { key, value }, State::Owned(data)) => {
                data.append(key, value);
                Response::AppendOk
            }
            (Request::Move { to, .. }, State::Owned(data)) => {
                if to != self.node.id() {
                    self.node.send(&to, &Request::Install { shard: index, data: take(data) });
                    shard.state = State::Elsewhere { owner: to };
                }
                Response::MoveOk
            }
        };
        Ok(response)
    }

    fn show(&self, view: &mut View) {
        for (index, shard) in self.shards.lock().iter().enumerate() {
            view.field(format!("shard {index}"), shard.state.summary());
        }
    }
}

impl Server {
    /// The shard that `request` is about. Fails if the request names an unknown shard or node.
    fn shard_of(&self, request: &Request) -> Result<usize> {
        match request {
            Request::Move { to, .. } if !self.node.initial_members().contains(to) => {
                Err(Error::new(ErrorCode::NodeNotFound, format!("there is no node {to}")))
            }
            Request::Append { key, .. } | Request::Get { key } => Ok(key % SHARDS),
            Request::Move { shard, .. } | Request::Install { shard, .. } if *shard < SHARDS => {
                Ok(*shard)
            }
            _ => Err(Error::new(ErrorCode::MalformedRequest, "there is no such shard")),
        }
    }
}

impl State {
    fn summary(&self) -> String {
        match self {
            State::Owned(_) => "owned".to_owned(),
            State::Elsewhere { owner } => format!("ask {owner}"),
        }
    }
}

impl Data {
    fn get(&self, key: usize) -> Vec<u64> {
        self.lists.get(&key.to_string()).cloned().unwrap_or_default()
    }

    fn append(&mut self, key: usize, value: u64) {
        self.lists.entry(key.to_string()).or_default().push(value);
    }
}

/// At first, shard 0 belongs to the first node, shard 1 to the second, and so on.
fn initial_shards(node: &Node) -> Vec<Shard> {
    let owners = node.initial_members().iter().cycle().take(SHARDS).cloned();
    let state = |owner| match owner == node.id() {
        true => State::Owned(Data::default()),
        false => State::Elsewhere { owner },
    };
    owners.map(|owner| Shard { state: state(owner) }).collect()
}
