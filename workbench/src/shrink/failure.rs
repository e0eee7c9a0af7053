//! How a run failed. Shrinking keeps only runs that fail in the same way.

use std::fmt;

use world::checker::{Basis, Class, Finding, KnownFinding, Targets};
use world::error::Error;
use world::workload::Results;

use super::case::Case;
use crate::outcome::RunOutcome;
use crate::output::labels::SeedFailure;

/// How a run failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// A checker reported this finding.
    Found(Finding),
    /// The run ended early, because of a node.
    NodeFailed,
    /// The run ended early, because the nodes flooded the network with messages.
    Storm,
}

impl FailureKind {
    /// The failure in these results, if they are invalid. The workload's findings take priority over other failures.
    pub fn of(results: &Results) -> Option<FailureKind> {
        results.deciding_finding().map(FailureKind::Found)
    }

    fn known(self) -> Option<&'static KnownFinding> {
        match self {
            FailureKind::Found(finding) => finding.known(),
            FailureKind::NodeFailed | FailureKind::Storm => None,
        }
    }

    /// Whether the failure comes from the liveness check or from a later check.
    pub(super) fn is_after_faults(self) -> bool {
        self.known().is_some_and(|known| known.basis == Basis::FinalCheck)
    }

    /// Whether the failure is that too few operations succeeded.
    pub(crate) fn is_statistical(self) -> bool {
        self.known()
            .is_some_and(|known| known.class == Class::Progress && known.basis == Basis::Totals)
    }

    /// Whether this failure would still prove a bug on a very slow network. Some failures wouldn't. For example, high
    /// latency can make even a correct server time out or stop making progress.
    pub(super) fn is_independent_of_latency(self) -> bool {
        self.known().is_none_or(|known| matches!(known.class, Class::Safety | Class::Protocol))
    }

    /// Whether the run would pass if it were checked as a scenario. Scenarios are checked more leniently than random
    /// runs. Shrinking works on scenarios, so it can't reproduce such a failure.
    pub(crate) fn is_excused_in_scenario(self, as_scenario: impl FnOnce() -> Results) -> bool {
        self.is_statistical() && FailureKind::of(&as_scenario()).is_none()
    }

    /// The failure of a run that ended with `error`. Returns `None` if the run is undecided.
    pub fn of_error(error: &Error) -> Option<FailureKind> {
        let kind = match error {
            Error::Storm(_) => FailureKind::Storm,
            _ => FailureKind::NodeFailed,
        };
        RunOutcome::from(error).is_failed().then_some(kind)
    }
}

impl Case {
    /// Turns off the checks and limits that are unrelated to `failure`.
    pub(super) fn demanding_only(mut self, failure: FailureKind) -> Case {
        let options = &mut self.options;
        options.remove_cost_limits();
        let Targets { max_failures, excuse_outages, .. } = std::mem::take(&mut options.targets);
        if failure == FailureKind::Found(Finding::FAILURES) {
            (options.targets.max_failures, options.targets.excuse_outages) =
                (max_failures, excuse_outages);
        } else {
            options.availability = None;
        }
        self
    }
}

impl From<FailureKind> for SeedFailure {
    fn from(kind: FailureKind) -> SeedFailure {
        match kind {
            FailureKind::Found(finding) => SeedFailure::Found(finding.name().to_owned()),
            FailureKind::NodeFailed => SeedFailure::NodeFailed,
            FailureKind::Storm => SeedFailure::Storm,
        }
    }
}

impl fmt::Display for FailureKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(SeedFailure::from(*self).name())
    }
}
