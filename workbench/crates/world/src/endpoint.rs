//! The senders and receivers of messages.

use crate::service::Service;

/// The sender or receiver of a message. [`NodeNames`](crate::names::NodeNames) gives its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Endpoint {
    /// A node, by index.
    Node(usize),
    /// A client, by number.
    Client(u64),
    /// A service that nodes can call, such as `lin-kv`.
    Service(Service),
}

impl Endpoint {
    /// Whether the endpoint is a client. Nodes and services both count as servers.
    pub fn is_client(self) -> bool {
        matches!(self, Endpoint::Client(_))
    }
}
