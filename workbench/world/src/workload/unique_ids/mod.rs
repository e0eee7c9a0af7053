//! The workload `unique-ids`: a node generates ids that are unique in the cluster.

mod check;
mod explanation;

use std::sync::Arc;

pub use check::UniqueIdsResults;
pub use explanation::DuplicatedId;
use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use super::client::{fields, read};
use super::session::without_value;
use super::{
    Client, Exchange, Input, Misfit, Request, Session, SessionOptions, Workload, WorkloadResults,
};
use crate::fields::Fields;
use crate::json_key::JsonValue;
use crate::record::history::Value;
use crate::time::Time;

/// Asks for ids; they may be of any JSON type.
pub struct UniqueIds;

impl Workload for UniqueIds {
    fn name(&self) -> &'static str {
        "unique-ids"
    }

    fn operations(&self) -> &'static [&'static str] {
        &["generate"]
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        JsonValue::read(body.get("id")?).ok()
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(UniqueIds)
    }

    fn check(&self, input: &Input) -> Arc<dyn WorkloadResults> {
        Arc::new(check::check(input.history))
    }
}

const GENERATE: Request = Request { f: "generate", value: None };

impl Session for UniqueIds {
    fn next(&mut self, _at: Time, _rng: &mut StdRng) -> Request {
        GENERATE
    }

    fn request(&mut self, f: &str, value: Option<&Json>) -> Result<Request, String> {
        without_value(f, value).map(|()| GENERATE)
    }

    fn client(&self) -> Box<dyn Client> {
        Box::new(UniqueIds)
    }
}

impl Exchange for UniqueIds {
    fn body(&self, _request: &Request) -> Json {
        json!({"type": "generate"})
    }

    fn accept(&self, _f: &str, reply: Fields) -> Result<Value, Misfit> {
        let [id] = fields(reply, "generate_ok", ["id"])?;
        read("id", id)
    }
}
