//! The trait that a server implements.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Node, Result};

/// A server: the requests it takes, the responses it gives, and how it handles one.
///
/// Make requests and responses two enums with `#[serde(tag = "type", rename_all =
/// "snake_case")]` and one variant for each message type. The compiler then checks that every request
/// is handled, and an unknown `type` gets error 10 (not supported).
pub trait Handler: Send + Sync + Sized + 'static {
    /// A request: the fields of a body, without its ids. A body that does not deserialise to it gets
    /// error 12 (malformed request).
    type Request: DeserializeOwned + Send;
    /// A response: a JSON object with a `type`. [`serve`](crate::serve) adds `in_reply_to`.
    type Response: Serialize + Send;

    /// Creates the server. Called once, when `init` has told the node its name and its peers. If it
    /// panics, `init` gets error 13 (crash), and may be sent again.
    fn init(node: Node) -> Self;

    /// Handles one request. Requests are handled concurrently; replies to those that never wait are
    /// sent in the order of the requests.
    ///
    /// An error is sent as the reply; a panic is answered with error 13 (crash). A request without
    /// `msg_id` is handled, and not answered.
    fn handle(&self, request: Self::Request)
    -> impl Future<Output = Result<Self::Response>> + Send;

    /// Handles one request from `src`, a node such as `n1` or a client such as `c4`. By default it
    /// calls [`handle`](Self::handle): implement it, too, if the sender matters, for instance because a
    /// value need not go back to where it came from. `handle` must exist anyway; it may then call this
    /// one with an empty name.
    fn handle_from(
        &self,
        src: &str,
        request: Self::Request,
    ) -> impl Future<Output = Result<Self::Response>> + Send {
        let _ = src;
        self.handle(request)
    }
}
