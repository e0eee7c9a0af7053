//! Solutions of unique ids.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use common::{Handler, Node, Result};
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
    table.wrong("counts in strides of the cluster's size", ids(&[Stride]));
}

#[derive(Clone, Copy, PartialEq)]
enum Scheme {
    Stride,
    Random64,
    Snowflake,
    Starts,
    Stored,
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
    starts: u64,
}

impl Handler for Ids {
    type Request = Body;
    type Response = Body;

    fn init(node: Node) -> Self {
        let scheme = Twists::of_this_node().first();
        let starts = node.disk().load().unwrap().unwrap_or(0) + 1;
        if scheme == Starts {
            node.disk().save(&starts).unwrap();
        }
        Ids { node, scheme, starts, count: AtomicU64::new(0), start: Instant::now() }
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
