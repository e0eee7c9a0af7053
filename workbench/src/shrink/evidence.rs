//! What a failing run reveals about the cause of its failure.

use std::borrow::Cow;

use world::checker::Verdict;
use world::compact::IndexMap;
use world::network::faults::{MessageFault, MessageFaults, MessagePlace};
use world::record::journal::Fate;
use world::record::recording::Recording;
use world::time::Time;

use super::case::Case;
use super::failure::FailureKind;
use crate::output::run_info::RunInfo;
use crate::report::violation::is_in_focus;
use crate::run::{FinishedRun, KeptJournal, check_scenario};
use crate::shrink::search::invocations;

/// Where to look for the cause of one violation. A clue comes from the violation's explanation.
pub struct Clue {
    /// The indexes of the operations involved. Operations are numbered in the order in which they were invoked.
    pub operations: Vec<usize>,
    /// The time of the violation.
    pub at: Time,
}

/// Returns one clue per violation, up to a maximum of `count`. Several clues are useful because the first violation may
/// be hard to reproduce. If the run ended early, the only clue is its last operation.
pub fn clues(run: &FinishedRun, count: usize) -> Vec<Clue> {
    if run.results.is_none() {
        let last = invocations(&run.history).into_iter().enumerate().next_back();
        return Vec::from_iter(
            last.map(|(position, (at, _))| Clue { operations: vec![position], at }),
        );
    }
    let explanation = run.explain().unwrap_or_default();
    let clues = explanation.reasons.iter().take(count).map(|explained| {
        let focus = explained.reason.focus().messages;
        let planned = run.history.pairs().filter(|(_, invoked, _)| !invoked.is_final);
        let named = planned.enumerate().filter(|(_, (operation, invoked, completed))| {
            is_in_focus(&focus, &run.info.nodes[operation.node], invoked, *completed)
        });
        let operations = named.map(|(position, _)| position).collect();
        Clue { operations, at: explained.in_words(&run.info.partitions).at }
    });
    clues.collect()
}

/// Like [`clues`], for a simulated run of `case` whose messages were not recorded.
pub fn clues_in_history(case: &Case, failure: FailureKind, recording: &Recording) -> Vec<Clue> {
    const MAX_CLUES: usize = 30;
    let has_verdict = matches!(failure, FailureKind::Found(_));
    let run = FinishedRun {
        info: RunInfo::new(&case.options, case.seed, recording, Ok(Verdict::Invalid)),
        history: Cow::Borrowed(&recording.history),
        results: has_verdict.then(|| check_scenario(recording, &case.options)),
        journal: KeptJournal::InMemory("".into()),
    };
    clues(&run, MAX_CLUES)
}

/// The time of the run's first failure, if it is known. No later step can have contributed to that failure.
pub fn failure_time(run: &FinishedRun) -> Option<Time> {
    if run.results.is_none() {
        return run.history.events().last().map(|event| event.time);
    }
    let clue = clues(run, 1).pop()?;
    let planned = run.history.pairs().filter(|(_, invoked, _)| !invoked.is_final).enumerate();
    let named = planned.filter(|(position, _)| clue.operations.contains(position));
    let ends = named.map(|(_, (_, invoked, completed))| completed.unwrap_or(invoked).time);
    ends.chain([clue.at]).max()
}

/// The messages that the network lost or duplicated. There are none if the journal cannot be read.
pub fn message_faults(run: &FinishedRun) -> MessageFaults {
    let mut messages = vec![];
    let read = run.messages(|message| {
        if message.is_between_servers() {
            let is_lost = matches!(message.fate, Fate::Lost { .. });
            messages.push((message.id, message.duplicate, (message.src, message.dest), is_lost));
        }
    });
    if read.is_err() {
        return MessageFaults::default();
    }
    // A duplicate has the ID of its original, so sorting puts it directly after the original.
    messages.sort();
    let mut sent = IndexMap::default();
    let faults = messages.into_iter().filter_map(|(_, is_duplicated, (src, dest), is_lost)| {
        let nth = sent.entry((src, dest)).or_default();
        *nth += u64::from(!is_duplicated);
        let fault = MessageFault { is_lost, is_duplicated, ..MessageFault::default() };
        (is_lost || is_duplicated).then_some((MessagePlace { src, dest, nth: *nth }, fault))
    });
    faults.collect()
}
