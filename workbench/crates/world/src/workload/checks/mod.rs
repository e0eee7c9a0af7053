//! Our own checks that apply to several workloads.
//!
//! Each implements [`Check`]. `Results` lists the checks of a run, and merges them into the verdict, the summary and
//! the explanation.

pub mod answers;
pub mod bytes;
mod claims;
pub(super) mod conflict_words;
mod consumer_request;
pub mod costs;
pub mod disk_overhead;
pub mod downtime;
pub mod excuses;
pub mod failures;
mod faults;
mod frequencies;
mod hot_key;
pub mod invalid_lines;
mod late_replies;
pub mod latency;
pub mod liveness;
pub mod malformed_replies;
mod no_progress;
mod one_node;
pub mod overload;
pub mod reconfiguration;
mod refusals;
mod restarts;
mod sent_requests;
pub mod serving;
pub mod silence;
mod slow_starts;
pub mod unanswered;
pub mod untested;
pub mod write_free_reads;

use std::fmt;
use std::io::{self, BufRead};
use std::sync::Arc;

use super::{Explanation, Input};
use crate::checker::{Finding, Verdict};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::History;

/// Disk checks report this text if all disks are empty. `untested` then makes the verdict unknown.
const EMPTY_DISKS: &str = "not checked, because the nodes' disks are empty";

/// Builds the `results.edn` entry for a check that compares a number with a limit.
fn limit_edn(limit: u64, measured: u64) -> Edn {
    Edn::map([
        ("valid?", Edn::Bool(measured <= limit)),
        ("limit", limit.into()),
        ("measured", measured.into()),
    ])
}

/// The results of a check that runs in addition to the workload's checker.
pub trait Check: fmt::Debug + Send + Sync {
    /// What a problem does to the verdict, and where it is reported.
    fn priority(&self) -> Priority;

    /// The check's own verdict.
    fn verdict(&self) -> Verdict {
        match self.problem().map(|_| self.priority()) {
            Some(Priority::RootCause | Priority::AfterSafety) => Verdict::Invalid,
            Some(Priority::Undecided) => Verdict::Unknown,
            Some(Priority::Warning) | None => Verdict::Valid,
        }
    }

    /// The finding and its one-line description, or `None` if the check passed.
    fn problem(&self) -> Option<(Finding, String)>;

    /// The label and the text of the check's row in the summary.
    fn row(&self) -> (&'static str, String);

    /// Whether the summary shows the row.
    fn has_row(&self) -> bool {
        true
    }

    /// The check's key and value in `results.edn`.
    fn edn_entry(&self) -> Option<(&'static str, Edn)> {
        None
    }

    /// Explains the problem. Called only if the check found one. `journal` is the record of the run's messages.
    fn explain(
        &self,
        _nodes: &NodeNames,
        _history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        Ok(Explanation::default())
    }
}

impl PartialEq for dyn Check {
    fn eq(&self, other: &dyn Check) -> bool {
        self.problem() == other.problem() && self.edn_entry() == other.edn_entry()
    }
}

/// Whether a failed check is reported before or after the problems that the workload's checker found.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// Makes the run invalid, and is always reported first.
    RootCause,
    /// Makes the run invalid, and is reported first unless the workload found a violation.
    AfterSafety,
    /// Makes the verdict unknown, and is reported last.
    Undecided,
    /// Doesn't change the verdict. The problem is explained only if the run has no other problem to explain.
    Warning,
}

/// The optional checks. Each is absent if the run didn't enable it.
pub(super) fn optional(input: &Input) -> Vec<Arc<dyn Check>> {
    let Input { history, nodes, .. } = *input;
    let checks = [
        shared(reconfiguration::Reconfigurations::check(history)),
        shared(liveness::Liveness::check(history)),
        shared(disk_overhead::DiskOverhead::check(history, nodes)),
        shared(write_free_reads::WriteFreeReads::check(history, nodes)),
        shared(downtime::Downtime::check(history)),
        shared(overload::Overload::check(history, nodes)),
        shared(history.conflict().cloned()),
    ];
    checks.into_iter().flatten().collect()
}

pub(super) fn shared(check: Option<impl Check + 'static>) -> Option<Arc<dyn Check>> {
    Some(Arc::new(check?))
}
