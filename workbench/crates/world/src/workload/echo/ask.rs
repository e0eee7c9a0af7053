//! What clients ask to have echoed, and what a reply must look like.

use rand::RngExt;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use crate::fields::Fields;
use crate::record::history::Value;
use crate::time::Time;
use crate::workload::client::{fields, read};
use crate::workload::{Client, Exchange, Misfit, Request, Session};

/// Asks for the echo of `Please echo K`, K from 0 to 127.
pub struct EchoClient;

impl Session for EchoClient {
    fn next(&mut self, _at: Time, rng: &mut StdRng) -> Request {
        let payload = json!(format!("Please echo {}", rng.random_range(0..128_u32)));
        Request { f: "echo", value: Some(payload) }
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        let payload = value.ok_or_else(|| format!("{f} takes a value: what to echo"))?;
        Ok(Request { f: "echo", value: Some(payload.clone()) })
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(EchoClient)
    }
}

impl Exchange for EchoClient {
    fn body(&self, request: &Request) -> Json {
        json!({"type": "echo", "echo": request.value})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, Misfit> {
        let [echo] = fields(reply, "echo_ok", ["echo"])?;
        read("echo", echo)
    }
}
