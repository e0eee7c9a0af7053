//! Logs in memory, each on its key's leader. Other nodes forward requests to the leader.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};

use crate::logs::in_memory::{Faultless, Log, LogFlaw};
use crate::logs::{Commits, Request, Response, list};

/// How a node forwards requests to a leader, and what it does after a timeout.
pub trait Forwarding: Send + Sync + 'static {
    const TIMEOUT: Duration = Duration::from_secs(4);
    /// How many attempts a node makes.
    const MAX_ATTEMPTS: usize = 1;
    /// The error that a node returns after the last attempt.
    const ERROR: ErrorCode = ErrorCode::Timeout;
    /// Whether every node leads all keys.
    const LEADS_ALL: bool = false;
    /// Whether a node forwards polls to the leader.
    const FORWARDS_POLLS: bool = true;
    /// Whether a node forwards commits to the leader, instead of storing them itself.
    const FORWARDS_COMMITS: bool = false;
}

pub struct ReportsTimeout;
impl Forwarding for ReportsTimeout {}

/// Resends a message that may already have arrived.
pub struct SendsAgain;
impl Forwarding for SendsAgain {
    const TIMEOUT: Duration = Duration::from_millis(100);
    const MAX_ATTEMPTS: usize = 20;
}

/// Returns a definite error for a message that may have been stored.
pub struct ReportsFailure;
impl Forwarding for ReportsFailure {
    const TIMEOUT: Duration = Duration::from_millis(100);
    const ERROR: ErrorCode = ErrorCode::TemporarilyUnavailable;
}

/// Keeps separate logs on each node.
pub struct KeepsToItself;
impl Forwarding for KeepsToItself {
    const LEADS_ALL: bool = true;
}

/// Returns only the messages of the keys that it leads.
pub struct ShowsOnlyItsOwn;
impl Forwarding for ShowsOnlyItsOwn {
    const FORWARDS_POLLS: bool = false;
    const FORWARDS_COMMITS: bool = true;
}

pub struct SharesCommits;
impl Forwarding for SharesCommits {
    const FORWARDS_COMMITS: bool = true;
}

pub struct Leaders<F> {
    node: Node,
    logs: Mutex<BTreeMap<String, Log>>,
    commits: Mutex<Commits>,
    forwarding: PhantomData<F>,
}

impl<F: Forwarding> Leaders<F> {
    /// The leader of `key`, or `None` if it is this node.
    fn leader(&self, key: &str) -> Option<&String> {
        let mut nodes: Vec<&String> = self.node.peers().iter().collect();
        let own = self.node.id().to_owned();
        nodes.push(&own);
        nodes.sort_unstable();
        let index = key.bytes().map(usize::from).sum::<usize>() % nodes.len();
        let leader = nodes[index];
        self.node.peers().iter().find(|peer| *peer == leader).filter(|_| !F::LEADS_ALL)
    }

    async fn forward(&self, leader: &str, request: &Request) -> Result<Response> {
        for _ in 0..F::MAX_ATTEMPTS {
            match self.node.rpc(leader, request, F::TIMEOUT).await {
                Err(error) if error.code == ErrorCode::Timeout => {}
                answer => return answer,
            }
        }
        Err(Error::new(F::ERROR, format!("{leader} does not answer")))
    }
}

impl<F: Forwarding> Handler for Leaders<F> {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        Leaders { node, logs: Mutex::default(), commits: Mutex::default(), forwarding: PhantomData }
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match &request {
            Request::Send { key, msg } => match self.leader(key) {
                Some(leader) => self.forward(leader, &request).await,
                None => {
                    let mut logs = self.logs.lock();
                    let log = logs.entry(key.clone()).or_default();
                    Ok(Response::SendOk { offset: Faultless::store(log, msg.clone())? })
                }
            },
            Request::Poll { offsets } => {
                let mut elsewhere: BTreeMap<&String, BTreeMap<String, usize>> = BTreeMap::new();
                let mut msgs = BTreeMap::new();
                for (key, from) in offsets {
                    match self.leader(key) {
                        Some(_) if !F::FORWARDS_POLLS => {}
                        Some(leader) => {
                            elsewhere.entry(leader).or_default().insert(key.clone(), *from);
                        }
                        None => {
                            let logs = self.logs.lock();
                            let found = logs.get(key).map(|log| Faultless::poll(log, *from));
                            msgs.insert(key.clone(), found.unwrap_or_default());
                        }
                    }
                }
                for (leader, offsets) in elsewhere {
                    let answer = self.forward(leader, &Request::Poll { offsets }).await?;
                    if let Response::PollOk { msgs: more } = answer {
                        msgs.extend(more);
                    }
                }
                Ok(Response::PollOk { msgs })
            }
            Request::CommitOffsets { offsets } => {
                for (key, offset) in offsets {
                    let offsets = Commits::from([(key.clone(), *offset)]);
                    match self.leader(key).filter(|_| F::FORWARDS_COMMITS) {
                        Some(leader) => {
                            self.forward(leader, &Request::CommitOffsets { offsets }).await?;
                        }
                        None => self.commits.lock().extend(offsets),
                    }
                }
                Ok(Response::CommitOffsetsOk)
            }
            Request::ListCommittedOffsets { keys } => {
                let mut all = Commits::new();
                for key in keys {
                    let keys = vec![key.clone()];
                    let listed = match self.leader(key).filter(|_| F::FORWARDS_COMMITS) {
                        Some(leader) => {
                            self.forward(leader, &Request::ListCommittedOffsets { keys }).await?
                        }
                        None => list(&self.commits.lock(), &keys),
                    };
                    if let Response::ListCommittedOffsetsOk { offsets } = listed {
                        all.extend(offsets);
                    }
                }
                Ok(Response::ListCommittedOffsetsOk { offsets: all })
            }
        }
    }
}
