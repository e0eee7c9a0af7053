//! The server: sends every message back unchanged.

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub struct Server;

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Echo { echo: Value },
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    EchoOk { echo: Value },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Server
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        let Request::Echo { echo } = request;
        Ok(Response::EchoOk { echo })
    }
}
