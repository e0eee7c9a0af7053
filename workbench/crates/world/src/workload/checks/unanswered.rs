//! Chooses which failed requests a run explains, and whether they come before its violations.
//!
//! If a node deadlocks, its final poll times out, and the checker reports messages that were never read. The timeout is
//! the cause, so it comes first. It can't cause a wrong offset, so it follows such a violation, but is never omitted.

use std::io::{self, BufRead, Seek};

use super::failures;
use super::silence::Silence;
use super::slow_starts::SlowStarts;
use crate::checker::unreachable::{FailedOperation, failed_operations};
use crate::checker::{Finding, Verdict, targets};
use crate::names::NodeNames;
use crate::record::classification::{Purpose, operations_for};
use crate::record::history::{Failure, History, Process};
use crate::workload::Results;
use crate::workload::explanation::Explained;

/// The findings which say that no node returned an acknowledged value.
const NEVER_RETURNED: [Finding; 2] = [Finding::LOST, Finding("unseen")];

const DATA_MAY_EXIST: &str =
    "the final phase could not read everything, so missing data may still exist";

/// The explanations of a run's failed requests.
#[derive(Default)]
pub struct FailureReasons {
    /// The failure that has caused the run's other findings, if one has.
    pub root: Option<Explained>,
    pub others: Vec<Explained>,
}

impl FailureReasons {
    pub fn find(
        results: &Results,
        nodes: &NodeNames,
        history: &History,
        journal: &mut (impl BufRead + Seek),
    ) -> io::Result<FailureReasons> {
        let mut reasons = FailureReasons::default();
        if results.verdict == Verdict::Valid {
            return Ok(reasons);
        }

        let failed: Vec<_> = failed_operations(history, nodes, Purpose::WORKLOAD).collect();
        let mut explained_finals = vec![];
        match Ending::find(results, nodes, history, &failed) {
            Ending::AlreadyExplained => {}
            Ending::Silence { silence, is_root } => reasons.add(silence.into(), is_root),
            Ending::FailedFinals { finals, is_root } => {
                journal.rewind()?;
                if let Some(request) = failures::explain(&finals, nodes, history, journal)? {
                    let note = if is_root { Some(DATA_MAY_EXIST.to_owned()) } else { None };
                    reasons.add(Explained::new(request, note), is_root);
                }
                explained_finals = finals;
            }
        }

        // A node that is killed while it starts answers nothing, so that can explain missing evidence, but no violation.
        if results.verdict == Verdict::Unknown {
            journal.rewind()?;
            if let Some(starts) = SlowStarts::find(history, &mut *journal)? {
                let is_root = reasons.root.is_none();
                reasons.add(starts.into(), is_root);
            }
        }

        // Requests to nodes that were down or paused can far outnumber the failures that matter.
        let excuses_outages = results.stats.unreachable.is_excused;
        let mut unexcused: Vec<_> =
            failed.iter().filter(|failed| !(excuses_outages && failed.is_unreachable)).collect();
        // If an error may be the correct answer to its request, any other failure is a better example.
        let may_be_correct = |failed: &FailedOperation| {
            let code = failed.failure.code();
            code.is_some_and(|code| results.workload.may_answer_with(failed.invoked.f, code))
        };
        if !unexcused.iter().all(|failed| may_be_correct(failed)) {
            unexcused.retain(|failed| !may_be_correct(failed));
        }
        // The check for malformed replies has its own explanation.
        if results.guarantee_findings().contains(&Finding::MALFORMED_REPLIES) {
            unexcused.retain(|failed| !matches!(failed.failure, Failure::Malformed { .. }));
        }
        let is_explained = first_index(&unexcused) == first_index(&explained_finals);
        if has_too_many_failures(results) && !is_explained {
            journal.rewind()?;
            if let Some(request) = failures::explain(&unexcused, nodes, history, journal)? {
                reasons.others.insert(0, request.into());
            }
        }
        Ok(reasons)
    }

    fn add(&mut self, reason: Explained, is_root: bool) {
        if is_root {
            self.root = Some(reason);
        } else {
            self.others.push(reason);
        }
    }
}

/// What went wrong with the requests at the end of a run. `is_root` says whether that has caused the other findings.
enum Ending<'a> {
    /// Another check already says that the nodes have stopped answering.
    AlreadyExplained,
    Silence {
        silence: Silence,
        is_root: bool,
    },
    /// The failed final requests that are worth explaining. There may be none.
    FailedFinals {
        finals: Vec<&'a FailedOperation<'a>>,
        is_root: bool,
    },
}

impl<'a> Ending<'a> {
    fn find(
        results: &Results,
        nodes: &NodeNames,
        history: &History,
        failed: &'a [FailedOperation<'a>],
    ) -> Ending<'a> {
        let findings = results.guarantee_findings();
        if findings.contains(&Finding::OVERLOADED) || findings.contains(&Finding::NOT_SERVING) {
            return Ending::AlreadyExplained;
        }

        let has_violation = results.guarantee_verdict() == Verdict::Invalid;
        let is_never_returned =
            findings.first().is_some_and(|first| NEVER_RETURNED.contains(first));
        if let Some(silence) = Silence::find(history, nodes, last_phases(history, has_violation)) {
            return Ending::Silence { silence, is_root: is_never_returned || !has_violation };
        }

        let mut finals: Vec<_> = failed
            .iter()
            .filter(|failed| failed.invoked.is_final && !failed.is_unreachable)
            .collect();
        // If some node answered all its final requests without a value, failures elsewhere don't explain the loss.
        let fails_everywhere = operations_for(history, &[Purpose::Final])
            .all(|(operation, ..)| finals.iter().any(|failed| failed.node == operation.node));
        // Unlike a set, a log is read in several requests, so a failed one leaves that node's log incomplete.
        let is_log_unfinished =
            results.workload.logs() > 0 && findings.first() == Some(&Finding::INCOMPLETE);

        let is_root = is_log_unfinished || (is_never_returned && fails_everywhere);
        if !is_root {
            finals.retain(|failed| *failed.failure == Failure::Timeout);
        }
        Ending::FailedFinals { finals, is_root }
    }
}

/// The requests that can show that a node has stopped answering.
fn last_phases(history: &History, has_violation: bool) -> &'static [Purpose] {
    // Without final requests, faults or probes, there is only the main phase.
    let has_only_main_phase =
        history.events().iter().all(|event| !event.is_final && event.process != Process::Nemesis);
    if has_only_main_phase && has_violation {
        &[Purpose::Planned]
    } else {
        &[Purpose::Final, Purpose::ServingProbe]
    }
}

fn first_index(failures: &[&FailedOperation]) -> Option<usize> {
    failures.first().map(|failed| failed.invoked.index)
}

fn has_too_many_failures(results: &Results) -> bool {
    let mut limits = results.targets.iter().filter(|target| target.name == targets::FAILURES);
    results.availability.verdict == Verdict::Invalid
        || limits.any(|limit| limit.verdict() == Verdict::Invalid)
}
