//! Solutions to challenges 6a to 6c. A solution's first twist selects how it replicates.

use std::collections::BTreeMap;
use std::sync::Arc;

use book_runs::servers::named;
use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use workbench::sweep::judge_seed;

use super::Table;
use super::design::{RPC_TIMEOUT, Twists, deliver, is_acknowledged, number, pause, twisted};
use Twist::*;

const RETRIES: Twist = Tries(usize::MAX);

pub fn add(table: &mut Table) {
    let node = twisted::<Registers, Twist>;
    table.challenge("txn-6a");
    table.right("a map under a lock", node(&[Alone]));
    table.right("holds a lock while each step takes a millisecond", node(&[Alone, Slow, Locks]));
    table.right("collects its writes, and applies them in the end", node(&[Alone, Slow, Buffers]));
    table.wrong("takes the lock for each step", node(&[Alone, Slow, TimesEachWrite]));
    table.wrong("returns 0 for a key without a value", node(&[Alone, Zero]));
    table.wrong("every read returns null", node(&[Alone, ReadsNull]));
    table.wrong("the first write to a key stays", node(&[Alone, FirstWins]));
    table.wrong("replies with the reads alone", node(&[Alone, OnlyReads]));
    table.wrong("does not see its own writes", node(&[Alone, Buffers, IgnoresTheBuffer]));

    table.challenge("txn-6b");
    table.right("retries each write", node(&[RETRIES, WriteByWrite]));
    table.right("batches every 500 ms", node(&[Batches]));
    table.right("one queue, a write at a time", node(&[Batches, OneByOne, WriteByWrite]));
    table.wrong("replicates nothing", node(&[Alone]));
    table.wrong("sends once", node(&[Tries(1)]));
    table.wrong("gives up after five tries", node(&[Tries(5)]));
    table.wrong("gives up after a hundred attempts", node(&[Tries(100)]));
    table.wrong("waits for the other node in the handler", node(&[InTheHandler]));
    table.wrong("keeps what arrives last", node(&[RETRIES, LastWins]));
    table.wrong("each node counts versions by itself", node(&[RETRIES, CountsAlone]));
    table.wrong("a Lamport time for each write", node(&[RETRIES, TimesEachWrite]));
    table.wrong("breaks no ties between nodes", node(&[RETRIES, NoTieBreak]));
    table.wrong("clears the queue after the ack", node(&[Batches, ClearsAfterAck]));
    table.wrong("the greater value wins", node(&[RETRIES, GreaterWins]));
    table.wrong(
        "prefers the stored value to its own write",
        node(&[RETRIES, Buffers, PrefersStored]),
    );
    table.missing("timestamps from the wall clock", named("wall-clock-txn"));
    table.missing("sends overwrites after five seconds", delays_overwrites());

    table.challenge("txn-6c");
    table.right("retries each transaction", node(&[RETRIES]));
    table.right("batches every 500 ms", node(&[Batches]));
    table.right("one queue, a transaction at a time", node(&[Batches, OneByOne]));
    table.wrong("sends write by write, as in 6b", node(&[RETRIES, WriteByWrite]));
    table.wrong("one queue, a write at a time", node(&[Batches, OneByOne, WriteByWrite]));
    table.wrong("shows each write at once, and waits between steps", node(&[RETRIES, Slow]));
    table.wrong("applies a copy write by write, and waits between", node(&[RETRIES, CopiesSlowly]));
    table.wrong("sends the first write to each key", node(&[RETRIES, SendsTheFirst]));
}

pub fn delays_overwrites() -> Program {
    twisted::<Registers, Twist>(&[RETRIES, LateOverwrites])
}

/// Few runs of a sweep read a key just after the deadline that follows a heal.
pub fn retries_every_few_seconds() -> Program {
    twisted::<Registers, Twist>(&[Batches, RareBatches])
}

#[test]
fn reads_that_always_return_null_pass_maelstroms_checks() {
    let flags = "-w txn-rw-register --node-count 1 --time-limit 2 --rate 100 --concurrency 2n \
                 --consistency-models read-uncommitted --availability total";
    let program = twisted::<Registers, Twist>(&[Alone, ReadsNull]);
    assert!(judge_seed(&program, &flags.parse().unwrap(), 1).is_valid());
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    Alone,
    Tries(usize),
    Batches,
    InTheHandler,
    // What is sent.
    OneByOne,
    WriteByWrite,
    SendsTheFirst,
    ClearsAfterAck,
    RareBatches,
    LateOverwrites,
    // How a transaction is executed.
    Slow,
    Locks,
    Buffers,
    IgnoresTheBuffer,
    PrefersStored,
    Zero,
    ReadsNull,
    OnlyReads,
    CopiesSlowly,
    // Which write wins.
    TimesEachWrite,
    CountsAlone,
    NoTieBreak,
    FirstWins,
    LastWins,
    GreaterWins,
}

/// `"r"` or `"w"`, a key, and a value.
type Step = (char, u64, Option<u64>);

/// A write. The derived order decides which of two writes is later.
#[derive(Clone, Copy, PartialEq, PartialOrd, Serialize, Deserialize)]
struct Write {
    time: u64,
    node: usize,
    place: usize,
    key: u64,
    value: Option<u64>,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Txn { txn: Vec<Step> },
    Copy { writes: Vec<Write> },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Response {
    TxnOk { txn: Vec<Step> },
    CopyOk,
}

#[derive(Clone)]
struct Registers {
    node: Node,
    twists: Twists<Twist>,
    state: Arc<Mutex<State>>,
    running: Arc<tokio::sync::Mutex<()>>,
}

#[derive(Default)]
struct State {
    time: u64,
    registers: BTreeMap<u64, Write>,
    /// The writes to send, in batches that are delivered together.
    outbox: Vec<Vec<Write>>,
}

impl Handler for Registers {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let twists = Twists::of_this_node();
        let this = Registers { node, twists, state: Arc::default(), running: Arc::default() };
        for peer in this.node.peers().iter().filter(|_| twists.has(Batches)) {
            this.node.spawn(this.clone().send_batches(peer.clone()));
        }
        this
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Txn { mut txn } => {
                let is_late = self.twists.has(LateOverwrites) && self.only_overwrites(&txn);
                let writes = self.carry_out(&mut txn).await;
                if is_late {
                    self.node.spawn(self.clone().replicate_late(writes));
                } else {
                    self.replicate(writes).await?;
                }
                txn.retain(|(kind, ..)| *kind == 'r' || !self.twists.has(OnlyReads));
                Ok(Response::TxnOk { txn })
            }
            Request::Copy { writes } => {
                for write in writes {
                    self.apply(write);
                    if self.twists.has(CopiesSlowly) {
                        pause(1).await;
                    }
                }
                Ok(Response::CopyOk)
            }
        }
    }
}

impl Registers {
    fn tick(&self) -> u64 {
        let mut state = self.state.lock();
        state.time += 1;
        state.time
    }

    /// Executes a transaction: fills in its reads, and returns its writes.
    async fn carry_out(&self, txn: &mut [Step]) -> Vec<Write> {
        let has = |twist| self.twists.has(twist);
        let _alone = if has(Locks) { Some(self.running.lock().await) } else { None };
        let (time, node, mut writes) = (self.tick(), number(&self.node), Vec::<Write>::new());
        for (place, (kind, key, value)) in txn.iter_mut().enumerate() {
            if *kind == 'w' {
                let time = if has(TimesEachWrite) { self.tick() } else { time };
                let write = Write { time, node, place, key: *key, value: *value };
                writes.push(write);
                if !has(Buffers) {
                    self.apply(write);
                }
            } else {
                let own = writes.iter().rfind(|write| write.key == *key && !has(IgnoresTheBuffer));
                let stored = self.state.lock().registers.get(key).copied();
                let last = if has(PrefersStored) {
                    stored.or(own.copied())
                } else {
                    own.copied().or(stored)
                };
                *value = last.and_then(|write| write.value).or(has(Zero).then_some(0));
                value.take_if(|_| has(ReadsNull));
            }
            if has(Slow) {
                pause(1).await;
            }
        }
        if has(Buffers) {
            let time = self.tick();
            writes.iter().for_each(|write| self.apply(Write { time, ..*write }));
        }
        writes
    }

    fn apply(&self, new: Write) {
        let (mut state, has) = (self.state.lock(), |twist| self.twists.has(twist));
        if !has(CountsAlone) {
            state.time = state.time.max(new.time);
        }
        let wins = match state.registers.get(&new.key) {
            None => true,
            Some(_) if has(FirstWins) || has(LastWins) => has(LastWins),
            Some(old) if has(GreaterWins) => new.value > old.value,
            Some(old) if has(NoTieBreak) => new.time >= old.time,
            Some(old) => new > *old,
        };
        if wins {
            state.registers.insert(new.key, new);
        }
    }

    fn only_overwrites(&self, txn: &[Step]) -> bool {
        let state = self.state.lock();
        txn.iter().all(|(kind, key, _)| *kind == 'r' || state.registers.contains_key(key))
    }

    async fn replicate_late(self, writes: Vec<Write>) {
        pause(5_000).await;
        self.replicate(writes).await.unwrap();
    }

    async fn replicate(&self, mut writes: Vec<Write>) -> Result<()> {
        if self.twists.has(SendsTheFirst) {
            writes.sort_by_key(|write| write.key);
            writes.dedup_by_key(|write| write.key);
        }
        for part in writes.chunks(if self.twists.has(WriteByWrite) { 1 } else { usize::MAX }) {
            self.state.lock().outbox.push(part.to_vec());
            for peer in self.node.peers() {
                let copy = Request::Copy { writes: part.to_vec() };
                match self.twists.first() {
                    Tries(tries) => {
                        self.node.spawn(deliver(self.node.clone(), peer.clone(), copy, tries))
                    }
                    InTheHandler => {
                        drop(self.node.rpc::<Response>(peer, &copy, RPC_TIMEOUT).await?)
                    }
                    _ => {}
                }
            }
        }
        Ok(())
    }

    async fn send_batches(self, peer: String) {
        let (mut sent, is_one_by_one) = (0, self.twists.has(OneByOne));
        let queued = || self.state.lock().outbox.len();
        loop {
            if !is_one_by_one || sent == queued() {
                let interval = if self.twists.has(RareBatches) { 1500 } else { 500 };
                pause(if is_one_by_one { 50 } else { interval }).await;
            }
            let end = if is_one_by_one { queued().min(sent + 1) } else { queued() };
            let copy = Request::Copy { writes: self.state.lock().outbox[sent..end].concat() };
            if sent < end && is_acknowledged(&self.node, &peer, &copy).await {
                sent = if self.twists.has(ClearsAfterAck) { queued() } else { end };
            }
        }
    }
}
