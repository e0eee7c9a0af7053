//! A message in flight, and what the network does to it.

use tokio::time::Instant;

use crate::endpoint::Endpoint;
use crate::excerpt::excerpt;
use crate::names::NodeNames;

/// A message in flight.
#[derive(Debug, Clone)]
pub struct Envelope {
    /// Messages are numbered 0, 1, 2, … in the order of sending.
    pub id: u64,
    /// Who sent it.
    pub src: Endpoint,
    /// Who receives it.
    pub dest: Endpoint,
    /// The body, exactly as its sender wrote it. It is valid JSON, but not a `RawValue`, because making one would parse it.
    pub body: Box<str>,
    /// When it was sent.
    pub sent: Instant,
    /// When it arrives, unless a partition blocks it at that moment.
    pub due: Instant,
    /// What the network does to it.
    pub disposition: Disposition,
}

/// What the network does to a message, apart from partitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disposition {
    /// The message is delivered.
    Carried,
    /// The message is dropped, by `--loss` or by a scenario.
    Lost,
    /// This is the second copy of a duplicated message (`--duplicate`).
    Duplicate,
}

impl Envelope {
    /// Whether both the sender and the receiver are servers (nodes or services).
    pub fn is_between_servers(&self) -> bool {
        !self.src.is_client() && !self.dest.is_client()
    }

    /// Describes the message, with a truncated body: `#17 n0 -> n1 {"type":"read"}`.
    pub fn in_words(&self, nodes: &NodeNames) -> String {
        let Envelope { id, src, dest, body, .. } = self;
        let [src, dest] = [src, dest].map(|end| nodes.of_endpoint(*end));
        format!("#{id} {src} -> {dest} {}", excerpt(body.as_bytes()))
    }
}
