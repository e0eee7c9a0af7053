//! Answers `init`, and nothing else yet.

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server;

/// The requests that the node accepts. In JSON, the `type` field is the variant's name in snake case.
#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {}

/// The replies that the node can send.
#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Server
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {}
    }
}
