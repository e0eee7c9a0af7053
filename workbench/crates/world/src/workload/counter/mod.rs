//! The workloads `g-counter` and `pn-counter`: a counter that clients add to and read.

mod ask;
mod check;
mod results;
mod why;
mod words;

use std::sync::Arc;

pub use self::ask::Counter;
pub use self::check::{CounterResults, Range, WrongSum};
pub use self::why::WrongRead;
use super::{Input, Session, SessionOptions, Workload, WorkloadResults};
use crate::fields::Fields;
use crate::json_key::JsonValue;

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
