//! The workload `unique-ids`: a node generates ids that are unique in the cluster.

mod ask;
mod check;
mod results;
mod why;
mod words;

use std::sync::Arc;

pub use self::check::UniqueIdsResults;
pub use self::why::{DuplicatedId, Issued};
use super::{Input, Session, SessionOptions, Workload, WorkloadResults};
use crate::fields::Fields;
use crate::json_key::JsonValue;

/// A generator of ids.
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
        Box::new(ask::IdClient)
    }

    fn check(&self, input: &Input) -> Arc<dyn WorkloadResults> {
        Arc::new(check::check(input.history))
    }
}
