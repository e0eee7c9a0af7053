//! A reply to a client that no longer exists. The workbench drops it, but Maelstrom stops reading its sender's output.

/// The first such reply of a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReplyToClosedClient {
    /// A client is replaced after an operation whose outcome is unknown.
    AfterTimeout {
        /// The sender's name.
        node: String,
        /// The reply, truncated.
        body: String,
    },
    /// The client that sends `init` is closed after the first reply.
    AfterInit {
        /// The sender's name.
        node: String,
    },
}
