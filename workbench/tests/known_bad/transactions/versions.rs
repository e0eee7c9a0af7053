//! Nodes that replicate every write until it is acknowledged, with various rules for ordering
//! writes.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use tokio::sync::Mutex as Turn;
use tokio::time::{Instant, sleep};

use super::Step;

/// Decides which of two writes is later. The defaults are correct: a transaction gets a higher
/// number than any that its node has seen.
pub trait Rule: Send + Sync + 'static {
    /// Whether a write replaces another.
    fn is_later(write: &Write, held: &Write) -> bool {
        (write.time, &write.node, write.place) > (held.time, &held.node, held.place)
    }

    /// The number of the next transaction of a node that has seen `latest`.
    fn time(latest: u64) -> u64 {
        latest + 1
    }

    /// Whether a node advances its counter to the numbers that it receives.
    const LEARNS: bool = true;

    /// Whether each write gets its own number, instead of sharing its transaction's.
    const COUNTS_WRITES: bool = false;

    /// The delay after each write. Other transactions see the write immediately.
    const PAUSE: Duration = Duration::ZERO;

    /// How long a node waits before replicating writes.
    const DELAY: Duration = Duration::ZERO;

    /// Whether a node reports failure for every transaction that writes 3, although it executed it.
    const REJECTS: bool = false;

    /// Whether a node sends one message at a time, and waits for each acknowledgement.
    const HAS_ONE_QUEUE: bool = false;
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Write {
    time: u64,
    node: String,
    /// The write's index in the transaction.
    place: usize,
    key: u64,
    value: Json,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn { txn: Vec<Step> },
    Copy { writes: Vec<Write> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Vec<Step> },
    CopyOk,
}

pub struct Versioned<R> {
    node: Node,
    store: Mutex<Store>,
    /// Held while the message at the head of the queue is being sent.
    head: Arc<Turn<()>>,
    rule: PhantomData<R>,
}

#[derive(Default)]
struct Store {
    latest: u64,
    keys: BTreeMap<u64, Write>,
}

impl Store {
    fn put<R: Rule>(&mut self, write: Write) {
        if self.keys.get(&write.key).is_none_or(|held| R::is_later(&write, held)) {
            self.keys.insert(write.key, write);
        }
    }
}

impl<R: Rule> Handler for Versioned<R> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        LazyLock::force(&START);
        Versioned { node, store: Mutex::default(), head: Arc::default(), rule: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { txn } => self.run(txn).await.map(|txn| Response::TxnOk { txn }),
            Request::Copy { writes } => {
                let store = &mut *self.store.lock();
                for write in writes {
                    store.latest = store.latest.max(if R::LEARNS { write.time } else { 0 });
                    store.put::<R>(write);
                }
                Ok(Response::CopyOk)
            }
        }
    }
}

impl<R: Rule> Versioned<R> {
    async fn run(&self, mut txn: Vec<Step>) -> Result<Vec<Step>> {
        let mut time = {
            let store = &mut *self.store.lock();
            store.latest = R::time(store.latest);
            store.latest
        };
        let mut writes = vec![];
        for (place, (f, key, value)) in txn.iter_mut().enumerate() {
            if f == "r" {
                let store = self.store.lock();
                *value = store.keys.get(key).map_or(Json::Null, |held| held.value.clone());
                continue;
            }
            let (node, key, value) = (self.node.id().to_owned(), *key, value.clone());
            let write = Write { time, node, place, key, value };
            {
                let store = &mut *self.store.lock();
                store.latest = store.latest.max(time);
                store.put::<R>(write.clone());
            }
            writes.push(write);
            time += u64::from(R::COUNTS_WRITES);
            if !R::PAUSE.is_zero() {
                sleep(R::PAUSE).await;
            }
        }
        let is_rejected = R::REJECTS && writes.iter().any(|write| write.value == 3);
        for peer in self.node.peers().iter().filter(|_| !writes.is_empty()) {
            let (node, peer, writes) = (self.node.clone(), peer.clone(), writes.clone());
            let head = self.head.clone();
            self.node.spawn(async move {
                let _turn = if R::HAS_ONE_QUEUE { Some(head.lock().await) } else { None };
                sleep(R::DELAY).await;
                deliver(node, peer, writes).await;
            });
        }
        match is_rejected {
            true => Err(Error::new(ErrorCode::TxnConflict, "not now")),
            false => Ok(txn),
        }
    }
}

async fn deliver(node: Node, peer: String, writes: Vec<Write>) {
    let request = Request::Copy { writes };
    while node.rpc::<Response>(&peer, &request, Duration::from_secs(1)).await.is_err() {
        sleep(node.random_range(Duration::from_millis(250)..=Duration::from_millis(500))).await;
    }
}

/// When the first node started. All nodes of a simulation have the same clock.
static START: LazyLock<Instant> = LazyLock::new(Instant::now);

/// Counts transactions.
pub struct Counts;
impl Rule for Counts {}

/// Like `Counts`, with one queue for everything.
pub struct TakesTurns;
impl Rule for TakesTurns {
    const HAS_ONE_QUEUE: bool = true;
}

/// Uses the clock, plus a counter to order a node's transactions within one instant.
pub struct LooksAtTheClock;
impl Rule for LooksAtTheClock {
    fn time(latest: u64) -> u64 {
        1_000_000 * START.elapsed().as_millis() as u64 + latest % 1_000_000 + 1
    }
    const LEARNS: bool = false;
}

pub struct KeepsTheLastToArrive;
impl Rule for KeepsTheLastToArrive {
    fn is_later(_write: &Write, _held: &Write) -> bool {
        true
    }
}

/// On a tie, keeps the write that it already has.
pub struct KeepsWhatItHas;
impl Rule for KeepsWhatItHas {
    fn is_later(write: &Write, held: &Write) -> bool {
        write.time > held.time || (&write.node, write.time) == (&held.node, held.time)
    }
}

/// Counts only its own transactions.
pub struct CountsItsOwn;
impl Rule for CountsItsOwn {
    const LEARNS: bool = false;
}

/// Uses a clock with a resolution of one second.
pub struct LooksAtTheSeconds;
impl Rule for LooksAtTheSeconds {
    fn time(_latest: u64) -> u64 {
        START.elapsed().as_secs()
    }
}

/// Numbers each write instead of each transaction.
pub struct CountsWrites;
impl Rule for CountsWrites {
    const COUNTS_WRITES: bool = true;
}

/// Breaks ties in favour of the larger value.
pub struct PrefersTheGreater;
impl Rule for PrefersTheGreater {
    fn is_later(write: &Write, held: &Write) -> bool {
        let order = |write: &Write| (write.time, write.value.as_i64(), write.node.clone());
        order(write) > order(held)
    }
}

/// Forgets that a transaction may write a key twice.
pub struct IgnoresWriteOrder;
impl Rule for IgnoresWriteOrder {
    fn is_later(write: &Write, held: &Write) -> bool {
        (write.time, &write.node) > (held.time, &held.node)
    }
}

/// Exposes a transaction's writes before it commits.
pub struct ShowsEachWrite;
impl Rule for ShowsEachWrite {
    const PAUSE: Duration = Duration::from_millis(1);
}

/// Replicates after five seconds.
pub struct ReplicatesLate;
impl Rule for ReplicatesLate {
    const DELAY: Duration = Duration::from_secs(5);
}

/// Reports failure for a transaction that it has executed.
pub struct KeepsWhatItRejects;
impl Rule for KeepsWhatItRejects {
    const REJECTS: bool = true;
}
