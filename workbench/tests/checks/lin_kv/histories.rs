//! Histories of clients that read, write, and compare and set a single key.

use std::time::Duration;

use serde_json::{Value as Json, json};
use world::checker::Verdict;
use world::record::history::{Failure, History, Kind, OperationId, Value};
use world::time::Time;
use world::workload::WorkloadResults;
use world::workload::lin_kv::check;

/// A step limit that none of these histories reaches.
const MANY: u64 = 1_000_000;

/// Builds a history with one event per millisecond.
#[derive(Default)]
pub struct Register {
    pub history: History,
    now: Time,
}

impl Register {
    /// Starts an operation. `value` is null for a read, the value for a write, or the pair for a `cas`.
    pub fn invoke(&mut self, process: u64, f: &'static str, value: Json) -> OperationId {
        self.now = self.now + Duration::from_millis(1);
        let value = Value::Json(json!([0, value]));
        self.history.invoke(self.now, process, process as usize % 3, f, value, false)
    }

    /// Completes an operation. Pass the value for a successful read, and null for any other success.
    pub fn end(&mut self, operation: OperationId, outcome: Result<Json, Kind>) {
        self.now = self.now + Duration::from_millis(1);
        let outcome = match outcome {
            Ok(Json::Null) => Ok(Value::None),
            Ok(read) => Ok(Value::Json(json!([0, read]))),
            Err(Kind::Fail) => {
                Err((Kind::Fail, Failure::Reply { code: json!(11), text: "try again".into() }))
            }
            Err(kind) => Err((kind, Failure::Timeout)),
        };
        self.history.complete(operation, self.now, outcome);
    }
}

pub fn verdict(history: &History) -> Verdict {
    check(history, MANY).verdict()
}
