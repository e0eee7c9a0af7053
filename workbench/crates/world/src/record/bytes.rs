//! With `--max-bytes-per-op`, a run records how many bytes the servers received from each other. The last event in the
//! history holds this number and the limit, so that a stored run can be checked again.

use serde_json::json;

use crate::record::history::{History, Value};
use crate::time::Time;

/// The name of the history event that holds the byte count and the limit.
pub const SERVER_BYTES: &str = "server-bytes";

/// Records how many bytes were delivered between servers, and how many are allowed per operation.
pub fn record(history: &mut History, time: Time, bytes: u64, max_per_op: u64) {
    let value = json!({"delivered": bytes, "max-per-op": max_per_op});
    history.nemesis(time, SERVER_BYTES, Value::Json(value));
}

pub(crate) fn server_bytes(history: &History) -> Option<(u64, u64)> {
    let value = history.events().last()?.nemesis_json(SERVER_BYTES)?;
    value["delivered"].as_u64().zip(value["max-per-op"].as_u64())
}
