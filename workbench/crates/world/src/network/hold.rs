//! Holds: faults in which a link buffers its messages for a while, and then delivers them all.

use crate::time::Time;

/// A period in which one node's messages to another are held back. By default, all messages that are sent during the
/// hold arrive no earlier than `until`. Unlike a partition, a hold loses no messages, so the receiver gets messages that
/// are long out of date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hold {
    /// When the messages are released.
    pub until: Time,
    /// The sender.
    pub from: usize,
    /// The receiver.
    pub to: usize,
    /// If set, only messages sent before this time are held. Later messages can overtake the held messages.
    pub sent_before: Option<Time>,
}

impl Hold {
    /// Creates a hold on the link `(from, to)` that lasts until the time `until`.
    pub fn new((from, to): (usize, usize), until: Time) -> Hold {
        Hold { until, from, to, sent_before: None }
    }

    /// Holds only the messages that are sent before `time`.
    pub fn only_sent_before(self, time: Time) -> Hold {
        Hold { sent_before: (time < self.until).then_some(time), ..self }
    }

    /// The time from which new messages are no longer held.
    pub fn cutoff(&self) -> Time {
        self.sent_before.map_or(self.until, |time| time.min(self.until))
    }

    /// Maps each of the hold's times through the function `time`.
    pub fn retimed(self, time: impl Fn(Time) -> Time) -> Hold {
        Hold { until: time(self.until), ..self }.only_sent_before(time(self.cutoff()))
    }
}
