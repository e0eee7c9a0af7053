//! Correct and buggy counter servers, with and without a key-value service.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use common::{ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Add {
        delta: i64,
    },
    Read,
    /// From another node: a delta.
    Count {
        delta: i64,
    },
    /// From another node: each node's total, as far as the sender knows.
    Totals {
        totals: BTreeMap<String, i64>,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    AddOk,
    ReadOk { value: i64 },
    CountOk,
    TotalsOk,
}

/// How a server counts without a service. The defaults are correct: each node repeatedly sends its
/// peers the latest totals that it knows.
pub trait Gossip: Send + Sync + 'static {
    /// If set, nodes send only deltas, with at most this many attempts each.
    const MAX_ATTEMPTS: Option<usize> = None;

    /// Whether decrements are summed separately. Both sums then only grow, so the largest is the
    /// latest.
    const SPLITS: bool = true;

    /// Changes the totals before each read.
    fn read(_node: &Node, _totals: &mut BTreeMap<String, i64>) {}
}

pub struct Gossiper<G> {
    node: Node,
    totals: Mutex<BTreeMap<String, i64>>,
    flaw: PhantomData<G>,
}

impl<G: Gossip> Handler for Gossiper<G> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Gossiper { node, totals: Mutex::default(), flaw: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Add { delta } => {
                let totals = {
                    let mut totals = self.totals.lock();
                    add::<G>(&mut totals, self.node.id(), delta);
                    totals.clone()
                };
                for peer in self.node.peers() {
                    let (node, peer) = (self.node.clone(), peer.clone());
                    let (message, max_attempts) = match G::MAX_ATTEMPTS {
                        Some(max_attempts) => (Request::Count { delta }, max_attempts),
                        None => (Request::Totals { totals: totals.clone() }, usize::MAX),
                    };
                    self.node.spawn(deliver(node, peer, message, max_attempts));
                }
                Ok(Response::AddOk)
            }
            Request::Read => {
                let mut totals = self.totals.lock();
                G::read(&self.node, &mut totals);
                let signed = |(name, total): (&String, &i64)| match name.ends_with('-') {
                    true => -total,
                    false => *total,
                };
                Ok(Response::ReadOk { value: totals.iter().map(signed).sum() })
            }
            Request::Count { delta } => {
                add::<G>(&mut self.totals.lock(), "others", delta);
                Ok(Response::CountOk)
            }
            Request::Totals { totals } => {
                let mut known = self.totals.lock();
                for (node, total) in totals {
                    let known = known.entry(node).or_default();
                    *known = total.max(*known);
                }
                Ok(Response::TotalsOk)
            }
        }
    }
}

fn add<G: Gossip>(totals: &mut BTreeMap<String, i64>, node: &str, delta: i64) {
    let (name, delta) = match delta < 0 && G::SPLITS {
        true => (format!("{node}-"), -delta),
        false => (node.to_owned(), delta),
    };
    *totals.entry(name).or_default() += delta;
}

/// Sends to `peer` until it replies, for at most `max_attempts` attempts.
async fn deliver(node: Node, peer: String, message: Request, max_attempts: usize) {
    const TIMEOUT: Duration = Duration::from_millis(500);
    for _ in 0..max_attempts {
        if node.rpc::<Response>(&peer, &message, TIMEOUT).await.is_ok() {
            return;
        }
    }
}

pub struct ForwardsAll;
impl Gossip for ForwardsAll {}

/// Sends each add once, whether or not it arrives.
pub struct ForwardsOnce;
impl Gossip for ForwardsOnce {
    const MAX_ATTEMPTS: Option<usize> = Some(1);
}

/// Resends an add if the reply is late, and the receiver counts it again.
pub struct ForwardsTwice;
impl Gossip for ForwardsTwice {
    const MAX_ATTEMPTS: Option<usize> = Some(2);
}

/// n1 forgets the other nodes' adds whenever it is read.
pub struct Forgets;
impl Gossip for Forgets {
    fn read(node: &Node, totals: &mut BTreeMap<String, i64>) {
        if node.id() == "n1" {
            totals.retain(|other, _| other == node.id());
        }
    }
}

/// Treats the greatest total as the latest, although totals can fall.
pub struct KeepsTheGreatest;
impl Gossip for KeepsTheGreatest {
    const SPLITS: bool = false;
}

/// Returns one more than was added.
pub struct OneTooMany;
impl Gossip for OneTooMany {
    fn read(_node: &Node, totals: &mut BTreeMap<String, i64>) {
        totals.insert("nobody".to_owned(), 1);
    }
}

/// How a server stores the counter in a key-value service.
pub trait Store: Send + Sync + 'static {
    const SERVICE: &str;

    /// Whether it uses compare-and-set instead of a plain write.
    const COMPARES: bool = true;

    /// Whether the node writes before it reads, which makes seq-kv answer with the newest state.
    const WRITES_BEFORE_READING: bool = false;
}

pub struct AtService<S> {
    node: Node,
    writes: Mutex<u64>,
    store: PhantomData<S>,
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum ServiceRequest {
    Read {
        key: &'static str,
    },
    Write {
        key: &'static str,
        value: i64,
    },
    #[serde(rename = "write")]
    WriteOwn {
        key: String,
        value: u64,
    },
    Cas {
        key: &'static str,
        from: i64,
        to: i64,
        create_if_not_exists: bool,
    },
}

#[derive(Deserialize)]
struct Answer {
    value: Option<i64>,
}

const KEY: &str = "sum";
const TIMEOUT: Duration = Duration::from_secs(1);

impl<S: Store> AtService<S> {
    async fn call_service(&self, request: &ServiceRequest) -> Result<Answer> {
        self.node.rpc(S::SERVICE, request, TIMEOUT).await
    }

    async fn value(&self) -> Result<i64> {
        match self.call_service(&ServiceRequest::Read { key: KEY }).await {
            Ok(answer) => Ok(answer.value.unwrap_or(0)),
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => Ok(0),
            Err(error) => Err(error),
        }
    }
}

impl<S: Store> Handler for AtService<S> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        AtService { node, writes: Mutex::default(), store: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Add { delta } if !S::COMPARES => {
                let value = self.value().await?;
                // Give other nodes time to write.
                sleep(Duration::from_millis(5)).await;
                self.call_service(&ServiceRequest::Write { key: KEY, value: value + delta })
                    .await?;
                Ok(Response::AddOk)
            }
            Request::Add { delta } => loop {
                let from = self.value().await?;
                let to = from + delta;
                let cas = ServiceRequest::Cas { key: KEY, from, to, create_if_not_exists: true };
                match self.call_service(&cas).await {
                    Ok(_) => return Ok(Response::AddOk),
                    Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                    Err(error) => return Err(error),
                }
            },
            _ => {
                if S::WRITES_BEFORE_READING {
                    let value = {
                        let mut writes = self.writes.lock();
                        *writes += 1;
                        *writes
                    };
                    let key = self.node.id().to_owned();
                    self.call_service(&ServiceRequest::WriteOwn { key, value }).await?;
                }
                Ok(Response::ReadOk { value: self.value().await? })
            }
        }
    }
}

/// Reads, adds, and writes the result.
pub struct ReadsThenWrites;
impl Store for ReadsThenWrites {
    const SERVICE: &str = "lin-kv";
    const COMPARES: bool = false;
}

pub struct Linearizable;
impl Store for Linearizable {
    const SERVICE: &str = "lin-kv";
}

/// Returns stale reads.
pub struct ReadsThePast;
impl Store for ReadsThePast {
    const SERVICE: &str = "seq-kv";
}

pub struct ReadsThePresent;
impl Store for ReadsThePresent {
    const SERVICE: &str = "seq-kv";
    const WRITES_BEFORE_READING: bool = true;
}
