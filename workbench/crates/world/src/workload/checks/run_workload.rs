//! The workload of a run, as the shared checks see it.

use std::collections::BTreeSet;

use crate::record::history::History;
use crate::record::judgement::Judgement;
use crate::workload::custom::definite_errors;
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

    /// The error replies that a correct server could also have returned, as indices of events in the history.
    pub fn correct_errors(self, history: &History) -> BTreeSet<usize> {
        match self {
            RunWorkload::BuiltIn(workload) => workload.correct_errors(history),
            RunWorkload::Custom(_) => definite_errors(history),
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
