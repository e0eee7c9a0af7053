//! A long, valid history of the workload `broadcast`.

use serde_json::json;
use world::record::history::{History, Value};
use world::record::recording::Recording;
use world::record::value_set::ValueSet;
use world::time::Time;

/// One operation in this many is a broadcast. The others are reads, which return every value so far.
pub const OPERATIONS_PER_VALUE: usize = 10;

/// The first node gets all operations, and no message is recorded. So the checks that look for a value on another node
/// have to search the whole history.
pub fn recording(operations: usize) -> Recording {
    let mut history = History::new();
    let mut values = ValueSet::default();
    for operation in 0..operations {
        let (f, request, answer) = if operation.is_multiple_of(OPERATIONS_PER_VALUE) {
            let value = operation / OPERATIONS_PER_VALUE;
            values.insert(value);
            ("broadcast", Value::Json(json!(value)), Value::None)
        } else {
            ("read", Value::None, Value::Set(values.clone()))
        };
        let start = 2 * operation as i64;
        let id = history.invoke(Time::from_millis(start), 0, 0, f, request, false);
        history.complete(id, Time::from_millis(start + 1), Ok(answer));
    }
    Recording { history, ..Recording::default() }
}
