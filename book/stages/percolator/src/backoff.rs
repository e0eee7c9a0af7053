//! Exponential backoff with jitter, as in the `broadcast-3c` stage. All retry loops use this module.

use std::time::Duration;

use common::Node;
use tokio::time::sleep;

/// The delay before the first retry. It doubles with each further retry.
const INITIAL_BACKOFF: Duration = Duration::from_millis(20);
/// Caps the backoff, so that a waiting transaction soon notices that a lock is free.
const MAX_BACKOFF: Duration = Duration::from_millis(200);

pub struct Backoff {
    node: Node,
    delay: Duration,
}

impl Backoff {
    pub fn new(node: Node) -> Self {
        Backoff { node, delay: INITIAL_BACKOFF }
    }

    /// Waits before a retry.
    pub async fn wait(&mut self) {
        // Without jitter, transactions that conflicted once would retry together and conflict again.
        sleep(self.node.random_range(self.delay / 2..=self.delay)).await;
        self.delay = MAX_BACKOFF.min(self.delay * 2);
    }
}
