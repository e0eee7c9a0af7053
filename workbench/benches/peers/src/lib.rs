//! The protocol of `broadcast-3c`, for any simulator: a node forwards each new value to every peer, with retries.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

/// The number of nodes. Their host numbers are 0 to 4.
pub const NODES: u8 = 5;

/// The client's host number.
pub const CLIENT: u8 = NODES;

/// How many values the client broadcasts. It sends one every 100 ms.
const VALUES: u64 = 200;

static SENT: AtomicU64 = AtomicU64::new(0);

/// What a simulator provides to each simulated machine: a socket, tasks and a clock.
#[expect(async_fn_in_trait, reason = "a simulation has one thread")]
pub trait Host: 'static {
    async fn send(&self, to: SocketAddr, bytes: &[u8]);
    async fn receive(&self, buffer: &mut [u8]) -> usize;
    fn spawn(task: impl Future<Output = ()> + 'static);
    async fn sleep(time: Duration);
    async fn comes_within(limit: Duration, reply: oneshot::Receiver<()>) -> bool;
}

#[derive(Serialize, Deserialize)]
struct Message {
    src: u8,
    dest: u8,
    body: Body,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Body {
    Broadcast { message: u64, msg_id: u64 },
    BroadcastOk { in_reply_to: u64 },
}

/// A node or the client.
pub struct Member<H> {
    host: H,
    id: u8,
    last_msg_id: Cell<u64>,
    pending: RefCell<BTreeMap<u64, oneshot::Sender<()>>>,
}

impl<H: Host> Member<H> {
    pub fn new(host: H, id: u8) -> Rc<Self> {
        Rc::new(Member { host, id, last_msg_id: Cell::new(0), pending: RefCell::default() })
    }

    /// Answers messages for ever.
    pub async fn serve(self: Rc<Self>) {
        let (mut values, mut buffer) = (BTreeSet::new(), [0; 256]);
        loop {
            let length = self.host.receive(&mut buffer).await;
            let Message { src, body, .. } =
                serde_json::from_slice(&buffer[..length]).expect("a message");
            match body {
                Body::Broadcast { message, msg_id } => {
                    if values.insert(message) {
                        for peer in (0..NODES).filter(|peer| *peer != self.id) {
                            H::spawn(self.clone().deliver(peer, message));
                        }
                    }
                    self.send(src, Body::BroadcastOk { in_reply_to: msg_id }).await;
                }
                Body::BroadcastOk { in_reply_to } => {
                    if let Some(waiting) = self.pending.borrow_mut().remove(&in_reply_to) {
                        let _ = waiting.send(());
                    }
                }
            }
        }
    }

    /// Sends the values to the nodes, round robin.
    pub async fn broadcast_all(self: Rc<Self>) {
        H::spawn(self.clone().serve());
        for (value, node) in (0..VALUES).zip((0..NODES).cycle()) {
            H::sleep(Duration::from_millis(100)).await;
            H::spawn(self.clone().deliver(node, value));
        }
        H::sleep(Duration::from_millis(200)).await;
    }

    async fn deliver(self: Rc<Self>, peer: u8, message: u64) {
        loop {
            let msg_id = self.last_msg_id.get() + 1;
            self.last_msg_id.set(msg_id);
            let (waiting, reply) = oneshot::channel();
            self.pending.borrow_mut().insert(msg_id, waiting);
            self.send(peer, Body::Broadcast { message, msg_id }).await;
            if H::comes_within(Duration::from_secs(1), reply).await {
                return;
            }
            self.pending.borrow_mut().remove(&msg_id);
        }
    }

    async fn send(&self, dest: u8, body: Body) {
        SENT.fetch_add(1, Ordering::Relaxed);
        let bytes = serde_json::to_vec(&Message { src: self.id, dest, body }).expect("JSON");
        self.host.send(address(dest), &bytes).await;
    }
}

/// The address that a host listens on.
pub fn address(host: u8) -> SocketAddr {
    ([192, 168, 0, host + 1], 9000).into()
}

/// The shared `main` of the simulators. The command line gives the number of seeds and the mean latency in
/// milliseconds. Calls `run` with each seed and the maximum latency (twice the mean), and prints the total number of
/// messages.
pub fn sweep(run: fn(u64, Duration)) {
    let number = |index| std::env::args().nth(index)?.parse::<u64>().ok();
    let (seeds, latency) = number(1).zip(number(2)).expect("two numbers: seeds and latency");
    (1..=seeds).for_each(|seed| run(seed, Duration::from_millis(2 * latency)));
    let sent = SENT.load(Ordering::Relaxed);
    let requests = 1 + u64::from(NODES * (NODES - 1));
    assert_eq!(sent, seeds * VALUES * requests * 2, "every node forwards every value once");
    println!("{sent}");
}
