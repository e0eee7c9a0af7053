//! A finished run of real processes. Such a run can't be reproduced exactly, so its data stays in memory in case the
//! caller decides to store it.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Write;

use runner::cluster::log_line;
use runner::system::LoggedProblem;
use world::checker::Finding;
use world::error::{Error, Withheld, WithheldReason};
use world::record::recording::Recording;
use world::workload::Results;

use crate::options::Options;
use crate::output::last_words::words;
use crate::output::logged_error::LoggedError;
use crate::output::panics::{first_panic_in, log_lines, panics_in};
use crate::output::run_info::RunInfo;
use crate::run::{FinishedRun, KeptJournal};
use crate::store::Store;

const UNCONFIRMED: &str = "Either the failure is rare, or concurrent runs share a file or a port. The remaining seeds \
    then run one at a time. To do that from the start, pass --jobs 1 (with make: FLAGS=\"--jobs 1\").";

const DELAYED: &str = "The failing run was also delayed by a busy machine, so a node may have mishandled a timeout or a \
    late reply.";

/// A run's results, its journal (the log of all messages) and its nodes' logs, in memory.
#[derive(Debug)]
pub(crate) struct ProcessRun {
    /// The run's options. Any randomised options have the values that were chosen for this seed.
    pub options: Options,
    pub seed: u64,
    pub recording: Recording,
    /// What the checks found, or why there is no verdict.
    pub outcome: Result<Results, Error>,
    /// Whether the machine has kept the workbench or a node from running for a while.
    pub(super) was_delayed: bool,
    /// Whether the pool had no other run in progress.
    pub(super) was_alone: bool,
    pub(super) has_called_service: bool,
    pub(super) journal: String,
    /// What each node wrote to stderr.
    pub(super) logs: Vec<Vec<u8>>,
}

impl ProcessRun {
    /// How many operations the clients invoked before the final phase.
    pub fn operations(&self) -> usize {
        self.recording.history.pairs().filter(|(_, invoked, _)| !invoked.is_final).count()
    }

    /// Why the run's verdict is withheld, if it is.
    pub fn withheld_reason(&self) -> Option<WithheldReason> {
        self.outcome.as_ref().err()?.withheld_reason()
    }

    /// Withholds the verdict of a failing run whose seed did not fail alone.
    pub(super) fn unconfirmed(self) -> ProcessRun {
        let failure = match &self.outcome {
            Ok(results) => results.deciding_finding().map_or("", Finding::name).to_owned(),
            Err(error) => error.to_string(),
        };
        let withheld = Withheld {
            reason: WithheldReason::Unconfirmed,
            what: "the run failed beside other runs, but not alone".into(),
            advice: if self.was_delayed {
                format!("{UNCONFIRMED} {DELAYED}")
            } else {
                UNCONFIRMED.into()
            },
            details: format!("The failure was: {failure}"),
        };
        ProcessRun { outcome: Err(withheld.into()), ..self }
    }

    pub fn finished(self) -> FinishedRun<'static> {
        FinishedRun {
            info: self.info(),
            history: Cow::Owned(self.recording.history),
            results: self.outcome.ok(),
            journal: KeptJournal::InMemory(self.journal.into()),
        }
        .with_kill_notes()
    }

    /// Like [`ProcessRun::finished`], but borrows the run.
    pub fn borrowed(&self) -> FinishedRun<'_> {
        FinishedRun {
            info: self.info(),
            history: Cow::Borrowed(&self.recording.history),
            results: self.outcome.as_ref().ok().cloned(),
            journal: KeptJournal::InMemory(Cow::Borrowed(&self.journal)),
        }
        .with_kill_notes()
    }

    fn info(&self) -> RunInfo {
        let ending = self.outcome.as_ref().map(|results| results.verdict);
        RunInfo {
            panics: self.panics(),
            ..RunInfo::new(&self.options, self.seed, &self.recording, ending)
        }
    }

    pub fn panics(&self) -> Vec<LoggedError> {
        let logs = self.options.nodes.iter().zip(&self.logs);
        logs.filter_map(|(node, log)| first_panic_in(node, &log[..])).collect()
    }

    /// The problems in the nodes' logs.
    pub fn logged_problems(&self) -> BTreeSet<LoggedProblem> {
        let lines = self.logs.iter().flat_map(|log| log_lines(&log[..]));
        let exceptions = self.logs.iter().flat_map(|log| panics_in(&log[..]));
        let exceptions = exceptions.map(|message| LoggedProblem::Panic(words(&message)));
        lines.filter_map(|line| log_line::logged_problem(&line)).chain(exceptions).collect()
    }

    /// Writes the journal and the logs into `store`. The caller writes the other files.
    pub fn store(&self, store: &Store) -> Result<(), Error> {
        store.write("journal.jsonl", |file| file.write_all(self.journal.as_bytes()))?;
        for (node, log) in self.options.nodes.iter().zip(&self.logs) {
            store.write(&format!("node-logs/{node}.log"), |file| file.write_all(log))?;
        }
        Ok(())
    }
}
