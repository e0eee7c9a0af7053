//! The workload `echo`: a node returns what it was sent.

mod check;
mod explanation;

use std::sync::Arc;

pub use check::EchoResults;
pub use explanation::WrongEcho;
use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use super::client::{fields, read};
use super::{
    Client, Exchange, Input, Misfit, Request, Session, SessionOptions, Workload, WorkloadResults,
};
use crate::fields::Fields;
use crate::json_key::JsonValue;
use crate::record::history::Value;
use crate::time::Time;

/// Asks for the echo of `Please echo K`, K from 0 to 127.
pub struct Echo;

impl Workload for Echo {
    fn name(&self) -> &'static str {
        "echo"
    }

    fn operations(&self) -> &'static [&'static str] {
        &["echo"]
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        JsonValue::read(body.get("echo")?).ok()
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(Echo)
    }

    fn check(&self, input: &Input) -> Arc<dyn WorkloadResults> {
        Arc::new(check::check(input.history, input.nodes))
    }
}

impl Session for Echo {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        let payload = json!(format!("Please echo {}", rng.random_range(0..128_u32)));
        Request { f: "echo", value: Some(payload) }
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let payload = value.ok_or_else(|| format!("{f} takes a value: what to echo"))?;
        Ok(Request { f: "echo", value: Some(payload.clone()) })
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(Echo)
    }
}

impl Exchange for Echo {
    fn body(&self, request: &Request) -> Json {
        json!({"type": "echo", "echo": request.value})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, Misfit> {
        let [echo] = fields(reply, "echo_ok", ["echo"])?;
        read("echo", echo)
    }
}
