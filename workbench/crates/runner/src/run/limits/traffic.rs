//! Counts the messages that nodes send in some period, and suggests why there are so many.

use world::endpoint::Endpoint;
use world::names::NodeNames;
use world::text::{counted, size};

/// Messages of at least this average size are suspected of growing.
const LARGE_BYTES: u64 = 2_000;

pub const GROWING_MESSAGES: &str = "Does a list collect duplicates, or does a message contain earlier messages? \
    Keep values in a set, and send a peer only what it is missing.";

#[derive(Debug)]
pub struct Traffic {
    pub messages: u64,
    pub bytes: u64,
    /// How many replies arrived after their RPC had ended. Only simulated nodes report this.
    pub late_replies: u64,
    bytes_by_node: Vec<u64>,
}

impl Traffic {
    pub fn new(nodes: usize) -> Traffic {
        Traffic { messages: 0, bytes: 0, late_replies: 0, bytes_by_node: vec![0; nodes] }
    }

    pub fn add(&mut self, src: Endpoint, bytes: u64) {
        self.messages += 1;
        self.bytes += bytes;
        if let Endpoint::Node(node) = src {
            self.bytes_by_node[node] += bytes;
        }
    }

    /// The node that has sent the most bytes.
    pub fn top_sender(&self) -> usize {
        let nodes = 0..self.bytes_by_node.len();
        nodes.max_by_key(|&node| self.bytes_by_node[node]).unwrap_or_default()
    }

    fn average_bytes(&self) -> u64 {
        self.bytes / self.messages.max(1)
    }

    /// The figures, as in `500 messages of 40 bytes on average, and n2 sent the most`.
    pub fn describe(&self, nodes: &NodeNames) -> String {
        format!("{} of {}", counted(self.messages, "message"), self.describe_sizes(nodes))
    }

    /// The figures without the number of messages, as in `40 bytes on average, and n2 sent the most`.
    pub(crate) fn describe_sizes(&self, nodes: &NodeNames) -> String {
        let average = size(self.average_bytes());
        format!("{average} on average, and {} sent the most", &nodes[self.top_sender()])
    }

    /// Replies are at most half of all messages. A server that waits only for a majority drops up to half of its
    /// replies, so that alone doesn't count.
    pub fn are_most_replies_late(&self) -> bool {
        self.late_replies > self.messages / 3
    }

    /// The cause that the figures suggest, if this traffic is too much.
    pub fn cause(&self) -> Option<String> {
        if self.are_most_replies_late() {
            return Some(format!(
                "{} replies arrived after their RPC had given up. Is a timeout shorter than the round trip?",
                self.late_replies
            ));
        }
        (self.average_bytes() >= LARGE_BYTES).then(|| GROWING_MESSAGES.to_owned())
    }
}
