//! Decides whether a server's refusal of a request counts as progress.

use crate::record::classification::{is_success, liveness_probes};
use crate::record::history::{Event, History};
use crate::record::serving::ServingRecord;

/// Whether the workload's data can run out, so that a correct server may refuse a request for good.
pub fn may_keep_refusing(history: &History) -> bool {
    history.measured::<ServingRecord>().is_none_or(|record| !record.requires_successes)
}

/// Tests the outcome of a liveness probe. These probes overlap, so one that succeeds may cause others to be refused.
/// Only a response can count as such a refusal, because the checker judges it.
pub fn progress_test(history: &History) -> impl Fn(&Event) -> bool {
    let has_success = liveness_probes(history).any(|(.., end)| end.is_some_and(is_success));
    let accepts_responses = has_success || may_keep_refusing(history);
    move |completion| accepts_responses && completion.failure.is_none()
}
