//! An ID server that keeps its counter on disk, and buggy variants of it.

use std::sync::Arc;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

pub const RIGHT: u8 = 0;
pub const COUNTS_IN_MEMORY: u8 = 1;
pub const STAMPS_WITH_ITS_UPTIME: u8 = 2;
pub const SEEDS_WITH_ITS_NAME: u8 = 3;
pub const SAVES_ON_A_TIMER: u8 = 4;
pub const SAVES_WHEN_DROPPED: u8 = 5;
pub const SAVES_THE_START_OF_A_BLOCK: u8 = 6;
pub const SAVES_THE_OLD_COUNT: u8 = 7;
pub const LOADS_ANOTHER_TYPE: u8 = 8;
pub const SAVES_AFTER_THE_REPLY: u8 = 9;
pub const NEVER_SYNCS: u8 = 10;
pub const TAKES_OVER_FROM_A_SILENT_LEADER: u8 = 11;

pub struct Server<const BUG: u8> {
    node: Node,
    count: Arc<Mutex<u64>>,
    started: Instant,
}

impl<const BUG: u8> Handler for Server<BUG> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        let count = Arc::new(Mutex::new(node.disk().load().ok().flatten().unwrap_or(0)));
        if BUG == SAVES_ON_A_TIMER {
            node.spawn(keep_saving(node.clone(), count.clone()));
        }
        Server { node, count, started: Instant::now() }
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let name = self.node.id();
        if BUG == TAKES_OVER_FROM_A_SILENT_LEADER
            && name != "n0"
            && let Ok(reply) = self
                .node
                .rpc::<Value>("n0", &json!({"type": request["type"]}), Duration::from_millis(500))
                .await
        {
            *self.count.lock() = reply["id"].as_u64().expect("a number");
            return Ok(json!({"type": "generate_ok", "id": reply["id"]}));
        }
        let count = self.next()?;
        let id = match BUG {
            TAKES_OVER_FROM_A_SILENT_LEADER => json!(count),
            STAMPS_WITH_ITS_UPTIME => json!([name, self.started.elapsed().as_secs(), count]),
            SEEDS_WITH_ITS_NAME => {
                let rng = StdRng::seed_from_u64(name.bytes().map(u64::from).sum());
                json!(rng.random_iter::<u64>().nth(count as usize))
            }
            _ => json!(format!("{name}-{count}")),
        };
        Ok(json!({"type": "generate_ok", "id": id}))
    }
}

impl<const BUG: u8> Server<BUG> {
    fn next(&self) -> Result<u64> {
        *self.count.lock() += 1;
        let (count, disk) = (*self.count.lock(), self.node.disk());
        match BUG {
            RIGHT => disk.save(&count)?,
            NEVER_SYNCS => disk.save_without_sync(&count)?,
            SAVES_THE_START_OF_A_BLOCK if count % 100 == 1 => disk.save(&count)?,
            SAVES_THE_OLD_COUNT => disk.save(&(count - 1))?,
            LOADS_ANOTHER_TYPE => disk.save(&json!({"count": count}))?,
            SAVES_AFTER_THE_REPLY => {
                let node = self.node.clone();
                self.node.spawn(async move { node.disk().save(&count).expect("a disk") });
            }
            _ => {}
        }
        Ok(count)
    }
}

impl<const BUG: u8> Drop for Server<BUG> {
    fn drop(&mut self) {
        if BUG == SAVES_WHEN_DROPPED {
            self.node.disk().save(&*self.count.lock()).expect("a disk");
        }
    }
}

/// Saves `state` every few seconds.
pub async fn keep_saving(node: Node, state: Arc<Mutex<impl serde::Serialize>>) {
    loop {
        sleep(Duration::from_secs(3)).await;
        node.disk().save(&*state.lock()).expect("a disk");
    }
}
