//! The workload of a run, as the shared checks see it.

use std::collections::BTreeSet;

use crate::compact::CollectCompact;
use crate::record::classification::{is_refusal, is_success, liveness_probes};
use crate::record::history::{Event, History};
use crate::record::judgement::Judgement;
use crate::record::serving::ServingRecord;
use crate::workload::{Input, WorkloadKind};

/// A built-in or a custom workload. The field `Input::workload` holds only a placeholder for a custom workload, so
/// checks use this type, and decide about each variant.
#[derive(Debug, Clone, Copy)]
pub enum RunWorkload<'a> {
    BuiltIn(WorkloadKind),
    /// The user's checker has already run, with this result.
    Custom(&'a Judgement),
}

impl<'a> Input<'a> {
    pub(crate) fn workload(&self) -> RunWorkload<'a> {
        self.history.judgement().map_or(RunWorkload::BuiltIn(self.workload), RunWorkload::Custom)
    }
}

impl RunWorkload<'_> {
    /// Whether at least one operation named `f` must succeed.
    pub fn must_succeed(self, f: &str) -> bool {
        match self {
            RunWorkload::BuiltIn(workload) => workload.must_succeed(f),
            RunWorkload::Custom(_) => true,
        }
    }

    /// The refusals that a correct server could also have returned, as indices of events in the history.
    pub fn refusals(self, history: &History) -> BTreeSet<usize> {
        match self {
            RunWorkload::BuiltIn(workload) => workload.correct_errors(history),
            // Only the user's checker can tell whether a refusal is correct.
            RunWorkload::Custom(_) => {
                let refusals = history.events().iter().filter(|event| is_refusal(event));
                refusals.map(|event| event.index).collect_compact()
            }
        }
    }

    /// Whether a correct cluster may have a leader.
    pub fn may_elect_leader(self) -> bool {
        match self {
            RunWorkload::BuiltIn(workload) => workload.may_elect_leader(),
            RunWorkload::Custom(_) => true,
        }
    }

    /// Whether a flag in `input` asks for a check of the final reads.
    pub fn requires_final_reads(self, input: &Input) -> bool {
        match self {
            RunWorkload::BuiltIn(_) => input.strict || input.options.final_reads,
            // The serving check covers the final requests, unless the user has turned it off.
            RunWorkload::Custom(_) => false,
        }
    }
}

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
