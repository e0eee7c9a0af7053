//! A queue between the event loop and simulated nodes, cheaper than tokio's multi-threaded channels.

use std::collections::VecDeque;
use std::mem::swap;
use std::sync::Arc;
use std::task::{Context, Poll, Waker, ready};

use common::Mutex;
use tokio::task::coop;

/// A queue of events with one reader.
pub struct NodeEventQueue<T> {
    events: VecDeque<T>,
    reader: Option<Waker>,
    /// The maximum queue length. Without a limit, a handler that sends in an endless loop would exhaust memory.
    pub capacity: usize,
}

impl<T> NodeEventQueue<T> {
    /// The remaining capacity.
    pub fn room(&self) -> usize {
        self.capacity.saturating_sub(self.events.len())
    }

    /// Adds an event, even if the queue is full.
    pub fn push(&mut self, event: T) {
        self.events.push_back(event);
        if let Some(reader) = self.reader.take() {
            reader.wake();
        }
    }
}

/// The queue's reader. It takes all events at once, because locking costs more than handling a typical event.
pub struct Reader<T> {
    pub unread: Arc<Mutex<NodeEventQueue<T>>>,
    taken: VecDeque<T>,
}

impl<T> Reader<T> {
    pub fn new(capacity: usize) -> Reader<T> {
        let unread = NodeEventQueue { events: VecDeque::new(), reader: None, capacity };
        Reader { unread: Arc::new(Mutex::new(unread)), taken: VecDeque::new() }
    }

    /// How many events the reader has taken from the queue but not yet returned.
    pub fn in_hand(&self) -> usize {
        self.taken.len()
    }

    /// How many events the reader has not yet returned.
    pub fn queued(&self) -> usize {
        self.taken.len() + self.unread.lock().events.len()
    }

    pub fn pop(&mut self) -> Option<T> {
        if self.taken.is_empty() {
            swap(&mut self.taken, &mut self.unread.lock().events);
        }
        self.taken.pop_front()
    }

    /// Polls for the next event. Like tokio's channels, this takes part in cooperative scheduling.
    pub fn poll_pop(&mut self, context: &mut Context) -> Poll<T> {
        let budget = ready!(coop::poll_proceed(context));
        if self.taken.is_empty() {
            let mut unread = self.unread.lock();
            if unread.events.is_empty() {
                unread.reader.get_or_insert_with(|| context.waker().clone());
                return Poll::Pending;
            }
            swap(&mut self.taken, &mut unread.events);
        }
        budget.made_progress();
        self.taken.pop_front().map_or(Poll::Pending, Poll::Ready)
    }
}
