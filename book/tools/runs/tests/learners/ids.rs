//! Solutions of unique ids.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::UNIX_EPOCH;

use book_runs::servers::named;
use common::{Handler, Node, Result};
use runner::cluster::tasks::Program;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::Table;
use super::design::{RPC_TIMEOUT, Store, Twists, number, twisted};
use Scheme::*;

pub fn add(table: &mut Table) {
    let ids = twisted::<Ids, Scheme>;
    table.challenge("unique-ids");
    table.right("counts in strides of the cluster's size", ids(&[Stride]));
    table.right("64 random bits", ids(&[Random64]));
    table.right("milliseconds, node and 12 bits of a count", ids(&[Snowflake]));
    table.wrong("a count alone", ids(&[Count]));
    table.wrong("node and milliseconds", ids(&[Millis]));
    table.wrong("strides of the number of peers", ids(&[StrideOfPeers]));
    table.wrong("node plus count", ids(&[Sum]));
    table.wrong("asks n0 for each id", ids(&[FromTheFirst]));
    table.wrong("reads a count in lin-kv, and writes the next", ids(&[ReadThenWrite]));
    table.large("32 random bits", ids(&[Random32]));
    table.large("32 bits of a hash of node and count", ids(&[Hash32]));
    table.large("100,000 ids for each node", ids(&[Blocks]));

    table.challenge("ids-restart");
    table.right("64 random bits", ids(&[Random64]));
    table.right("counts its starts on the disk", ids(&[Starts]));
    table.right("a count for each node in lin-kv", ids(&[Stored]));
    table.right("reserves blocks of a thousand on the disk", ids(&[ReservedBlocks]));
    table.right("the clock, but never before its last saved timestamp", ids(&[SavedClock]));
    table.right("the exercise on random bits", named("random-ids"));
    table.right("the exercise on restarts", named("restarted-ids"));
    table.wrong("counts in strides of the cluster's size", ids(&[Stride]));
    table.missing("a block of a thousand for each start", with_fixed_blocks());
    table.missing("IDs from the clock", named("snowflake-ids"));
    table.missing("the time of its start, and a count", ids(&[StartTime]));
    table.missing("the clock, but never before its last timestamp", ids(&[UnsavedClock]));
}

pub fn with_fixed_blocks() -> Program {
    twisted::<Ids, Scheme>(&[FixedBlocks])
}

const BLOCK: u64 = 1_000;

#[derive(Clone, Copy, PartialEq)]
enum Scheme {
    Stride,
    Random64,
    Snowflake,
    Starts,
    Stored,
    ReservedBlocks,
    SavedClock,
    FixedBlocks,
    StartTime,
    UnsavedClock,
    Count,
    Millis,
    StrideOfPeers,
    Sum,
    FromTheFirst,
    ReadThenWrite,
    Random32,
    Hash32,
    Blocks,
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Body {
    Generate,
    GenerateOk { id: u64 },
}

struct Ids {
    node: Node,
    scheme: Scheme,
    count: AtomicU64,
    start: Instant,
    /// One more than the number that was on the disk at the start.
    starts: u64,
    start_millis: u64,
    last_timestamp: AtomicU64,
}

fn wall_clock_millis() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_millis() as u64
}

impl Handler for Ids {
    type Request = Body;
    type Response = Body;

    fn init(node: Node) -> Self {
        let scheme = Twists::of_this_node().first();
        let starts = node.disk().load().unwrap().unwrap_or(0) + 1;
        if matches!(scheme, Starts | FixedBlocks) {
            node.disk().save(&starts).unwrap();
        }
        Ids {
            node,
            scheme,
            starts,
            count: AtomicU64::new(0),
            start: Instant::now(),
            start_millis: wall_clock_millis(),
            last_timestamp: AtomicU64::new(starts),
        }
    }

    async fn handle(&self, request: Body) -> Result<Body> {
        let (own, peers) = (number(&self.node) as u64, self.node.peers().len() as u64);
        let count = self.count.fetch_add(1, Relaxed);
        let millis = || self.start.elapsed().as_millis() as u64;
        let id = match self.scheme {
            Stride => own + count * (peers + 1),
            StrideOfPeers => own + count * peers,
            Random64 => self.node.random_range(0..=u64::MAX),
            Random32 => self.node.random_range(0..=u32::MAX).into(),
            Snowflake => (millis() << 22) + (own << 12) + count % 4096,
            Millis => (millis() << 10) + own,
            Starts => (self.starts << 40) + (own << 30) + count,
            Stored => {
                (own << 30) + Store(self.node.clone(), "lin-kv").add(self.node.id(), 1).await?
            }
            FixedBlocks => (own << 40) + self.starts * BLOCK + count,
            ReservedBlocks => {
                let block = self.starts + count / BLOCK;
                if count.is_multiple_of(BLOCK) {
                    self.node.disk().save_or_exit(&block);
                }
                (own << 40) + block * BLOCK + count % BLOCK
            }
            StartTime => (self.start_millis << 22) + (own << 20) + count,
            SavedClock | UnsavedClock => {
                let timestamp = wall_clock_millis().max(self.last_timestamp.load(Relaxed) + 1);
                self.last_timestamp.store(timestamp, Relaxed);
                if self.scheme == SavedClock {
                    self.node.disk().save_or_exit(&timestamp);
                }
                (timestamp << 10) + own
            }
            Sum => own + count,
            Blocks => own * 100_000 + count,
            FromTheFirst if own > 0 => return self.node.rpc("n0", &request, RPC_TIMEOUT).await,
            Count | FromTheFirst => count,
            ReadThenWrite => {
                let store = Store(self.node.clone(), "lin-kv");
                let id = store.read("next").await?.unwrap_or(0);
                store.write("next", id + 1).await?;
                id
            }
            Hash32 => {
                let mut hasher = DefaultHasher::new();
                (own, count).hash(&mut hasher);
                hasher.finish() >> 32
            }
        };
        Ok(Body::GenerateOk { id })
    }
}
