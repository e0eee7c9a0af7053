//! The workloads `g-counter` and `pn-counter`: a counter that clients add to and read.

mod check;
mod client;
mod explain;
mod results;

use std::sync::Arc;

pub use self::check::{CounterResults, Range, WrongSum};
pub use self::client::Counter;
pub use self::explain::WrongRead;
use super::{Input, Session, SessionOptions, Workload, WorkloadResults};
use crate::json::fields::Fields;
use crate::json::value::JsonValue;

impl Workload for Counter {
    fn name(&self) -> &'static str {
        self.name
    }

    fn operations(&self) -> &'static [&'static str] {
        &["add", "read"]
    }

    fn content(&self, body: &Fields) -> Option<JsonValue> {
        JsonValue::read(body.get("delta").or_else(|| body.get("value"))?).ok()
    }

    fn session(&self, _options: &SessionOptions) -> Box<dyn Session> {
        Box::new(self.clone())
    }

    fn check(&self, input: &Input) -> Arc<dyn WorkloadResults> {
        Arc::new(check::check(input.history, input.nodes))
    }
}
