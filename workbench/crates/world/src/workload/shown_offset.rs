//! The log offsets that replies reveal to clients, for use in pictures.

use crate::json::fields::Fields;

/// Extracts the offsets from a request and its reply.
pub type ReadOffsets = fn(request: &Fields, reply: &Fields) -> Vec<ShownOffset>;

/// A log offset that appeared in a node's reply to a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShownOffset {
    /// The name of the log.
    pub log: String,
    /// The offset.
    pub offset: i64,
    /// What the reply says about the offset.
    pub content: OffsetContent,
}

/// What a reply says about an offset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OffsetContent {
    /// The node acknowledged storing this message at the offset.
    Acknowledged(String),
    /// A poll returned this message at the offset.
    Returned(String),
    /// The offset was committed.
    Committed,
}
