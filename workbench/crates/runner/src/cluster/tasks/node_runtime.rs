//! A tokio runtime for one node. The runtime runs only when the simulation gives it a *turn*. In a turn, we first
//! update the runtime's clock, and then run the node's tasks until they are all waiting.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use common::Host;
use tokio::runtime::Runtime;
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio::time::{Instant, advance};

use super::incarnation::NodeFuture;
use crate::system;

/// How often a node gets a turn while it has background tasks. We have to poll, because tokio doesn't tell us when the
/// node's next timer is due.
pub const TICK: Duration = Duration::from_millis(1);

pub struct NodeRuntime {
    /// `None` only while `self` is dropped.
    runtime: Option<Runtime>,
    node: JoinHandle<()>,
    started: Instant,
    all_waiting: Arc<Notify>,
}

impl NodeRuntime {
    /// Creates a runtime whose first task is `node`.
    pub fn new(host: Host, node: NodeFuture, seed: u64) -> io::Result<NodeRuntime> {
        // When all tasks are waiting, tokio normally advances the clock to the next timer. We want the turn to end
        // instead, so the `on_thread_park` callback notifies the `turn` method, which then returns.
        let all_waiting = Arc::new(Notify::new());
        let on_park = all_waiting.clone();
        let runtime = system::paused_runtime(seed)
            .on_thread_park(move || on_park.notify_waiters())
            .build()?;
        let started = {
            let _entered = runtime.enter();
            Instant::now()
        };
        let node = runtime.spawn(host.run(node));
        Ok(NodeRuntime { runtime: Some(runtime), node, started, all_waiting })
    }

    /// Sets the clock to the node's start time plus `age`, calls `deliver`, and runs the tasks until all are waiting.
    pub fn turn(&self, age: Duration, deliver: impl FnOnce()) {
        let Some(runtime) = &self.runtime else { return };
        runtime.block_on(async {
            advance(age.saturating_sub(self.started.elapsed())).await;
            deliver();
            self.all_waiting.notified().await;
        });
    }

    /// Calls `work` in this runtime's context, so that it reads this runtime's clock.
    #[cfg_attr(not(unix), expect(dead_code, reason = "only a node's process calls this"))]
    pub fn enter<T>(&self, work: impl FnOnce() -> T) -> T {
        let _entered = self.runtime.as_ref().map(Runtime::enter);
        work()
    }

    /// Whether the node has background tasks. Without them it has no timers, so it needs no turn until a message
    /// arrives.
    pub fn has_tasks(&self) -> bool {
        self.runtime.as_ref().is_some_and(|runtime| runtime.metrics().num_alive_tasks() > 1)
    }

    pub fn has_ended(&self) -> bool {
        self.node.is_finished()
    }
}

impl Drop for NodeRuntime {
    /// Drops all tasks. We use `shutdown_background`, because tokio panics if a runtime is dropped inside a task.
    fn drop(&mut self) {
        if let Some(runtime) = self.runtime.take() {
            runtime.shutdown_background();
        }
    }
}
