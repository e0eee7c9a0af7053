//! Chooses which parts of a run appear in its *story*, the step-by-step account of the run.
//!
//! Some checks, such as the downtime check, send extra requests after the main phase. These requests are *probes*.
//! Shrinking can't remove them, so even a fully shrunk run may have a hundred operations. If such a check finds a
//! violation, the story omits most probes. It keeps the main phase, all faults, and the violation.

use std::ops::Range;
use std::time::Duration;

use world::checker::Finding;
use world::checker::PROBE_INTERVAL;
use world::record::history::History;
use world::record::liveness::probes;
use world::time::Time;

use super::line::{Importance, Line, Rank};
use crate::report::violation::Symptom;

/// A story shows only this much of the cluster's downtime, which is enough to include a leader election.
const DOWNTIME_SHOWN: Duration = Duration::from_secs(1);

/// The parts of a run that a story shows.
pub struct ShownPeriod {
    /// When the story starts to omit events. This is usually the time of the first probe.
    omitted_from: Time,
    shown: Range<Time>,
    /// Whether the violation is about what nodes write to their disks.
    pub is_about_disks: bool,
}

impl ShownPeriod {
    /// The period to show for a violation that starts at `start`. `None` if the whole run matters.
    pub fn of(
        finding: Finding,
        start: Time,
        symptoms: &[Symptom],
        history: &History,
    ) -> Option<ShownPeriod> {
        let shown = match finding {
            Finding::DOWNTIME => start..start + DOWNTIME_SHOWN,
            Finding::DISK_OVERHEAD | Finding::WRITES_ON_READ => {
                let request = symptoms.first()?.invoked?;
                request..request + PROBE_INTERVAL
            }
            _ => return None,
        };
        let (first_probe, invoked, _) = probes(history).next()?;
        let is_first_operation = history.operations().first() == Some(first_probe);
        let omitted_from = if is_first_operation { Time::ZERO } else { invoked.time };
        Some(ShownPeriod { omitted_from, shown, is_about_disks: finding != Finding::DOWNTIME })
    }

    pub fn contains(&self, time: Time) -> bool {
        (Time::ZERO..self.omitted_from).contains(&time) || self.shown.contains(&time)
    }

    /// The line that marks the omission.
    pub fn line(&self) -> Line {
        let Range { start, end } = self.shown;
        let text =
            format!("… from here on, only faults and the events from {start} to {end} are shown");
        Line {
            importance: Importance::Essential,
            ..Line::new(self.omitted_from, Rank::BeforeFaults, text)
        }
    }
}
