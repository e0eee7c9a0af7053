//! The server: sends every message back unchanged.

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};

pub struct Server;

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Echo { echo: String },
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    EchoOk { echo: String },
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
