//! A design is a correct server with *twists*: switches that add a bug or a harmless variation.

use std::any::Any;
use std::time::Duration;

use book_rules::Subject;
use common::{ErrorCode, Handler, Kv, Node, Result, serve};
use runner::cluster::tasks::Program;
use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};

/// How long a request to a node or a service may take.
pub const RPC_TIMEOUT: Duration = Duration::from_secs(1);

tokio::task_local! {
    static TWISTS: Box<dyn Any + Send>;
}

/// The twists of a server.
#[derive(Clone, Copy)]
pub struct Twists<T: 'static>(&'static [T]);

impl<T: Copy + PartialEq> Twists<T> {
    /// The twists of the server that is being initialised.
    pub fn of_this_node() -> Twists<T> {
        TWISTS.with(|twists| *twists.downcast_ref().expect("twists of this design"))
    }

    pub fn first(self) -> T {
        self.0[0]
    }

    /// The first value that `parameter` extracts from a twist.
    pub fn find<P>(self, parameter: impl Fn(T) -> Option<P>) -> Option<P> {
        self.0.iter().copied().find_map(parameter)
    }

    pub fn has(self, twist: T) -> bool {
        self.0.contains(&twist)
    }
}

/// Servers of type `H` with the given twists.
pub fn twisted<H: Handler, T: Sync>(twists: &'static [T]) -> Program {
    Program::new(move |inbox, outbox, seed| {
        TWISTS.scope(Box::new(Twists(twists)), serve::<H>(inbox, outbox, seed))
    })
}

/// Like [`twisted`], for rule tests.
pub fn twisted_subject<H: Handler, T: Sync>(twists: &'static [T]) -> Subject {
    Subject::new(move |inbox, outbox, seed| {
        TWISTS.scope(Box::new(Twists(twists)), serve::<H>(inbox, outbox, seed))
    })
}

/// The number in a node's name: 3 for `n3`.
pub fn number(node: &Node) -> usize {
    node.id()[1..].parse().expect("a name like n3")
}

pub async fn pause(millis: u64) {
    tokio::time::sleep(Duration::from_millis(millis)).await;
}

/// Sends a request once, and says whether it was acknowledged.
pub async fn is_acknowledged(node: &Node, peer: &str, request: &(impl Serialize + Sync)) -> bool {
    node.rpc::<IgnoredAny>(peer, request, RPC_TIMEOUT).await.is_ok()
}

/// Sends a request until it is acknowledged, at most `tries` times.
pub async fn deliver(node: Node, peer: String, request: impl Serialize + Sync, tries: usize) {
    for _ in 0..tries {
        if is_acknowledged(&node, &peer, &request).await {
            return;
        }
        pause(node.random_range(1..=200)).await;
    }
}

/// A node's client of a key-value service.
#[derive(Clone)]
pub struct Store(pub Node, pub &'static str);

impl Store {
    fn kv(&self) -> Kv {
        Kv::new(self.0.clone(), self.1, RPC_TIMEOUT)
    }

    pub async fn read<T: DeserializeOwned>(&self, key: &str) -> Result<Option<T>> {
        self.kv().read(key).await
    }

    pub async fn write(&self, key: &str, value: impl Serialize) -> Result<()> {
        self.kv().write(key, value).await
    }

    /// Replaces `from` by `to`. False if the key has another value.
    pub async fn cas<T: Serialize>(&self, key: &str, from: T, to: T) -> Result<bool> {
        match self.kv().cas_or_create(key, from, to).await {
            Err(error) if error.code == ErrorCode::PreconditionFailed => Ok(false),
            answer => answer.map(|()| true),
        }
    }

    /// Adds to a number with compare-and-set, and returns the previous value.
    pub async fn add(&self, key: &str, delta: u64) -> Result<u64> {
        loop {
            let before = self.read(key).await?.unwrap_or(0);
            if self.cas(key, before, before + delta).await? {
                return Ok(before);
            }
        }
    }
}
