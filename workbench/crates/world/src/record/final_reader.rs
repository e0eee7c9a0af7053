//! With `--one-final-reader`, the reads at the end of a run go to a single node. This module records that node in the
//! history, so that the checker doesn't expect final reads at the other nodes.

use serde_json::json;

use crate::record::history::{History, Value};
use crate::time::Time;

/// The name of the history event that records which node gets the final reads.
pub const FINAL_READER: &str = "final-reader";

/// Records that only this node gets final reads.
pub fn record(history: &mut History, time: Time, node: &str) {
    history.nemesis(time, FINAL_READER, Value::Json(json!(node)));
}

/// Whether only one node got final reads.
pub(crate) fn is_recorded(history: &History) -> bool {
    history.nemesis_events().any(|event| event.is_nemesis(FINAL_READER))
}
