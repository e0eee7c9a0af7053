//! Our own checks that apply to several workloads, and the wrapper that adds them to a workload's results.
//!
//! Adding a field to the public struct `Results` would be a breaking change. So a new check implements [`Check`]
//! instead, and [`CombinedResults`] merges it into the verdict, the summary and the explanation.

pub mod answers;
pub mod bytes;
mod claims;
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
pub mod liveness;
pub mod malformed_replies;
mod no_progress;
mod one_node;
pub mod overload;
pub mod reconfiguration;
mod refusals;
mod sent_requests;
pub mod serving;
pub mod silence;
pub mod unanswered;
pub mod untested;
pub mod write_free_reads;

use std::any::Any;
use std::fmt;
use std::io::{self, BufRead};
use std::sync::Arc;

use super::set::{ValueOperation, ValuesResults};
use super::{Explanation, Tile, WorkloadResults};
use crate::checker::{Finding, StatsResults, Verdict};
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
pub trait Check: Any + fmt::Debug + Send + Sync {
    fn priority(&self) -> Priority;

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

    /// Whether [`Check::explain`] needs the journal (the record of the run's messages). If so, the journal is copied
    /// into memory, so that both the workload and the check can read it.
    fn reads_journal(&self) -> bool {
        false
    }

    /// Explains the problem. Called only if the check found one.
    fn explain(
        &self,
        _nodes: &NodeNames,
        _history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        Ok(Explanation::default())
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

/// A workload's results plus one check. To add more checks, nest this wrapper.
#[derive(Debug)]
pub struct CombinedResults {
    pub workload: Arc<dyn WorkloadResults>,
    check: Box<dyn Check>,
}

impl CombinedResults {
    /// Adds `check`, if there is one, to the `workload`'s results.
    pub fn add(
        workload: Arc<dyn WorkloadResults>,
        check: Option<impl Check>,
    ) -> Arc<dyn WorkloadResults> {
        let Some(check) = check else { return workload };
        Arc::new(CombinedResults { workload, check: Box::new(check) })
    }

    /// The check of type `C` among those that were added to `results`.
    pub fn find<C: Check>(results: &dyn WorkloadResults) -> Option<&C> {
        let combined: &CombinedResults = results.downcast()?;
        let check: &dyn Any = &*combined.check;
        check.downcast_ref().or_else(|| CombinedResults::find(&*combined.workload))
    }

    /// How many checks have failed, including the workload's own. An explanation starts with one reason for each.
    pub fn failed_checks(results: &dyn WorkloadResults) -> usize {
        let Some(CombinedResults { workload, check }) = results.downcast() else {
            return usize::from(results.verdict() != Verdict::Valid);
        };
        let has_failed = check.problem().is_some() && check.priority() != Priority::Warning;
        CombinedResults::failed_checks(&**workload) + usize::from(has_failed)
    }

    fn is_root_cause(&self) -> bool {
        self.check.priority() == Priority::RootCause
    }

    fn is_problem_first(&self) -> bool {
        match self.check.priority() {
            Priority::RootCause => true,
            Priority::AfterSafety => self.workload.verdict() != Verdict::Invalid,
            Priority::Undecided | Priority::Warning => false,
        }
    }
}

fn merged<T>(mut list: Vec<T>, items: impl IntoIterator<Item = T>, at_front: bool) -> Vec<T> {
    let index = if at_front { 0 } else { list.len() };
    list.splice(index..index, items);
    list
}

impl WorkloadResults for CombinedResults {
    fn verdict(&self) -> Verdict {
        let own = match self.check.problem().map(|_| self.check.priority()) {
            Some(Priority::RootCause | Priority::AfterSafety) => Verdict::Invalid,
            Some(Priority::Undecided) => Verdict::Unknown,
            Some(Priority::Warning) | None => Verdict::Valid,
        };
        Verdict::merge([self.workload.verdict(), own])
    }

    fn findings(&self) -> Vec<Finding> {
        let finding = self.check.problem().map(|(finding, _)| finding);
        merged(self.workload.findings(), finding, self.is_problem_first())
    }

    fn values(&self) -> Option<&ValuesResults> {
        self.workload.values()
    }

    fn operation(&self) -> Option<ValueOperation> {
        self.workload.operation()
    }

    fn logs(&self) -> usize {
        self.workload.logs()
    }

    fn to_edn(&self) -> Edn {
        self.workload.to_edn()
    }

    fn more_edn(&self) -> Vec<(&'static str, Edn)> {
        merged(self.workload.more_edn(), self.check.edn_entry(), self.is_root_cause())
    }

    fn success(&self, stats: &StatsResults) -> String {
        self.workload.success(stats)
    }

    fn failure(&self) -> Option<String> {
        let check = self.check.problem().map(|(_, line)| line);
        let workload = self.workload.failure();
        if self.is_problem_first() { check.or(workload) } else { workload.or(check) }
    }

    fn tiles(&self) -> Vec<Tile> {
        self.workload.tiles()
    }

    fn rows(&self, stats: &StatsResults) -> Vec<(&'static str, String)> {
        merged(
            self.workload.rows(stats),
            self.check.has_row().then(|| self.check.row()),
            self.is_root_cause(),
        )
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        if self.check.problem().is_none() {
            return self.workload.explain(nodes, history, journal);
        }

        let mut copy = vec![];
        let workload = if self.check.reads_journal() {
            journal.read_to_end(&mut copy)?;
            self.workload.explain(nodes, history, &mut copy.as_slice())?
        } else {
            self.workload.explain(nodes, history, journal)?
        };
        let check = self.check.explain(nodes, history, &mut copy.as_slice())?;
        if self.check.priority() == Priority::Warning {
            return Ok(if workload.is_empty() { check } else { workload });
        }

        // The check's first reason joins the first reasons of the other failed checks. Its further reasons come last.
        let mut reasons = workload.reasons;
        let mut own_reasons = check.reasons.into_iter();
        if let Some(first) = own_reasons.next() {
            let earlier = CombinedResults::failed_checks(&*self.workload).min(reasons.len());
            reasons.insert(if self.is_problem_first() { 0 } else { earlier }, first);
        }
        reasons.extend(own_reasons);
        Ok(Explanation { reasons, ..workload })
    }
}
