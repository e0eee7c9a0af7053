//! Small servers that answer only under certain conditions.

use std::time::Duration;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use known_bad::registers::{KeysInMemory, Request, Response};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

/// Generates an ID once a majority of the cluster (or `ALL` nodes) has acknowledged a ping. Loses
/// its counter on restart, unless `SAVES` is set.
pub struct Pings<const ALL: bool, const SAVES: bool> {
    node: Node,
    count: Mutex<u64>,
}

/// A correct server.
pub type NeedsMajority = Pings<false, true>;
pub type NeedsAll = Pings<true, true>;
pub type Forgets = Pings<false, false>;

impl<const ALL: bool, const SAVES: bool> Handler for Pings<ALL, SAVES> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        let count = Mutex::new(node.disk().load().unwrap().unwrap_or(0));
        Pings { node, count }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        if request["type"] == "ping" {
            return Ok(json!({"type": "ping_ok"}));
        }
        let peers = self.node.peers().len();
        let mut missing = if ALL { peers } else { peers.div_ceil(2) };
        let mut replies =
            self.node.rpc_peers::<Json>(&json!({"type": "ping"}), Duration::from_millis(500));
        while missing > 0 {
            let no_quorum = || Error::new(ErrorCode::TemporarilyUnavailable, "no quorum");
            let (_, reply) = replies.next().await.ok_or_else(no_quorum)?;
            missing -= usize::from(reply.is_ok());
        }
        let mut count = self.count.lock();
        *count += 1;
        if SAVES {
            self.node.disk().save(&*count)?;
        }
        Ok(json!({"type": "generate_ok", "id": [self.node.id(), *count]}))
    }
}

/// Only n0 and n1 generate IDs, starting 3 s after they start. No node forwards a request.
pub struct StartsSlowly {
    node: Node,
    started: Instant,
}

impl Handler for StartsSlowly {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        StartsSlowly { node, started: Instant::now() }
    }

    async fn handle(&self, _request: Json) -> Result<Json> {
        if self.started.elapsed() < Duration::from_secs(3) || self.node.id() > "n1" {
            return Err(Error::new(ErrorCode::TemporarilyUnavailable, "not the leader"));
        }
        Ok(json!({"type": "generate_ok", "id": self.node.random_range(0..u64::MAX)}))
    }
}

/// A store for one node, which does not support `cas`.
pub struct WithoutCas(KeysInMemory);

impl Handler for WithoutCas {
    type Request = Request;
    type Response = Response;

    fn init(node: Node) -> Self {
        WithoutCas(KeysInMemory::init(node))
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Cas { .. } => Err(Error::new(ErrorCode::NotSupported, "no cas")),
            request => self.0.handle(request).await,
        }
    }
}

/// Acknowledges writes, and returns null for every read.
pub struct ReadsNull;

impl Handler for ReadsNull {
    type Request = Json;
    type Response = Json;

    fn init(_node: Node) -> Self {
        ReadsNull
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        Ok(match request["type"] == "read" {
            true => json!({"type": "read_ok", "value": null}),
            false => json!({"type": "write_ok"}),
        })
    }
}
