//! A channel for node events, bounded in bytes. While the channel is full, a node's output has to wait.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio::time::Instant;

use crate::cluster::NodeEvent;

/// The capacity in bytes. A single line always fits, however long it is.
const MAX_BUFFERED_BYTES: usize = 32 * 1024 * 1024;

/// Each event uses this many bytes of capacity, in addition to the length of its text.
const OVERHEAD_BYTES: usize = 256;

/// An event, the time when it was sent, and a permit for the capacity that it occupies.
type Waiting = (NodeEvent, Instant, Option<OwnedSemaphorePermit>);

/// Creates a channel.
pub fn channel() -> (Sender, Receiver) {
    let (sender, events) = mpsc::unbounded_channel();
    let capacity = Arc::new(Semaphore::new(MAX_BUFFERED_BYTES));
    (
        Sender { events: sender, capacity: capacity.clone() },
        Receiver { events, capacity, longest_wait: Duration::ZERO },
    )
}

/// The sending end. Clones share the capacity.
#[derive(Debug, Clone)]
pub struct Sender {
    events: mpsc::UnboundedSender<Waiting>,
    capacity: Arc<Semaphore>,
}

impl Sender {
    /// Waits for `bytes` of capacity, and sends the event. Returns whether the receiver is still open.
    pub async fn send(&self, event: NodeEvent, bytes: usize) -> bool {
        let bytes =
            u32::try_from((bytes + OVERHEAD_BYTES).min(MAX_BUFFERED_BYTES)).unwrap_or(u32::MAX);
        let Ok(capacity) = self.capacity.clone().acquire_many_owned(bytes).await else {
            return false;
        };
        self.events.send((event, Instant::now(), Some(capacity))).is_ok()
    }

    /// Sends a small event without waiting for capacity.
    pub fn send_now(&self, event: NodeEvent) {
        // Ignore the error: sending fails only once the run is over.
        let _ = self.events.send((event, Instant::now(), None));
    }
}

/// The receiving end.
#[derive(Debug)]
pub struct Receiver {
    events: mpsc::UnboundedReceiver<Waiting>,
    capacity: Arc<Semaphore>,
    longest_wait: Duration,
}

impl Receiver {
    /// The next event, or `None` if there will be no more.
    pub async fn recv(&mut self) -> Option<NodeEvent> {
        let (event, sent, _permit) = self.events.recv().await?;
        self.longest_wait = self.longest_wait.max(sent.elapsed());
        Some(event)
    }

    /// The longest time that an event has spent in the channel.
    pub(super) fn longest_wait(&self) -> Duration {
        self.longest_wait
    }

    /// Closes the channel, so that no sender waits.
    pub fn close(&mut self) {
        self.capacity.close();
        self.events.close();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event() -> NodeEvent {
        NodeEvent::Ended { node: 0, exit: world::error::Exit::Status(0) }
    }

    #[tokio::test(start_paused = true)]
    async fn the_longest_wait_of_an_event_is_remembered() {
        let (sender, mut receiver) = channel();
        for seconds in [3, 1] {
            sender.send_now(event());
            tokio::time::advance(Duration::from_secs(seconds)).await;
            receiver.recv().await;
        }
        assert_eq!(receiver.longest_wait(), Duration::from_secs(3));
    }

    #[tokio::test(start_paused = true)]
    async fn a_sender_waits_for_capacity_until_the_receiver_is_closed() {
        let (sender, mut receiver) = channel();
        assert!(sender.send(event(), 10 * MAX_BUFFERED_BYTES).await, "one line always fits");
        sender.send_now(event());
        let waiting = tokio::spawn(async move {
            assert!(sender.send(event(), MAX_BUFFERED_BYTES).await);
            sender.send(event(), 1).await
        });
        tokio::task::yield_now().await;
        assert_eq!(receiver.events.len(), 2, "the rest waits for room");
        for _ in 0..2 {
            assert!(receiver.recv().await.is_some());
        }
        tokio::task::yield_now().await;
        assert_eq!(receiver.events.len(), 1);
        receiver.close();
        assert!(!waiting.await.unwrap(), "the receiver is closed");
    }
}
