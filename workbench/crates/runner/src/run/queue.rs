//! A queue of scheduled events, ordered by time.

use std::cmp::Ordering;
use std::collections::{BinaryHeap, VecDeque};

use tokio::time::Instant;

/// Scheduled events. Events that are due at the same time come out in insertion order.
#[derive(Debug)]
pub struct EventQueue<T> {
    entries: BinaryHeap<Entry<T>>,
    /// The timeouts. They are added in time order, and most are cancelled, so a `VecDeque` is cheaper than the heap.
    timeouts: VecDeque<Entry<T>>,
    next_sequence: u64,
}

#[derive(Debug)]
struct Entry<T> {
    due: Instant,
    sequence: u64,
    /// Boxed, because the heap moves its entries often.
    event: Box<T>,
}

impl<T> EventQueue<T> {
    pub fn new() -> EventQueue<T> {
        EventQueue { entries: BinaryHeap::new(), timeouts: VecDeque::new(), next_sequence: 0 }
    }

    pub fn add(&mut self, due: Instant, event: T) {
        let entry = self.entry(due, event);
        self.entries.push(entry);
    }

    /// Adds a timeout, that is, an event that is likely to be cancelled. `due` must not be earlier than the due time of
    /// the previous timeout.
    pub fn add_timeout(&mut self, due: Instant, event: T) {
        let entry = self.entry(due, event);
        debug_assert!(self.timeouts.back().is_none_or(|last| last.due <= due));
        self.timeouts.push_back(entry);
    }

    /// Cancels timeouts, oldest first. Stops at the first timeout that is still needed.
    pub fn cancel_timeouts_while(&mut self, is_needless: impl Fn(&T) -> bool) {
        while self.timeouts.front().is_some_and(|entry| is_needless(&entry.event)) {
            self.timeouts.pop_front();
        }
    }

    pub fn next_due(&self) -> Option<Instant> {
        self.entries.peek().max(self.timeouts.front()).map(|entry| entry.due)
    }

    pub fn take_due(&mut self, now: Instant) -> Option<T> {
        self.next_due().filter(|&due| due <= now)?;
        let is_timeout = self.timeouts.front() > self.entries.peek();
        let entry = if is_timeout { self.timeouts.pop_front() } else { self.entries.pop() };
        entry.map(|entry| *entry.event)
    }

    /// Takes all remaining events, in no particular order.
    pub fn drain(&mut self) -> impl Iterator<Item = T> {
        self.entries.drain().chain(self.timeouts.drain(..)).map(|entry| *entry.event)
    }

    fn entry(&mut self, due: Instant, event: T) -> Entry<T> {
        self.next_sequence += 1;
        Entry { due, sequence: self.next_sequence, event: Box::new(event) }
    }
}

/// `BinaryHeap` is a max-heap, so the entry that is due first must compare as the greatest.
impl<T> Ord for Entry<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        (other.due, other.sequence).cmp(&(self.due, self.sequence))
    }
}

impl<T> PartialOrd for Entry<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> PartialEq for Entry<T> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl<T> Eq for Entry<T> {}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn events_come_out_by_time_and_then_in_insertion_order() {
        let now = Instant::now();
        let later = now + Duration::from_millis(1);
        let mut queue = EventQueue::new();
        for (due, thing) in [(later, 'c'), (now, 'a'), (later, 'd'), (now, 'b')] {
            queue.add(due, thing);
        }
        let mut taken = vec![];
        while let Some(thing) = queue.take_due(now) {
            taken.push(thing);
        }
        assert_eq!(taken, ['a', 'b'], "nothing comes before it is due");
        while let Some(thing) = queue.take_due(later) {
            taken.push(thing);
        }
        assert_eq!(taken, ['a', 'b', 'c', 'd']);
    }

    #[test]
    fn timeouts_stay_in_order_with_other_events_unless_cancelled() {
        let now = Instant::now();
        let mut queue = EventQueue::new();
        for (timeout, other) in [('A', 'a'), ('B', 'b'), ('C', 'c')] {
            queue.add_timeout(now, timeout);
            queue.add(now, other);
        }
        queue.cancel_timeouts_while(|timeout| *timeout == 'A');
        assert_eq!(std::iter::from_fn(|| queue.take_due(now)).collect::<String>(), "aBbCc");
    }

    #[test]
    fn many_events_of_one_moment_keep_their_order_and_what_is_left_can_be_drained() {
        let now = Instant::now();
        let mut queue = EventQueue::new();
        (0..100).for_each(|event| queue.add(now, event));
        let taken: Vec<u32> = std::iter::from_fn(|| queue.take_due(now)).take(90).collect();
        assert!(taken.iter().copied().eq(0..90), "{taken:?}");
        let mut left: Vec<u32> = queue.drain().collect();
        left.sort_unstable();
        assert!(left.iter().copied().eq(90..100), "{left:?}");
        assert_eq!(queue.next_due(), None);
    }
}
