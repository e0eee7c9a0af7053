//! Sharding: applies each append exactly once, even if its shard moves between two attempts.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result, View};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// Key k belongs to shard k % `SHARDS`.
const SHARDS: usize = 2;
/// How long to wait for an acknowledgement.
const RPC_TIMEOUT: Duration = Duration::from_millis(500);
/// The delay before a retry.
const BACKOFF: Duration = Duration::from_millis(100);

pub struct Server {
    node: Node,
    shards: Arc<Mutex<Vec<Shard>>>,
}

/// What this node knows about a shard.
#[derive(Clone, Serialize, Deserialize)]
struct Shard {
    /// How often the shard has moved, as far as this node knows.
    epoch: u64,
    state: State,
}

#[derive(Clone, Serialize, Deserialize)]
enum State {
    Owned(Data),
    /// This node no longer serves the shard, but keeps it until `owner` has saved it.
    Leaving {
        owner: String,
        data: Data,
    },
    /// `owner` is only a hint, because the shard may have moved again.
    Elsewhere {
        owner: String,
    },
}

/// Everything that moves with a shard.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Data {
    lists: BTreeMap<String, Vec<u64>>,
    /// The deduplication table: the IDs of the appends in `lists`.
    applied: BTreeSet<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Append { key: usize, value: u64, id: u64 },
    Get { key: usize },
    Move { shard: usize, to: String },
    // Sent between nodes.
    Install { shard: usize, epoch: u64, data: Data },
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
        let saved = node.disk().load().expect("a disk that works");
        let shards = Arc::new(Mutex::new(saved.unwrap_or_else(|| initial_shards(&node))));
        // A crash may have interrupted a handover.
        for index in 0..SHARDS {
            node.spawn(hand_over(node.clone(), shards.clone(), index));
        }
        Server { node, shards }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let index = self.shard_of(&request)?;
        let mut shards = self.shards.lock();
        let shard = &mut shards[index];
        let response = match (request, &mut shard.state) {
            (Request::Install { epoch, data, .. }, _) => {
                // Acknowledge an old install too, because its sender may have missed the first acknowledgement.
                if epoch > shard.epoch {
                    *shard = Shard { epoch, state: State::Owned(data) };
                }
                Response::InstallOk
            }
            (_, State::Leaving { owner, .. } | State::Elsewhere { owner }) => {
                return Ok(Response::Redirect { owner: owner.clone() });
            }
            (Request::Get { key }, State::Owned(data)) => {
                return Ok(Response::GetOk { values: data.get(key) });
            }
            (Request::Append { key, value, id }, State::Owned(data)) => {
                if data.applied.insert(id) {
                    data.append(key, value);
                }
                Response::AppendOk
            }
            (Request::Move { to, .. }, State::Owned(data)) => {
                if to != self.node.id() {
                    shard.state = State::Leaving { owner: to, data: take(data) };
                    shard.epoch += 1;
                    self.node.spawn(hand_over(self.node.clone(), self.shards.clone(), index));
                }
                Response::MoveOk
            }
        };
        self.node.disk().save_or_exit(&*shards);
        Ok(response)
    }

    fn show(&self, view: &mut View) {
        for (index, shard) in self.shards.lock().iter().enumerate() {
            view.field(format!("shard {index}, epoch {}", shard.epoch), shard.state.summary());
            if let State::Owned(data) = &shard.state {
                view.field(format!("lists {index}"), &data.lists);
                view.field(format!("applied {index}"), &data.applied);
            }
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
            State::Leaving { owner, .. } => format!("leaving for {owner}"),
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
    owners.map(|owner| Shard { epoch: 0, state: state(owner) }).collect()
}

/// If a shard is leaving, sends it to its new owner until that node acknowledges it, and then deletes it.
async fn hand_over(node: Node, shards: Arc<Mutex<Vec<Shard>>>, index: usize) {
    let Shard { epoch, state } = shards.lock()[index].clone();
    let State::Leaving { owner, data } = state else { return };
    let request = Request::Install { shard: index, epoch, data };
    while node.rpc::<Response>(&owner, &request, RPC_TIMEOUT).await.is_err() {
        sleep(BACKOFF).await;
    }
    let shard = &mut shards.lock()[index];
    // The shard may have come back while the acknowledgement was on its way.
    if shard.epoch == epoch {
        shard.state = State::Elsewhere { owner };
    }
}
