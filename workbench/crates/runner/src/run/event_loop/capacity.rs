//! Limits how many messages a node handles per second (`--capacity`). The other messages wait in the node's queue.
//!
//! An idle node gets a message at once, and is then busy for a fixed time. With a capacity of 10 per second:
//!
//! ```text
//! arrives   delivered
//!    0 ms        0 ms   the node is idle
//!   10 ms      100 ms   it waits for the first message
//!   20 ms      200 ms   it waits for both
//!  900 ms      900 ms   the node is idle again
//! ```
//!
//! Requests and replies share the queue, whether they come from clients, nodes or services. The queue has no limit,
//! because dropping messages is a decision for the node. A kill empties the queue, and a pause stops it.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;
use world::network::Envelope;
use world::record::journal::Fate;
use world::record::queues::{QueueState, Queues};
use world::time::Time;

use super::{EventLoop, Scheduled};
use crate::console::Phase;

#[derive(Debug, Clone, Default)]
pub(super) struct NodeQueue {
    /// The waiting messages, each with its time of arrival.
    waiting: VecDeque<(Instant, Envelope)>,
    /// When the node will have handled its current message. `None` if the node is idle or paused.
    busy_until: Option<Instant>,
    state: QueueState,
}

impl NodeQueue {
    /// Updates the measurements after the queue's length has changed.
    fn measure(&mut self, now: Time) {
        self.state.length = self.waiting.len();
        self.state.peak = self.state.peak.max(self.state.length);
        if let Some((time, length)) = &mut self.state.midpoint
            && now <= *time
        {
            *length = self.state.length;
        }
    }
}

impl EventLoop<'_> {
    /// Whether messages to `node` are subject to its capacity. Setting up a node takes none.
    pub(super) fn has_queue(&self, node: usize) -> bool {
        self.settings.network.capacity.is_some()
            && self.status.phase != Phase::SetUp
            && self.nodes[node].has_answered_init
    }

    /// Delivers a message if `node` is idle, and queues it otherwise.
    pub(super) fn enqueue(&mut self, node: usize, envelope: Envelope) {
        let (now, queue) = (self.now(), &self.queues[node]);
        if queue.busy_until.is_none()
            && queue.waiting.is_empty()
            && self.nodes[node].outage.is_none()
        {
            self.keep_busy(node, self.moment);
            return self.receive(envelope, None);
        }
        if let Some(storm) = self.message_limits.under_way(&envelope) {
            self.fail_for_storm(storm);
        }
        let NodeQueue { waiting, state, .. } = &mut self.queues[node];
        if waiting.is_empty() {
            state.last_empty = now;
        }
        waiting.push_back((self.moment, envelope));
        self.queues[node].measure(now);
    }

    /// Gives `node` its next message, once it has handled the previous one.
    pub(super) fn dequeue(&mut self, node: usize) {
        // Count from the planned time, because timers are less precise than a high capacity requires.
        let start = self.queues[node].busy_until.take().unwrap_or(self.moment);
        if self.nodes[node].outage.is_none()
            && let Some((queued, envelope)) = self.queues[node].waiting.pop_front()
        {
            self.message_limits.arrived(&envelope);
            let now = self.now();
            self.queues[node].measure(now);
            self.keep_busy(node, start);
            self.receive(envelope, Some(queued));
        }
    }

    /// Continues with the queue of a node that has been resumed.
    pub(super) fn resume_queue(&mut self, node: usize) {
        if self.queues[node].busy_until.is_none() {
            self.dequeue(node);
        }
    }

    fn keep_busy(&mut self, node: usize, start: Instant) {
        let until =
            start + Duration::from_secs(1) / self.settings.network.capacity.unwrap_or(u32::MAX);
        self.queues[node].busy_until = Some(until);
        self.queue.add(until, Scheduled::Dequeue(node));
    }

    /// Empties the queue of `node`, and records this `fate` for its messages.
    pub(super) fn drop_queue(&mut self, node: usize, fate: Fate<Instant>) {
        for (queued, envelope) in std::mem::take(&mut self.queues[node].waiting) {
            self.message_limits.arrived(&envelope);
            self.journal.ended(&envelope, fate, Some(queued));
        }
        let now = self.now();
        self.queues[node].measure(now);
    }

    /// Arranges to record each queue's length at `time`, the middle of the recovery. This sets no timer, so it can't
    /// change the run.
    pub fn sample_queues_at(&mut self, time: Time) {
        for queue in &mut self.queues {
            queue.state.midpoint = Some((time, queue.waiting.len()));
        }
    }

    /// Records the state of the queues for the overload check. `healed` is the time at which the faults ended.
    pub fn record_queues(&mut self, healed: Time) {
        let Some(capacity) = self.settings.network.capacity else { return };
        let (queues, now) = (self.queues.iter().map(|queue| queue.state).collect(), self.now());
        self.history.record(now, Queues::new(capacity, healed, queues));
    }
}
