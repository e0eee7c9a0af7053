//! Tells whether the workbench disturbed a run's main phase. If it did, even a correct cluster may serve little.

use crate::record::absences::absences;
use crate::record::clocks::CLOCK;
use crate::record::history::History;
use crate::record::holds::HOLD;
use crate::record::liveness::liveness_start;
use crate::record::membership::MEMBERSHIP;
use crate::record::serving::ServingRecord;
use crate::record::steady_state::Measurement;
use crate::time::Time;

/// The events that start a fault, apart from outages.
const FAULT_EVENTS: [&str; 4] = ["start-partition", HOLD, CLOCK, MEMBERSHIP];

/// Whether the history shows that the main phase had a fault.
pub fn had_faults(history: &History) -> bool {
    // The liveness check partitions the network itself, so only earlier faults count.
    if let Some(liveness) = liveness_start(history) {
        return has_fault_before(history, liveness.at);
    }

    // Lost and duplicated messages leave no event, but the serving check's record includes them.
    match ServingRecord::find(history) {
        Some((_, record)) => !record.is_fault_free,
        None => has_fault_before(history, Time::MAX),
    }
}

fn has_fault_before(history: &History, end: Time) -> bool {
    let has_outage = absences(history).iter().any(|absence| absence.start() < end);
    has_outage
        || history.events().iter().any(|event| event.time < end && FAULT_EVENTS.contains(&event.f))
}
