//! Solutions to all broadcast challenges. A solution's first twist selects how it forwards values.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::{replace, take};
use std::sync::Arc;

use book_runs::policies;
use book_runs::servers::named;
use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};

use super::Table;
use super::design::{RPC_TIMEOUT, Twists, deliver, is_acknowledged, pause, twisted};
use Twist::*;

pub fn add(table: &mut Table) {
    let node = twisted::<Broadcast, Twist>;
    table.challenge("broadcast-3a");
    table.right("a list", node(&[Once]));
    table.right("stores after 20 ms, then acknowledges", node(&[Once, Slow]));
    table.right("acknowledges, and stores 200 ms later", node(&[Once, StoresLater]));
    table.wrong("stores ten at a time", node(&[Once, StoresTens]));
    table.wrong("a read takes the values away", node(&[Once, ReadTakes]));
    table.wrong("copies its list, waits, and writes it back", node(&[Once, Slow, WritesBack]));
    table.large("keeps the latest 1,000", node(&[Once, KeepsTheLatest]));

    table.challenge("broadcast-3b");
    table.right("floods its neighbours", node(&[Once, Neighbours]));
    table.right("waits for each neighbour in the handler", node(&[InTheHandler, Neighbours]));
    table.right("a timer that runs while there is news", node(&[Timer, NoRelay]));
    table.right("sends all that it has to everybody, twice a second", node(&[Everything]));
    table.wrong("tells its neighbours, who tell no one", node(&[Once, Neighbours, NoRelay]));
    table.wrong("tells two random peers", node(&[Once, TwoPeers]));
    table.wrong("takes a peer's values if it has more", node(&[Everything, TakesIfMore]));
    table.wrong("resets \"the timer runs\" after sending", node(&[Timer, NoRelay, ResetsLate]));
    table.wrong("sends no batch to its last sender", node(&[Timer, NoRelay, SkipsLastSender]));
    table.wrong("ignores a value below its highest", node(&[Once, NoRelay, OnlyHigher]));
    table.wrong("sends batches only when they are full", node(&[Queues(200), WaitsForFive]));

    table.challenge("broadcast-3c");
    table.right("retries each value", node(&[Tries(usize::MAX)]));
    table.right("a queue for each peer, every 2 s", node(&[Queues(2_000)]));
    table.right("one queue for all peers, a value at a time", node(&[OneQueue]));
    table.right("sends all that it has to everybody, twice a second", node(&[Everything]));
    table.wrong("sends once", node(&[Once]));
    table.wrong("gives up after three tries", node(&[Tries(3)]));
    table.wrong("gives up after ten tries", node(&[Tries(10)]));
    table.wrong("waits for each peer in the handler", node(&[InTheHandler]));
    table.wrong("clears the queue after the ack", node(&[Queues(100), NoRelay, ClearsAfterAck]));
    table.wrong("the same, but relays to all peers", node(&[Queues(100), ClearsAfterAck]));
    table.wrong("one peer's ack counts for all", node(&[Queues(200), OneAckForAll]));
    table.wrong("drops the queue of a peer that seems dead", node(&[Queues(200), DropsDeadPeers]));
    table.wrong("retries with the next value only", node(&[WithTheNext]));
    table.wrong("sends all again after a missed heartbeat", node(&[Heartbeat]));
    table.wrong("sends all that it has after a change", node(&[Everything, OnlyIfChanged]));
    table.wrong("gives up after 60 s", node(&[Tries(55)]));
    table.large("queues at most 100 values for a peer", with_bounded_queues());

    table.challenge("broadcast-overload");
    table.right("a batch for each peer, twice a second", named("batches"));
    table.right("a retry budget for each peer", named("retry-budget"));
    table.right("the tree with batches of 3e", named("broadcast-3e"));
    table.right("sends all that it has to everybody, twice a second", node(&[Everything]));
    table.wrong("gives up after three tries", node(&[Tries(3)]));
    table.large("retries each value", node(&[Tries(usize::MAX)]));
    table.large("3c with a timeout of 3 s", policies::long_timeout());
    table.large("3c with a timeout that doubles", named("patient"));
    table.unseen("3c with a timeout of 10 s", policies::very_long_timeout());
    table.unseen("one window for all peers", policies::shared_window());

    table.challenge("broadcast-3d");
    table.wrong("a star, without acks", node(&[Once, Star]));
    table.wrong("tells all peers, who tell no one", node(&[Once, NoRelay]));
    table.right("a star, and retries each value", node(&[Tries(usize::MAX), Star]));
    table.wrong("a star that gives up after 60 s", node(&[Tries(55), Star]));
    table.large("floods the grid", node(&[Once, Neighbours]));
    table.large("a star with batches every 500 ms", node(&[Queues(500), Star]));
    table.wrong("a star whose middle does not relay", node(&[Once, Star, NoRelay]));

    table.challenge("broadcast-3e");
    table.right("a star with a queue for each peer", node(&[Queues(200), Star]));
    table.wrong("a star with a timer that runs while there is news", node(&[Timer, Star]));
    table.wrong("a star, without acks", node(&[Once, Star]));
    table.wrong("clears the queue after the ack", node(&[Queues(200), Star, ClearsAfterAck]));
    table.wrong("resets \"the timer runs\" after sending", node(&[Timer, Star, ResetsLate]));
    table.wrong("sends no batch to its last sender", node(&[Timer, Star, SkipsLastSender]));
    table.large("a star with batches every 2 s", node(&[Queues(2_000), Star]));

    table.challenge("broadcast-restart");
    table.right("saves, and sends all that it has twice a second", node(&[Everything, Saves]));
    table.right("saves, and queues all again when it starts", node(&[Queues(200), Saves]));
    table.right("saves, and retries each value", node(&[Tries(usize::MAX), Saves, NoRelay]));
    table.wrong("retries each value, as in 3c", node(&[Tries(usize::MAX)]));
    table.wrong("saves, and gives up after thirty attempts", node(&[Tries(30), Saves, NoRelay]));
    table.large("saves, and queues at most 100 values", saving_with_bounded_queues());
}

pub fn saving_with_bounded_queues() -> Program {
    twisted::<Broadcast, Twist>(&[Queues(200), Saves, Bounded])
}

pub fn with_bounded_queues() -> Program {
    twisted::<Broadcast, Twist>(&[Queues(200), Bounded])
}

#[derive(Clone, Copy, PartialEq)]
enum Twist {
    // How values are forwarded.
    Once,
    Tries(usize),
    InTheHandler,
    /// A queue for each peer. The parameter is the time between batches, in milliseconds.
    Queues(u64),
    OneQueue,
    Timer,
    WithTheNext,
    Everything,
    Heartbeat,
    // Which nodes values are forwarded to.
    Neighbours,
    Star,
    TwoPeers,
    NoRelay,
    // Other variations.
    Saves,
    Slow,
    StoresLater,
    StoresTens,
    ReadTakes,
    WritesBack,
    KeepsTheLatest,
    TakesIfMore,
    OnlyHigher,
    ResetsLate,
    SkipsLastSender,
    WaitsForFive,
    ClearsAfterAck,
    OneAckForAll,
    DropsDeadPeers,
    /// A queue holds at most 100 values.
    Bounded,
    OnlyIfChanged,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Request {
    Broadcast { message: u64 },
    Gossip { messages: Vec<u64> },
    Read,
    Topology { topology: BTreeMap<String, Vec<String>> },
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[expect(clippy::enum_variant_names, reason = "the protocol's names")]
enum Response {
    BroadcastOk,
    GossipOk,
    ReadOk { messages: Vec<u64> },
    TopologyOk,
}

#[derive(Clone)]
struct Broadcast {
    node: Node,
    twists: Twists<Twist>,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    seen: BTreeSet<u64>,
    values: Vec<u64>,
    peers: Vec<String>,
    queues: BTreeMap<String, Vec<u64>>,
    one_queue: VecDeque<(String, u64)>,
    is_sending: bool,
    last_sender: String,
}

impl Handler for Broadcast {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        let this = Broadcast { node, twists: Twists::of_this_node(), state: Arc::default() };
        if this.twists.has(Saves) {
            this.begin(vec![]);
            let saved = this.store(this.node.disk().load().unwrap().unwrap_or_default(), "");
            let sender = this.clone();
            this.node.spawn(async move { sender.forward(saved, "").await.unwrap() });
        }
        this
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        self.handle_from("", request).await
    }

    async fn handle_from(&self, src: &str, request: Request) -> Result<Response> {
        match request {
            Request::Broadcast { message } => {
                self.accept(message, src).await.map(|()| Response::BroadcastOk)
            }
            Request::Gossip { messages } => {
                let has_more = messages.len() > self.state.lock().values.len();
                if has_more || !self.twists.has(TakesIfMore) {
                    let new = self.store(messages, src);
                    if !self.twists.has(NoRelay) {
                        self.forward(new, src).await?;
                    }
                }
                Ok(Response::GossipOk)
            }
            Request::Read => Ok(Response::ReadOk { messages: self.read() }),
            Request::Topology { .. } if self.twists.has(Saves) => Ok(Response::TopologyOk),
            Request::Topology { mut topology } => {
                self.begin(topology.remove(self.node.id()).unwrap_or_default());
                Ok(Response::TopologyOk)
            }
        }
    }
}

impl Broadcast {
    fn begin(&self, neighbours: Vec<String>) {
        let peers = match self.node.id() {
            _ if self.twists.has(Neighbours) => neighbours,
            id if self.twists.has(Star) && id != "n0" => vec!["n0".to_owned()],
            _ => self.node.peers().to_vec(),
        };
        for peer in peers.clone() {
            match self.twists.first() {
                Queues(millis) => self.node.spawn(self.clone().send_batches(peer, millis)),
                Everything => self.node.spawn(self.clone().send_everything(peer)),
                Heartbeat => self.node.spawn(self.clone().send_heartbeats(peer)),
                _ => {}
            }
        }
        self.state.lock().peers = peers;
    }

    async fn accept(&self, value: u64, client: &str) -> Result<()> {
        if self.twists.has(StoresLater) {
            let this = self.clone();
            self.node.spawn(async move {
                pause(200).await;
                this.store(vec![value], "");
            });
            return Ok(());
        }
        if self.twists.has(Slow) {
            let before = self.read();
            pause(20).await;
            if self.twists.has(WritesBack) {
                self.state.lock().values = before;
            }
        }
        self.forward(self.store(vec![value], client), client).await
    }

    /// Stores values, and returns the new ones.
    fn store(&self, mut values: Vec<u64>, src: &str) -> Vec<u64> {
        let mut state = self.state.lock();
        if self.twists.has(OnlyHigher) {
            values.retain(|value| Some(value) > state.seen.last());
        }
        values.retain(|value| state.seen.insert(*value));
        state.values.extend(&values);
        if self.twists.has(Saves) && !values.is_empty() {
            self.node.disk().save(&state.values).unwrap();
        }
        src.clone_into(&mut state.last_sender);
        values
    }

    fn read(&self) -> Vec<u64> {
        let values = &mut self.state.lock().values;
        match values.len() {
            _ if self.twists.has(ReadTakes) => take(values),
            all if self.twists.has(StoresTens) => values[..all / 10 * 10].to_vec(),
            all if self.twists.has(KeepsTheLatest) => values[all.saturating_sub(1_000)..].to_vec(),
            _ => values.clone(),
        }
    }

    async fn forward(&self, new: Vec<u64>, src: &str) -> Result<()> {
        let mut peers = self.state.lock().peers.clone();
        peers.retain(|peer| peer != src && !new.is_empty());
        while self.twists.has(TwoPeers) && peers.len() > 2 {
            peers.remove(self.node.random_range(0..peers.len()));
        }
        for peer in peers {
            let gossip = Request::Gossip { messages: new.clone() };
            match self.twists.first() {
                Once | Heartbeat => self.node.send(&peer, &gossip),
                Tries(tries) => self.node.spawn(deliver(self.node.clone(), peer, gossip, tries)),
                InTheHandler => {
                    drop(self.node.rpc::<serde_json::Value>(&peer, &gossip, RPC_TIMEOUT).await?)
                }
                Everything => {}
                _ => self.queue(peer, &new),
            }
        }
        Ok(())
    }

    fn queue(&self, peer: String, new: &[u64]) {
        let (mut state, this) = (self.state.lock(), self.clone());
        match self.twists.first() {
            OneQueue => state.one_queue.extend(new.iter().map(|value| (peer.clone(), *value))),
            _ => state.queues.entry(peer.clone()).or_default().extend(new),
        }
        if self.twists.has(Bounded) {
            state.queues.values_mut().for_each(|queue| queue.truncate(100));
        }
        let is_sending = replace(&mut state.is_sending, true);
        match self.twists.first() {
            OneQueue if !is_sending => self.node.spawn(this.send_one_by_one()),
            Timer if !is_sending => self.node.spawn(this.send_soon()),
            WithTheNext => self.node.spawn(async move {
                this.send_batch(&peer).await;
            }),
            _ => {}
        }
    }

    async fn tell(&self, peer: &str, messages: Vec<u64>) -> bool {
        is_acknowledged(&self.node, peer, &Request::Gossip { messages }).await
    }

    /// Sends `peer` its queued values. Returns false if the peer did not reply.
    async fn send_batch(&self, peer: &str) -> bool {
        let batch = self.state.lock().queues.get(peer).cloned().unwrap_or_default();
        if batch.len() < if self.twists.has(WaitsForFive) { 5 } else { 1 } {
            return true;
        }
        let is_told = self.tell(peer, batch.clone()).await;
        for (other, queue) in &mut self.state.lock().queues {
            if is_told && (other == peer || self.twists.has(OneAckForAll)) {
                queue.retain(|value| !self.twists.has(ClearsAfterAck) && !batch.contains(value));
            }
        }
        is_told
    }

    async fn send_batches(self, peer: String, millis: u64) {
        let mut failures = 0;
        loop {
            pause(millis).await;
            failures = if self.send_batch(&peer).await { 0 } else { failures + 1 };
            if failures >= 5 && self.twists.has(DropsDeadPeers) {
                self.state.lock().queues.remove(&peer);
            }
        }
    }

    async fn send_one_by_one(self) {
        loop {
            let Some((peer, value)) = self.state.lock().one_queue.pop_front() else { break };
            while !self.tell(&peer, vec![value]).await {}
        }
        self.state.lock().is_sending = false;
    }

    async fn send_soon(self) {
        pause(100).await;
        let mut batches = take(&mut self.state.lock().queues);
        if self.twists.has(SkipsLastSender) {
            batches.remove(&self.state.lock().last_sender);
        }
        for (peer, messages) in batches {
            if self.twists.has(ResetsLate) {
                self.tell(&peer, messages).await;
            } else {
                self.node.send(&peer, &Request::Gossip { messages });
            }
        }
        self.state.lock().is_sending = false;
    }

    async fn send_everything(self, peer: String) {
        let mut sent = 0;
        loop {
            pause(500).await;
            let messages = self.read();
            if replace(&mut sent, messages.len()) < messages.len()
                || !self.twists.has(OnlyIfChanged)
            {
                self.node.send(&peer, &Request::Gossip { messages });
            }
        }
    }

    async fn send_heartbeats(self, peer: String) {
        let mut is_alive = true;
        loop {
            pause(1_000).await;
            is_alive = self.tell(&peer, if is_alive { vec![] } else { self.read() }).await;
        }
    }
}
