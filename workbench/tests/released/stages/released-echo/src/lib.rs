//! Sends every message back unchanged.

use common::{Handler, Node, Result};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

pub struct Server;

// The other stages use `tag = "type"` here, but serde can't read a `RawValue` in a tagged enum. Omitting the tag is
// fine, because `common` still chooses the variant by the message's `type` field.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Request {
    Echo { echo: Box<RawValue> },
}

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    EchoOk { echo: Box<RawValue> },
}

impl Handler for Server {
    type Request = Request;
    type Response = Response;

    fn init(_node: Node) -> Self {
        Server
    }

    async fn handle(&self, request: Request) -> Result<Response> {
        match request {
            Request::Echo { echo } => Ok(Response::EchoOk { echo }),
        }
    }
}
