//! How clients ask for ids, and what a reply must look like.

use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use crate::fields::Fields;
use crate::record::history::Value;
use crate::time::Time;
use crate::workload::client::{fields, read};
use crate::workload::session::without_value;
use crate::workload::{Client, Exchange, Misfit, Request, Session};

/// Asks for ids; they may be of any JSON type.
pub struct IdClient;

const GENERATE: Request = Request { f: "generate", value: None };

impl Session for IdClient {
    fn next(&mut self, _at: Time, _rng: &mut StdRng) -> Request {
        GENERATE
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        without_value(f, value).map(|()| GENERATE)
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(IdClient)
    }
}

impl Exchange for IdClient {
    fn body(&self, _request: &Request) -> Json {
        json!({"type": "generate"})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, Misfit> {
        let [id] = fields(reply, "generate_ok", ["id"])?;
        read("id", id)
    }
}
