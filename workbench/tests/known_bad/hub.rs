//! Broadcast through a hub node, which meets the targets for 25 nodes, and variants that miss them.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::broadcast::Response;

/// The node that forwards values to all others.
const HUB: &str = "n0";

/// How the hub forwards values. The defaults meet the targets, but lose values in a partition.
pub trait Hub: Send + Sync + 'static {
    /// How many times the hub sends each value to each node.
    const COPIES: usize = 1;

    /// How many milliseconds the hub waits before forwarding a value.
    fn delay(_value: u64) -> u64 {
        0
    }
}

pub struct Server<H> {
    node: Node,
    values: Mutex<BTreeSet<u64>>,
    hub: PhantomData<H>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast {
        message: u64,
    },
    Read,
    Topology {
        topology: BTreeMap<String, Vec<String>>,
    },
    /// A value sent to or from the hub. The sender doesn't wait for a reply.
    Copy {
        message: u64,
    },
}

impl<H: Hub> Handler for Server<H> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Server { node, values: Mutex::default(), hub: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } | Request::Copy { message } if self.node.id() == HUB => {
                self.values.lock().insert(message);
                self.node.spawn(forward_to_all::<H>(self.node.clone(), message));
                Ok(Response::BroadcastOk)
            }
            Request::Broadcast { message } => {
                self.values.lock().insert(message);
                self.node.send(HUB, &Request::Copy { message });
                Ok(Response::BroadcastOk)
            }
            Request::Copy { message } => {
                self.values.lock().insert(message);
                Ok(Response::BroadcastOk)
            }
            Request::Read => {
                Ok(Response::ReadOk { messages: self.values.lock().iter().copied().collect() })
            }
            Request::Topology { .. } => Ok(Response::TopologyOk),
        }
    }
}

async fn forward_to_all<H: Hub>(node: Node, message: u64) {
    sleep(Duration::from_millis(H::delay(message))).await;
    for peer in node.peers() {
        (0..H::COPIES).for_each(|_| node.send(peer, &Request::Copy { message }));
    }
}

/// Sends each value `COPIES` times.
pub struct Sends<const COPIES: usize>;

impl<const COPIES: usize> Hub for Sends<COPIES> {
    const COPIES: usize = COPIES;
}

/// Waits `MILLIS` milliseconds before forwarding a value.
pub struct Waits<const MILLIS: u64>;

impl<const MILLIS: u64> Hub for Waits<MILLIS> {
    fn delay(_value: u64) -> u64 {
        MILLIS
    }
}

/// Like `Waits`, but only for every tenth value.
pub struct WaitsNowAndThen<const MILLIS: u64>;

impl<const MILLIS: u64> Hub for WaitsNowAndThen<MILLIS> {
    fn delay(value: u64) -> u64 {
        if value % 10 == 9 { MILLIS } else { 0 }
    }
}
