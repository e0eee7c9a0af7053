//! Holds: faults in which a link buffers its messages for a while, and then delivers them all.

use crate::time::Time;

/// A period during which one node's messages to another are held back. A message that is sent at
/// `at` or later arrives no earlier than `until`. Unlike a partition, a hold loses nothing, so it
/// produces replies that are long out of date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hold {
    /// When it starts.
    pub at: Time,
    /// When the messages are released.
    pub until: Time,
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
}

impl Hold {
    /// Creates a hold on the link `(from, to)` that lasts from `at` to `until`.
    pub fn new((from, to): (usize, usize), at: Time, until: Time) -> Hold {
        Hold { at, until, from, to }
    }
}
