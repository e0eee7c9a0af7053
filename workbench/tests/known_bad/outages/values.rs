//! A broadcast server that saves and retries each value, and buggy variants of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::time::sleep;

use super::ids::keep_saving;

pub const RIGHT: u8 = 0;
pub const KEEPS_ALL_IN_MEMORY: u8 = 1;
pub const SAVES_ON_A_TIMER: u8 = 2;
pub const TAKES_SAVE_FOR_APPEND: u8 = 3;
pub const SAVES_ONLY_FOR_CLIENTS: u8 = 4;
pub const EMPTIES_ITS_DISK_AT_INIT: u8 = 5;
pub const WAITS_FOR_A_TOPOLOGY: u8 = 6;
pub const UNWRAPS_ITS_TOPOLOGY: u8 = 7;
pub const FORGETS_WHAT_IT_HAS_TO_SEND: u8 = 8;
pub const TRIES_ONCE: u8 = 9;
pub const NUMBERS_BATCHES_FROM_1: u8 = 10;
pub const NEVER_SYNCS: u8 = 11;
pub const EVICTS_A_SILENT_PEER: u8 = 12;
pub const SKIPS_A_SUSPECTED_PEER: u8 = 13;
pub const UNWRAPS_A_TIMEOUT: u8 = 14;
pub const CLEARS_ITS_QUEUE_ON_A_TIMEOUT: u8 = 15;

type Values = BTreeSet<i64>;

#[derive(Clone)]
pub struct Server<const BUG: u8> {
    node: Node,
    values: Arc<Mutex<Values>>,
    topology: OnceLock<Value>,
    /// The highest batch number received from each peer.
    batches: Arc<Mutex<BTreeMap<String, u64>>>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast { message: i64 },
    Read,
    Topology { topology: Value },
    Gossip { values: Values, batch: Option<(String, u64)> },
}

impl<const BUG: u8> Handler for Server<BUG> {
    type Request = Request;
    type Response = Value;

    fn init(node: Node) -> Self {
        if BUG == EMPTIES_ITS_DISK_AT_INIT {
            node.disk().save(&Values::new()).expect("a disk");
        }
        let values = Arc::new(Mutex::new(node.disk().load().expect("a disk").unwrap_or_default()));
        if BUG == SAVES_ON_A_TIMER {
            node.spawn(keep_saving(node.clone(), values.clone()));
        }
        let server = Server { node, values, topology: OnceLock::new(), batches: Arc::default() };
        if BUG != WAITS_FOR_A_TOPOLOGY {
            server.begin_gossip();
        }
        server
    }

    async fn handle(&self, request: Request) -> Result<Value> {
        match request {
            Request::Broadcast { message } => {
                self.add([message].into(), true)?;
                Ok(json!({"type": "broadcast_ok"}))
            }
            Request::Gossip { values, batch } => {
                if batch.is_none_or(|(peer, number)| self.is_new(peer, number)) {
                    self.add(values, false)?;
                }
                Ok(json!({"type": "gossip_ok"}))
            }
            Request::Read => {
                if BUG == UNWRAPS_ITS_TOPOLOGY {
                    self.topology.get().expect("a topology");
                }
                Ok(json!({"type": "read_ok", "messages": *self.values.lock()}))
            }
            Request::Topology { topology } => {
                self.topology.get_or_init(|| topology);
                if BUG == WAITS_FOR_A_TOPOLOGY {
                    self.begin_gossip();
                }
                Ok(json!({"type": "topology_ok"}))
            }
        }
    }
}

impl<const BUG: u8> Server<BUG> {
    fn add(&self, new: Values, is_from_client: bool) -> Result<()> {
        let mut values = self.values.lock();
        values.extend(&new);
        match BUG {
            KEEPS_ALL_IN_MEMORY | SAVES_ON_A_TIMER => Ok(()),
            SAVES_ONLY_FOR_CLIENTS if !is_from_client => Ok(()),
            TAKES_SAVE_FOR_APPEND => self.node.disk().save(&new),
            NEVER_SYNCS => self.node.disk().save_without_sync(&*values),
            _ => self.node.disk().save(&*values),
        }
    }

    fn is_new(&self, peer: String, number: u64) -> bool {
        let mut batches = self.batches.lock();
        let highest = batches.entry(peer).or_default();
        std::mem::replace(highest, number.max(*highest)) < number
    }

    fn begin_gossip(&self) {
        for peer in self.node.peers() {
            let has = if BUG == FORGETS_WHAT_IT_HAS_TO_SEND {
                self.values.lock().clone()
            } else {
                Values::new()
            };
            self.node.spawn(self.clone().gossip(peer.clone(), has));
        }
    }

    /// Keeps sending `peer` the values that it is missing. `has` is the set that it already has.
    async fn gossip(self, peer: String, mut has: Values) {
        let (mut batches, mut is_suspected) = (0, false);
        loop {
            sleep(Duration::from_millis(100)).await;
            let mut values = &*self.values.lock() - &has;
            if values.is_empty() {
                continue;
            }
            if BUG == SKIPS_A_SUSPECTED_PEER && is_suspected {
                has.append(&mut values);
            }
            batches += 1;
            let batch =
                (BUG == NUMBERS_BATCHES_FROM_1).then(|| (self.node.id().to_owned(), batches));
            let request = Request::Gossip { values: values.clone(), batch };
            let reply = self.node.rpc::<Value>(&peer, &request, Duration::from_millis(700)).await;
            is_suspected = reply.is_err();
            match (reply, BUG) {
                (Ok(_), _) | (_, TRIES_ONCE) => has.extend(values),
                (_, EVICTS_A_SILENT_PEER) => return,
                (_, CLEARS_ITS_QUEUE_ON_A_TIMEOUT) => has.extend(&*self.values.lock()),
                (Err(error), UNWRAPS_A_TIMEOUT) => panic!("{error}"),
                _ => {}
            }
        }
    }
}
