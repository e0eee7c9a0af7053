//! Solutions to the counter challenge. A solution's first twist selects where it keeps the sum.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use book_runs::servers::named;
use common::{Error, ErrorCode, Handler, Kv, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};

use super::Table;
use super::design::{RPC_TIMEOUT, Store, Twists, deliver, pause, twisted};
use Twist::*;

pub fn add(table: &mut Table) {
    let node = twisted::<Counter, Twist>;
    table.challenge("counter");
    table.right("compare-and-set, and reads behind a write", node(&[OneKey]));
    table.right("a key for each node, written under a lock", node(&[OwnKey]));
    table.right("adds what it has collected, every 200 ms", node(&[Flushes]));
    table.right("gossips each node's count", node(&[Gossips]));
    table.right("the exercise on CRDTs", named("gossip-counter"));
    table.wrong("reads, adds and writes", node(&[OneKey, Writes]));
    table.wrong("gives up after three conflicts", node(&[OneKey, ThreeTries]));
    table.wrong("plain reads", node(&[OneKey, PlainReads]));
    table.wrong("reads by compare-and-set to the same value", node(&[OneKey, ReadsByCas]));
    table.wrong("a key for each node, plain reads", node(&[OwnKey, PlainReads]));
    table.wrong("a key for each node, without a lock", node(&[OwnKey, NoLock]));
    table.wrong("adds what it has collected, then sets it to zero", node(&[Flushes, ZeroesLate]));
    table.wrong("sends each delta once", node(&[Deltas(1)]));
    table.wrong("sends each delta until it is acknowledged", node(&[Deltas(usize::MAX)]));
    table.wrong("gossips the sum, and the higher one wins", node(&[Gossips, OneCount]));
    table
        .wrong("sends its count until acknowledged; the last to arrive wins", node(&[SendsCounts]));
    table.missing("adds again after any error", retries_after_any_error());
    table.missing("adds what it has collected again after a timeout", node(&[Flushes, RetriesAll]));
    table.missing("acknowledges an add after a timeout", assumes_success());
}

pub fn assumes_success() -> Program {
    twisted::<Counter, Twist>(&[OneKey, AssumesSuccess])
}

pub fn retries_after_any_error() -> Program {
    twisted::<Counter, Twist>(&[OneKey, RetriesAll])
}

/// A counter whose reads start with a write that another node may have made before.
pub fn numbers_its_reads() -> Program {
    twisted::<Counter, Twist>(&[OneKey, NumbersReads])
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    OneKey,
    OwnKey,
    Flushes,
    Gossips,
    SendsCounts,
    /// Sends each delta to the peers, with at most this many attempts.
    Deltas(usize),
    // Other variations.
    Writes,
    ThreeTries,
    RetriesAll,
    AssumesSuccess,
    PlainReads,
    ReadsByCas,
    /// Before a read, a node writes the number of its reads to a key that all nodes share.
    NumbersReads,
    NoLock,
    ZeroesLate,
    OneCount,
}

#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Add { delta: u64 },
    Read,
    Delta { delta: u64 },
    Count { of: String, count: u64 },
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    AddOk,
    ReadOk { value: u64 },
}

#[derive(Clone)]
struct Counter {
    node: Node,
    store: Store,
    twists: Twists<Twist>,
    counts: Arc<Mutex<BTreeMap<String, u64>>>,
    reads: Arc<AtomicI64>,
    writing: Arc<tokio::sync::Mutex<()>>,
}

impl Handler for Counter {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let (store, twists) = (Store(node.clone(), "seq-kv"), Twists::of_this_node());
        let (counts, reads, writing) = Default::default();
        let this = Counter { node, store, twists, counts, reads, writing };
        match twists.first() {
            Flushes => this.node.spawn(this.clone().flush()),
            Gossips => this.node.spawn(this.clone().gossip()),
            _ => {}
        }
        this
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Read => return Ok(Response::ReadOk { value: self.read().await? }),
            Request::Add { delta } => self.add(delta).await?,
            Request::Delta { delta } => drop(self.count(delta)),
            Request::Count { of, count } => {
                let mut counts = self.counts.lock();
                let known = counts.entry(of).or_default();
                *known = if self.twists.has(SendsCounts) { count } else { count.max(*known) };
            }
        }
        Ok(Response::AddOk)
    }
}

impl Counter {
    fn name(&self) -> String {
        if self.twists.has(OneCount) { "all" } else { self.node.id() }.to_owned()
    }

    /// Adds to this node's count, and returns the new count.
    fn count(&self, delta: u64) -> u64 {
        *self.counts.lock().entry(self.name()).and_modify(|count| *count += delta).or_insert(delta)
    }

    async fn add(&self, delta: u64) -> Result<()> {
        let count = self.count(delta);
        let (request, tries) = match self.twists.first() {
            OneKey => return self.add_to_the_sum(delta).await,
            OwnKey if self.twists.has(NoLock) => {
                return self.store.write(self.node.id(), count).await;
            }
            OwnKey => {
                let _alone = self.writing.lock().await;
                return self.store.write(self.node.id(), self.count(0)).await;
            }
            Deltas(tries) => (Request::Delta { delta }, tries),
            SendsCounts => (Request::Count { of: self.name(), count }, usize::MAX),
            _ => return Ok(()),
        };
        for peer in self.node.peers() {
            self.node.spawn(deliver(self.node.clone(), peer.clone(), request.clone(), tries));
        }
        Ok(())
    }

    async fn add_to_the_sum(&self, delta: u64) -> Result<()> {
        for _ in 0..if self.twists.has(ThreeTries) { 3 } else { usize::MAX } {
            let sum = self.store.read("sum").await?.unwrap_or(0);
            if self.twists.has(Writes) {
                return self.store.write("sum", sum + delta).await;
            }
            match self.store.cas("sum", sum, sum + delta).await {
                Ok(false) => {}
                Err(_) if self.twists.has(RetriesAll) => {}
                Err(_) if self.twists.has(AssumesSuccess) => return Ok(()),
                ended => return ended.map(drop),
            }
        }
        Err(Error::new(ErrorCode::TemporarilyUnavailable, "too many conflicts"))
    }

    async fn read(&self) -> Result<u64> {
        let keys = match self.twists.first() {
            _ if self.twists.has(ReadsByCas) => return self.store.add("sum", 0).await,
            OneKey | Flushes => vec!["sum".to_owned()],
            OwnKey => [self.node.peers(), &[self.name()]].concat(),
            _ => return Ok(self.counts.lock().values().sum()),
        };
        if self.twists.has(NumbersReads) {
            self.store.write("fresh", self.reads.fetch_add(1, Ordering::Relaxed)).await?;
        } else if !self.twists.has(PlainReads) {
            self.store.write("fresh", self.node.random_range(0..i64::MAX)).await?;
        }
        let mut sum = 0;
        for key in keys {
            sum += self.store.read(&key).await?.unwrap_or(0);
        }
        Ok(sum)
    }

    async fn flush(self) {
        let mut flushed = 0;
        loop {
            pause(200).await;
            let count = self.count(0);
            if count > flushed && self.add_to_sum(count - flushed).await.is_ok() {
                flushed = if self.twists.has(ZeroesLate) { self.count(0) } else { count };
            }
        }
    }

    /// The clients already have their acknowledgements, so an unknown outcome can't be passed on to them. The node must
    /// wait for the reply instead.
    async fn add_to_sum(&self, delta: u64) -> Result<()> {
        let timeout =
            if self.twists.has(RetriesAll) { RPC_TIMEOUT } else { Duration::from_secs(3_600) };
        let kv = Kv::new(self.node.clone(), "seq-kv", timeout);
        loop {
            let sum: u64 = kv.read("sum").await?.unwrap_or(0);
            match kv.cas_or_create("sum", sum, sum + delta).await {
                Err(error) if error.code == ErrorCode::PreconditionFailed => {}
                result => return result,
            }
        }
    }

    async fn gossip(self) {
        loop {
            pause(500).await;
            let count = Request::Count { of: self.name(), count: self.count(0) };
            self.node.peers().iter().for_each(|peer| self.node.send(peer, &count));
        }
    }
}
