//! The workload `echo`: a node returns what it was sent.

mod ask;
mod check;
mod results;
mod why;
mod words;

use std::sync::Arc;

pub use self::check::{EchoError, EchoResults};
pub use self::why::WrongEcho;
use super::{Input, Session, SessionOptions, Workload, WorkloadResults};
use crate::fields::Fields;
use crate::json_key::JsonValue;

/// Nodes that answer, and keep nothing.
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
        Box::new(ask::EchoClient)
    }

    fn check(&self, input: &Input) -> Arc<dyn WorkloadResults> {
        Arc::new(check::check(input.history, input.nodes))
    }
}
