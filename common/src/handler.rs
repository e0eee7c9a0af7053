//! The trait that a server implements.

use std::sync::Arc;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::{Error, ErrorCode, Node, Result, View};

/// A server: its request and response types, and the code that handles a request.
///
/// Define `Request` and `Response` as enums with `#[serde(tag = "type", rename_all = "snake_case")]`, and give them one
/// variant for each message type. The compiler then checks that every request is handled, and an unknown `type` gets
/// error 10 (not supported).
pub trait Handler: Send + Sync + Sized + 'static {
    /// The fields of a request's body, without `msg_id`. A body that does not deserialise to this
    /// type gets error 12 (malformed request).
    type Request: DeserializeOwned + Send;
    /// The body of a reply. Must serialise to a JSON object with a `type`. [`serve`](crate::serve) adds `in_reply_to`.
    type Response: Serialize + Send;

    /// Creates the server. Called once, when the `init` message has told the node its name and its peers. If this
    /// method panics, the `init` message gets error 13 (crash), and the sender may retry it.
    fn init(node: Node) -> Self;

    /// Starts background tasks that need access to the server. Called once, right after [`init`](Self::init) and before
    /// any request. A panic here is treated like a panic in `init`. By default, this method does nothing.
    ///
    /// ```
    /// # use {common::{Handler, Node}, serde_json::Value, std::sync::Arc};
    /// # struct Server { node: Node }
    /// # impl Server { async fn send_heartbeats(&self) {} }
    /// # impl Handler for Server {
    /// #     type Request = Value;
    /// #     type Response = Value;
    /// #     fn init(node: Node) -> Self { Server { node } }
    /// fn start(self: Arc<Self>) {
    ///     let server = self.clone();
    ///     self.node.spawn(async move { server.send_heartbeats().await });
    /// }
    /// # }
    /// ```
    fn start(self: Arc<Self>) {}

    /// Handles one request.
    ///
    /// A node has one thread, so its handlers and background tasks interleave only at an `.await`. The code between two
    /// `.await`s is one atomic step. While one request waits, later requests can overtake it, and can change the
    /// server's state. If no request has to wait, replies are sent in the order of the requests.
    ///
    /// A returned error is sent as the reply, and a panic is answered with error 13 (crash). A
    /// request without a `msg_id` is handled, but not answered.
    ///
    /// Implement this method or [`handle_from`](Self::handle_from), or else requests get error 10 (not supported).
    fn handle(
        &self,
        request: Self::Request,
    ) -> impl Future<Output = Result<Self::Response>> + Send {
        let _ = request;
        let text =
            "this server has no handler: implement `handle` or `handle_from` in its `impl Handler`";
        async move { Err(Error::new(ErrorCode::NotSupported, text)) }
    }

    /// Handles one request from `src`, a node such as `n1` or a client such as `c4`. By default,
    /// this calls [`handle`](Self::handle). Implement this method instead if the sender matters,
    /// for instance to avoid forwarding a value back to its sender.
    fn handle_from(
        &self,
        src: &str,
        request: Self::Request,
    ) -> impl Future<Output = Result<Self::Response>> + Send {
        let _ = src;
        self.handle(request)
    }

    /// Describes the server's state for the workbench's debugging pages: the lab and replays. Shows nothing by default.
    ///
    /// ```
    /// # use {common::{Handler, Mutex, Node, View}, serde_json::Value};
    /// # struct Server { count: Mutex<u64> }
    /// # impl Handler for Server {
    /// #     type Request = Value;
    /// #     type Response = Value;
    /// #     fn init(_: Node) -> Self { Server { count: Mutex::new(0) } }
    /// fn show(&self, view: &mut View) {
    ///     view.field("count", *self.count.lock());
    /// }
    /// # }
    /// ```
    ///
    /// The simulator calls this method between messages, and also whenever all tasks are idle. It isn't called in a
    /// sweep (a test of many seeds), or when the node runs as a real process.
    ///
    /// This method must only read the state, and must not panic or lock a [`Mutex`](crate::Mutex) twice. Don't use the
    /// [`Node`] here to send, log, spawn, generate random numbers or access the disk. If you break these rules, the
    /// page shows an error instead of the state.
    fn show(&self, view: &mut View) {
        let _ = view;
    }

    /// Returns a readable version of a message between nodes. This helps if the body is opaque, such as a library's
    /// binary format. The workbench shows the result instead of the body when it displays a simulated run. By default,
    /// every body is shown unchanged.
    ///
    /// `body` is JSON text. Return a JSON object with a `type` field, or `None` to show the body unchanged.
    ///
    /// ```
    /// # use {common::{Handler, Node}, serde_json::{Value, json}};
    /// # struct Server;
    /// # impl Handler for Server {
    /// #     type Request = Value;
    /// #     type Response = Value;
    /// #     fn init(_: Node) -> Self { Server }
    /// fn describe(body: &str) -> Option<Value> {
    ///     let body: Value = serde_json::from_str(body).ok()?;
    ///     let (kind, term) = body["packed"].as_str()?.split_once(':')?;
    ///     Some(json!({"type": kind, "term": term}))
    /// }
    /// # }
    /// ```
    fn describe(body: &str) -> Option<Value> {
        let _ = body;
        None
    }
}
