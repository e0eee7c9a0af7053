//! Says what the kills before a violation did to the nodes and their disks:
//!
//! ```text
//! before its kill at 3.000 s, n1 last saved {"version":0} at 1.200 s
//! ```
//!
//! That needs the nodes' activity, which is only in memory. So the sentences are found once, when a run has ended, and
//! are stored with it. [`FinishedRun::explain`] then gives every command and page the same explanation.

use super::message_window::{MessageWindow, Window};
use super::story::{Interruptions, disk_notes};
use super::violation::FirstViolation;
use crate::outcome::{Proof, RunOutcome};
use crate::run::FinishedRun;

const MAX_OUTAGES: usize = 3;
const MAX_DISK_NOTES: usize = 2;

/// How many messages are read to find out whether nodes use a service.
const SAMPLED_MESSAGES: usize = 1_000;

impl<'a> FinishedRun<'a> {
    /// Completes the explanation of a run that has just ended.
    pub(crate) fn with_kill_notes(mut self) -> FinishedRun<'a> {
        self.info.kill_notes = kill_notes(&self);
        self
    }
}

pub(crate) fn kill_notes(run: &FinishedRun) -> Vec<String> {
    let FinishedRun { info, history, .. } = run;
    if info.outcome != RunOutcome::Failed(Proof::Violation) || info.outages.is_empty() {
        return vec![];
    }
    let explanation = run.explain().unwrap_or_default();
    let violation = FirstViolation::explained(info, &explanation);
    let interruptions = Interruptions::of(violation.as_ref(), info, history);

    // An outage in the middle of an operation matters, even if the checker only knows when the operation started.
    let described = explanation.described_outages(&info.partitions);
    let outages =
        interruptions.outages.iter().filter(|outage| !described.contains(&outage.start()));
    let mut notes: Vec<String> =
        outages.take(MAX_OUTAGES).map(|outage| outage.in_words()).collect();

    if let Some(activity) = history.activity()
        && let Ok(messages) = MessageWindow::of(run, Window::WHOLE_RUN, SAMPLED_MESSAGES)
    {
        let mentioned = explanation.mentioned_outages(&info.partitions, &notes);
        let kills = interruptions.relevant_kills(&mentioned);
        let about_disks = disk_notes(&messages, activity, kills);
        notes.extend(about_disks.into_iter().take(MAX_DISK_NOTES));
    }
    notes
}
