//! List servers that are safe and live, because their data is in `lin-kv`. They waste disk space,
//! or let a minority disrupt the cluster.

use std::marker::PhantomData;
use std::sync::Arc;
use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::Deserialize;
use serde_json::{Value as Json, json};
use tokio::time::{Instant, sleep};

use super::transactions::at_service::InLinKv;

/// How a server uses its disk, and reacts to its peers. The defaults pass every check.
pub trait Habits: Send + Sync + 'static {
    /// Whether the log on the disk keeps only its last entry.
    const COMPACTS: bool = true;
    /// Whether read-only transactions are logged.
    const LOGS_READS: bool = false;
    /// Whether results are logged too, as for deduplication.
    const LOGS_RESULTS: bool = false;
    /// How long a transaction waits for others, so that one save covers them all.
    const BATCH: Duration = Duration::ZERO;
    /// Whether an isolated node starts an election, during which its peers reject requests.
    const DISRUPTS: bool = false;
    /// Whether only n0 accepts requests.
    const HAS_FIXED_LEADER: bool = false;
    /// Whether read-only transactions are rejected.
    const REJECTS_READS: bool = false;
}

pub struct Careful;
impl Habits for Careful {}

pub struct NeverCompacts;
impl Habits for NeverCompacts {
    const COMPACTS: bool = false;
}

pub struct KeepsEveryResult;
impl Habits for KeepsEveryResult {
    const COMPACTS: bool = false;
    const LOGS_RESULTS: bool = true;
}

pub struct LogsReads;
impl Habits for LogsReads {
    const LOGS_READS: bool = true;
}

pub struct LogsReadsInBatches;
impl Habits for LogsReadsInBatches {
    const LOGS_READS: bool = true;
    const BATCH: Duration = Duration::from_millis(700);
}

pub struct Disrupts;
impl Habits for Disrupts {
    const DISRUPTS: bool = true;
}

pub struct FixedLeader;
impl Habits for FixedLeader {
    const HAS_FIXED_LEADER: bool = true;
}

pub struct RejectsReads;
impl Habits for RejectsReads {
    const REJECTS_READS: bool = true;
}

const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(100);

/// How long an election takes.
const ELECTION: Duration = Duration::from_millis(700);

pub struct Logged<H> {
    node: Node,
    lists: InLinKv<true>,
    log: Mutex<Vec<Json>>,
    is_saved: Mutex<bool>,
    election_end: Mutex<Instant>,
    habits: PhantomData<H>,
}

impl<H: Habits> Handler for Logged<H> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Logged {
            lists: InLinKv::init(node.clone()),
            log: Mutex::new(node.disk().load().unwrap().unwrap_or_default()),
            is_saved: Mutex::new(true),
            election_end: Mutex::new(Instant::now()),
            habits: PhantomData,
            node,
        }
    }

    fn start(self: Arc<Self>) {
        if H::DISRUPTS {
            self.node.spawn(self.clone().campaign_while_alone());
        }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        if request["type"] == "campaign" {
            *self.election_end.lock() = Instant::now() + ELECTION;
        }
        let Some(steps) = request["txn"].as_array() else { return Ok(json!({"type": "ack"})) };
        let is_read = steps.iter().all(|step| step[0] == "r");
        if Instant::now() < *self.election_end.lock()
            || (H::HAS_FIXED_LEADER && self.node.id() != "n0")
            || (H::REJECTS_READS && is_read)
        {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "no leader"));
        }
        if H::LOGS_READS || !is_read {
            self.append(request.clone()).await?;
        }
        let result = json!(self.lists.handle(Deserialize::deserialize(request).unwrap()).await?);
        if H::LOGS_RESULTS && !is_read {
            self.append(result.clone()).await?;
        }
        Ok(result)
    }
}

impl<H: Habits> Logged<H> {
    async fn append(&self, entry: Json) -> Result<()> {
        self.log.lock().retain(|_| !H::COMPACTS);
        self.log.lock().push(entry);
        *self.is_saved.lock() = false;
        sleep(H::BATCH).await;
        match std::mem::replace(&mut *self.is_saved.lock(), true) {
            true => Ok(()),
            false => self.node.disk().save(&*self.log.lock()),
        }
    }

    /// Pings the peers. While no peer replies, sends `campaign` instead of `ping`.
    async fn campaign_while_alone(self: Arc<Self>) {
        let mut kind = "ping";
        loop {
            let mut replies = self.node.rpc_peers::<Json>(&json!({"type": kind}), ELECTION / 2);
            kind = "campaign";
            while let Some((_, reply)) = replies.next().await {
                if reply.is_ok() {
                    kind = "ping";
                }
            }
            sleep(HEARTBEAT_INTERVAL).await;
        }
    }
}
