//! Correct and buggy echo servers.

use std::marker::PhantomData;

use common::{Error, ErrorCode, Handler, Mutex, Node, Result};
use serde::Deserialize;
use serde_json::{Value, json};

/// How a server replies to its `count`th request, counting from 1.
pub trait Manner: Send + Sync + 'static {
    fn answer(echo: String, count: u64) -> Result<Value>;
}

pub struct Server<M> {
    count: Mutex<u64>,
    manner: PhantomData<M>,
}

#[derive(Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Echo { echo: String },
}

impl<M: Manner> Handler for Server<M> {
    type Request = Request;
    type Response = Value;

    fn init(_node: Node) -> Self {
        Server { count: Mutex::default(), manner: PhantomData }
    }

    async fn handle(&self, Request::Echo { echo }: Request) -> Result<Value> {
        let mut count = self.count.lock();
        *count += 1;
        M::answer(echo, *count)
    }
}

/// Correct for Maelstrom's payloads, which are all strings.
pub struct Faithful;

impl Manner for Faithful {
    fn answer(echo: String, _count: u64) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": echo}))
    }
}

pub struct ChangesThePayload;

impl Manner for ChangesThePayload {
    fn answer(echo: String, _count: u64) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": echo.to_uppercase()}))
    }
}

pub struct OmitsAField;

impl Manner for OmitsAField {
    fn answer(_echo: String, _count: u64) -> Result<Value> {
        Ok(json!({"type": "echo_ok"}))
    }
}

/// With error 13, the request may or may not have taken effect.
pub struct FailsEveryThirdTime;

impl Manner for FailsEveryThirdTime {
    fn answer(echo: String, count: u64) -> Result<Value> {
        match count % 3 {
            0 => Err(Error::new(ErrorCode::Crash, "not this time")),
            _ => Faithful::answer(echo, count),
        }
    }
}
