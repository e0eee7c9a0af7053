//! A finished run of real processes. Such a run can't be reproduced exactly, so its data stays in memory in case the
//! caller decides to store it.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::io::Write;

use runner::cluster::log_line;
use runner::system::LoggedProblem;
use world::checker::{Finding, Verdict};
use world::error::Error;
use world::record::recording::Recording;
use world::text::wrap;
use world::workload::Results;

use crate::options::Options;
use crate::output::last_words::words;
use crate::output::panics::{first_panic_in, log_lines, panics_in};
use crate::output::run_info::RunInfo;
use crate::run::{FinishedRun, KeptJournal};
use crate::store::Store;

const UNCONFIRMED: &str = "Either the failure is rare, or concurrent runs share a file or a port. Any remaining seeds \
    run one at a time. To do that from the start, pass --jobs 1.";

/// A run's results, its journal (the log of all messages) and its nodes' logs, in memory.
#[derive(Debug)]
pub(crate) struct ProcessRun {
    /// The run's options. Any randomised options have the values that were chosen for this seed.
    pub options: Options,
    pub seed: u64,
    pub recording: Recording,
    /// What the checks found, or why there is no verdict.
    pub outcome: Result<Results, Error>,
    /// Whether the run may have failed only because the machine was overloaded. If so, `outcome` is an error.
    pub is_spoiled: bool,
    /// Whether the run failed beside other runs, but its seed did not fail alone. If so, `outcome` is an error.
    pub is_unconfirmed: bool,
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

    /// Whether the run failed or has no verdict. Returns false if the machine's load may be the cause.
    pub fn has_failed(&self) -> bool {
        let is_valid = self.outcome.as_ref().is_ok_and(|results| results.verdict == Verdict::Valid);
        !is_valid && !self.is_spoiled
    }

    /// Whether the run is invalid, or was ended by its nodes.
    pub(super) fn blames_nodes(&self) -> bool {
        match &self.outcome {
            Ok(results) => results.verdict == Verdict::Invalid,
            Err(error) => error.incident().is_some(),
        }
    }

    /// Withdraws the verdict of a failing run whose seed did not fail alone.
    pub(super) fn unconfirmed(self) -> ProcessRun {
        let failure = match &self.outcome {
            Ok(results) => results.deciding_finding().map_or("", Finding::name).to_owned(),
            Err(error) => error.to_string(),
        };
        let why = format!(
            "it failed beside other runs, but not alone\n\n{}\nThe failure was: {failure}",
            wrap("", "", UNCONFIRMED)
        );
        ProcessRun { outcome: Err(Error::Asked(why)), is_unconfirmed: true, ..self }
    }

    pub fn finished(self) -> FinishedRun<'static> {
        FinishedRun {
            info: self.info(),
            history: Cow::Owned(self.recording.history),
            results: self.outcome.ok(),
            journal: KeptJournal::InMemory(self.journal.into()),
        }
    }

    /// Like [`ProcessRun::finished`], but borrows the run.
    pub fn borrowed(&self) -> FinishedRun<'_> {
        FinishedRun {
            info: self.info(),
            history: Cow::Borrowed(&self.recording.history),
            results: self.outcome.as_ref().ok().cloned(),
            journal: KeptJournal::InMemory(Cow::Borrowed(&self.journal)),
        }
    }

    fn info(&self) -> RunInfo {
        let ending = self.outcome.as_ref().map(|results| results.verdict);
        RunInfo {
            panics: self.panics(),
            ..RunInfo::new(&self.options, self.seed, &self.recording, ending)
        }
    }

    pub fn panics(&self) -> Vec<String> {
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
