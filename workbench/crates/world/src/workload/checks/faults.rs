//! Tells whether the workbench disturbed a run's main phase. If it did, even a correct cluster may serve little.

use crate::record::history::History;
use crate::record::liveness::liveness_start;
use crate::record::serving::ServingRecord;
use crate::time::Time;

/// Whether the history shows that the main phase had a fault.
pub fn had_faults(history: &History) -> bool {
    // The liveness check partitions the network itself, so only earlier faults count.
    if let Some(liveness) = liveness_start(history) {
        return has_fault_before(history, liveness.at);
    }

    // Lost and duplicated messages leave no event, but the serving check's record includes them.
    match history.measured::<ServingRecord>() {
        Some(record) => !record.is_fault_free,
        None => has_fault_before(history, Time::MAX),
    }
}

fn has_fault_before(history: &History, end: Time) -> bool {
    history.faults().any(|(time, fault)| time < end && fault.disturbs())
}
