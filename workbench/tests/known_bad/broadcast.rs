//! A correct broadcast server, and variants with bugs.

use std::collections::{BTreeMap, BTreeSet};
use std::marker::PhantomData;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

/// The timeout for an acknowledgement, and the backoff before the next attempt.
const TIMEOUT: Duration = Duration::from_millis(500);

/// A bug in the server. The defaults are correct.
pub trait Flaw: Send + Sync + 'static {
    /// The maximum number of attempts to send a value to a peer.
    const MAX_ATTEMPTS: usize = usize::MAX;

    /// Whether a request is answered only after its value has reached every peer.
    const WAITS: bool = false;

    /// The peers to which a node forwards a new value.
    fn recipients(peers: &[String]) -> Vec<String> {
        peers.to_vec()
    }

    /// Whether a value is stored and forwarded. It is acknowledged in any case.
    fn keeps(_value: u64) -> bool {
        true
    }

    /// The reply to a read.
    fn read(values: &mut BTreeSet<u64>) -> Result<Vec<u64>> {
        Ok(values.iter().copied().collect())
    }

    /// Starts the node's background tasks.
    fn start(_node: &Node) {}

    /// Handles a `topology` message.
    fn rearrange(_values: &mut BTreeSet<u64>) -> Result<()> {
        Ok(())
    }
}

pub struct Server<F> {
    node: Node,
    values: Mutex<BTreeSet<u64>>,
    flaw: PhantomData<F>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Broadcast { message: u64 },
    Read,
    Topology { topology: BTreeMap<String, Vec<String>> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    BroadcastOk,
    ReadOk { messages: Vec<u64> },
    TopologyOk,
}

impl<F: Flaw> Handler for Server<F> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        F::start(&node);
        Server { node, values: Mutex::default(), flaw: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                if F::keeps(message) && self.values.lock().insert(message) {
                    for peer in F::recipients(self.node.peers()) {
                        let delivery = deliver::<F>(self.node.clone(), peer, message);
                        match F::WAITS {
                            true => delivery.await,
                            false => self.node.spawn(delivery),
                        }
                    }
                }
                Ok(Response::BroadcastOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: F::read(&mut self.values.lock())? }),
            Request::Topology { .. } => {
                F::rearrange(&mut self.values.lock())?;
                Ok(Response::TopologyOk)
            }
        }
    }
}

async fn deliver<F: Flaw>(node: Node, peer: String, message: u64) {
    let request = Request::Broadcast { message };
    for _ in 0..F::MAX_ATTEMPTS {
        if node.rpc::<Response>(&peer, &request, TIMEOUT).await.is_ok() {
            return;
        }
        sleep(TIMEOUT).await;
    }
}

pub struct Flawless;

impl Flaw for Flawless {}

pub struct ForwardsNothing;

impl Flaw for ForwardsNothing {
    fn recipients(_peers: &[String]) -> Vec<String> {
        vec![]
    }
}

pub struct ForwardsToTheFirstPeerOnly;

impl Flaw for ForwardsToTheFirstPeerOnly {
    fn recipients(peers: &[String]) -> Vec<String> {
        peers[..1].to_vec()
    }
}

pub struct NeverDeliversToOneNode;

impl NeverDeliversToOneNode {
    pub const DEPRIVED: usize = 4;
}

impl Flaw for NeverDeliversToOneNode {
    fn recipients(peers: &[String]) -> Vec<String> {
        let deprived = format!("n{}", Self::DEPRIVED);
        peers.iter().filter(|peer| **peer != deprived).cloned().collect()
    }
}

pub struct NeverRetries;

impl Flaw for NeverRetries {
    const MAX_ATTEMPTS: usize = 1;
}

/// Retries in the handler: a client waits for as long as the network is partitioned.
pub struct RetriesInTheHandler;

impl Flaw for RetriesInTheHandler {
    const WAITS: bool = true;
}

pub struct RetriesForAMinute;

impl Flaw for RetriesForAMinute {
    const MAX_ATTEMPTS: usize = 60;
}

pub struct RetriesOnce;

impl Flaw for RetriesOnce {
    const MAX_ATTEMPTS: usize = 2;
}

pub struct DropsEveryTenthValue;

impl Flaw for DropsEveryTenthValue {
    fn keeps(value: u64) -> bool {
        value % 10 != 9
    }
}

/// Clears its values on `topology`. The workbench only sends that before the first broadcast, so
/// the nodes also send it to each other every five seconds.
pub struct ForgetsOnTopology;

impl Flaw for ForgetsOnTopology {
    fn start(node: &Node) {
        let sender = node.clone();
        node.spawn(async move {
            loop {
                sleep(Duration::from_secs(5)).await;
                for peer in sender.peers() {
                    sender.send(peer, &Request::Topology { topology: BTreeMap::new() });
                }
            }
        });
    }

    fn rearrange(values: &mut BTreeSet<u64>) -> Result<()> {
        values.clear();
        Ok(())
    }
}

pub struct RejectsTheTopology;

impl Flaw for RejectsTheTopology {
    fn rearrange(_values: &mut BTreeSet<u64>) -> Result<()> {
        Err(Error::new(ErrorCode::NotSupported, "no map, please"))
    }
}

pub struct LosesValuesOnRead;

impl Flaw for LosesValuesOnRead {
    fn read(values: &mut BTreeSet<u64>) -> Result<Vec<u64>> {
        Ok(std::mem::take(values).into_iter().collect())
    }
}

pub struct RejectsEveryRead;

impl Flaw for RejectsEveryRead {
    fn read(_values: &mut BTreeSet<u64>) -> Result<Vec<u64>> {
        Err(Error::new(ErrorCode::TemporarilyUnavailable, "come back later"))
    }
}

/// Returns the newest value first. Any order is valid.
pub struct ReadsBackwards;

impl Flaw for ReadsBackwards {
    fn read(values: &mut BTreeSet<u64>) -> Result<Vec<u64>> {
        Ok(values.iter().rev().copied().collect())
    }
}

/// Returns each value twice. That is valid, because a read is treated as a set.
pub struct RepeatsValues;

impl Flaw for RepeatsValues {
    fn read(values: &mut BTreeSet<u64>) -> Result<Vec<u64>> {
        Ok(values.iter().chain(values.iter()).copied().collect())
    }
}

/// Forwards every value it receives, new or not.
pub struct Parrot {
    node: Node,
}

impl Handler for Parrot {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Parrot { node }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                for peer in self.node.peers() {
                    self.node.send(peer, &Request::Broadcast { message });
                }
                Ok(Response::BroadcastOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: vec![] }),
            Request::Topology { .. } => Ok(Response::TopologyOk),
        }
    }
}
