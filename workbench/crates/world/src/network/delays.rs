//! The latencies of individual messages, identified by their send times.
//!
//! A scenario identifies a message by its position on its link, as in "the third message from n0 to n1". The shrinker
//! minimises a failing run by removing operations, and that can change the positions of later messages. The send time
//! stays the same, so the shrinker identifies messages by send time.

use std::time::Duration;

use super::faults::MessagePlace;
use crate::endpoint::Endpoint;

/// Identifies a message by its send time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Departure {
    /// The time since the first message of the run.
    pub at: Duration,
    /// Its sender and its receiver.
    pub link: (Endpoint, Endpoint),
    /// How many earlier messages were sent on the same link at the same instant.
    pub rank: u32,
}

/// The latency of one message, either sampled at random or set by a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Delay {
    /// The message's position on its link.
    pub place: MessagePlace,
    /// When it was sent.
    pub departure: Departure,
    /// How long it took.
    pub latency: Duration,
}
