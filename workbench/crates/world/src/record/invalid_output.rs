//! Collects each node's invalid output: lines that aren't valid messages, and replies that match no request.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::endpoint::Endpoint;
use crate::names::NodeNames;
use crate::time::Time;

/// A line of a node's stdout that is not a valid message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvalidLine {
    /// When it was read.
    pub time: Time,
    /// A sentence that tells the user what is wrong with the line.
    pub reason: String,
    /// The line, truncated.
    pub line: String,
}

/// The invalid lines of a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvalidOutputOf {
    /// The node's name.
    pub node: String,
    /// The number of invalid lines.
    pub count: u64,
    /// The first few invalid lines.
    pub first: Vec<InvalidLine>,
}

/// The invalid lines of each node, in node order. Nodes without any are omitted.
pub type InvalidOutput = Vec<InvalidOutputOf>;

/// Counts each sender's invalid lines, and keeps the first few. The sender is an `Endpoint` rather than a node index,
/// because a faulty node can claim to be a client in a message's `src`.
#[derive(Debug, Default)]
pub struct InvalidOutputLog(BTreeMap<Endpoint, (u64, Vec<Kept>)>);

#[derive(Debug)]
struct Kept {
    at: Instant,
    reason: String,
    line: String,
}

impl InvalidOutputLog {
    const MAX_KEPT_LINES: usize = 5;

    /// Records an invalid line of `node`. Returns whether it is the node's first.
    pub fn add(&mut self, node: Endpoint, at: Instant, reason: String, line: String) -> bool {
        let (count, kept) = self.0.entry(node).or_default();
        *count += 1;
        if kept.len() < InvalidOutputLog::MAX_KEPT_LINES {
            kept.push(Kept { at, reason, line });
        }
        *count == 1
    }

    /// Adds the lines of another log.
    pub fn append(&mut self, other: InvalidOutputLog) {
        for (node, (more, mut lines)) in other.0 {
            let (count, kept) = self.0.entry(node).or_default();
            *count += more;
            kept.append(&mut lines);
            kept.sort_by_key(|line| line.at);
            kept.truncate(InvalidOutputLog::MAX_KEPT_LINES);
        }
    }

    /// The first invalid line of `node`, as a pair of the reason and the line.
    pub fn first(&self, node: Endpoint) -> Option<(&str, &str)> {
        let (_, kept) = self.0.get(&node)?;
        kept.first().map(|kept| (kept.reason.as_str(), kept.line.as_str()))
    }

    /// Groups the lines by node, with times relative to `origin`, the start of the main phase.
    pub fn by_node(self, nodes: &NodeNames, origin: Instant) -> InvalidOutput {
        let invalid_line = |Kept { at, reason, line }| InvalidLine {
            time: Time::between(origin, at),
            reason,
            line,
        };
        let of_node = |(node, (count, kept)): (Endpoint, (u64, Vec<Kept>))| InvalidOutputOf {
            node: nodes.of_endpoint(node).into_owned(),
            count,
            first: kept.into_iter().map(invalid_line).collect(),
        };
        self.0.into_iter().map(of_node).collect()
    }
}
