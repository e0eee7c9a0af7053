//! Decides whether a smaller run shows the same bug as the original run, given that both have the same kind of failure.
//!
//! A correct server must cope with fewer operations and faults, but it may depend on its cluster. If it relays through
//! n4, it loses values in any cluster without n4. So a run with other nodes must not have any new kind of problem.

use std::collections::BTreeSet;

use common::ErrorCode::{self, Abort, TemporarilyUnavailable, Timeout, TxnConflict};
use runner::system::LoggedProblem;
use world::checker::Finding;
use world::error::Error;
use world::names::NodeNames;
use world::record::history::{Failure, History};
use world::record::queues::{Queues, Trend};
use world::record::recording::Recording;

use super::failure::FailureKind;
use super::violation;
use crate::output::last_words::words;
use crate::output::panics::FatalException;

/// Everything that went wrong in a failing run, apart from the checkers' findings.
#[derive(Clone)]
pub struct Symptoms {
    nodes: NodeNames,
    /// Identifies a node's crash, or a custom workload's violation.
    signature: Option<String>,
    logged: BTreeSet<LoggedProblem>,
    /// The kinds of invalid output, failed operation and fatal exception.
    problems: BTreeSet<String>,
    /// Whether the run may have a problem that its record doesn't identify.
    is_unclear: bool,
    /// Whether the failure is an overload with a growing queue. It must not shrink to a burst that merely drains slowly.
    is_collapse: bool,
}

impl Symptoms {
    /// `error` is the error that ended the run early, if any.
    pub fn new(
        nodes: &NodeNames,
        failure: FailureKind,
        recording: &Recording,
        error: Option<&Error>,
        logged: BTreeSet<LoggedProblem>,
    ) -> Symptoms {
        let Recording { history, invalid_output, unexpected_replies, .. } = recording;
        let failed = history.events().iter().filter_map(|event| event.failure.as_ref());
        let failed = failed.filter(|why| failure.is_statistical() || !is_routine(why));
        let mut problems: BTreeSet<_> =
            failed.map(|why| why.name() + &words(&why.in_words())).collect();
        problems
            .extend(invalid_output.iter().flat_map(|of| &of.first).map(|line| line.reason.clone()));
        problems.extend(
            unexpected_replies.iter().flat_map(|of| &of.first).map(|line| words(&line.reason)),
        );
        let mut is_unclear = invalid_output.iter().any(|of| of.count > of.first.len() as u64);
        if let Some(Error::Node(failed)) = error
            && failed.exit().is_some()
        {
            let exception = FatalException::in_error(&failed.to_string());
            // Without an exception, nothing says where a node exited. Its last line may be the same for every reason.
            is_unclear |= exception.is_none();
            // A program may raise all its fatal errors in one place, so their messages matter too.
            problems.extend(exception.map(|exception| words(&exception.message)));
        }
        let signature =
            error.map_or_else(|| violation::signature(history), FatalException::signature_in);
        let is_collapse =
            failure == FailureKind::Found(Finding::OVERLOADED) && has_growing_queue(history);
        Symptoms { nodes: nodes.clone(), signature, logged, problems, is_unclear, is_collapse }
    }

    /// Whether this run may replace the `original` run.
    pub fn reproduce(&self, original: &Symptoms) -> bool {
        let has_nothing_new = !self.is_unclear
            && self.logged.is_subset(&original.logged)
            && self.problems.is_subset(&original.problems);
        (self.signature.is_none() || self.signature == original.signature)
            && (self.is_collapse || !original.is_collapse)
            && (self.nodes == original.nodes || has_nothing_new)
    }
}

fn has_growing_queue(history: &History) -> bool {
    history.measured::<Queues>().is_some_and(|Queues { capacity, queues, .. }| {
        queues.iter().any(|queue| queue.trend(*capacity) == Trend::Growing)
    })
}

/// Whether faults, contention or the data can make a correct server fail an operation in this way.
fn is_routine(failure: &Failure) -> bool {
    let Failure::Reply { code, .. } = failure else { return *failure == Failure::Timeout };
    let code = code.as_u64().and_then(|code| u32::try_from(code).ok()).map(ErrorCode::from);
    failure.is_about_data()
        || matches!(code, Some(Timeout | TemporarilyUnavailable | Abort | TxnConflict))
}
