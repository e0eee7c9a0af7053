//! The lines that the nodes of a failing run have logged or printed, for a screen that has room for only a few.

use std::io::Write;
use std::path::Path;

use world::error::Error;
use world::record::activity::ActivityKind;
use world::text::counted;
use world::workload::Explanation;

use super::story::logs::{LogEntry, choose, log_entries};
use super::violation::FirstViolation;
use crate::run::FinishedRun;
use crate::store::Store;

/// The file in a failing run's folder that has all nodes' lines, with their times.
pub(crate) const LOGS: &str = "logs.txt";

pub(crate) struct RunLogs<'a> {
    run: &'a FinishedRun<'a>,
    entries: Vec<LogEntry<'a>>,
}

impl<'a> RunLogs<'a> {
    /// Returns `None` if the nodes have logged nothing.
    pub fn of(run: &'a FinishedRun<'a>) -> Option<RunLogs<'a>> {
        let entries = log_entries(run.history.activity()?);
        (!entries.is_empty()).then_some(RunLogs { run, entries })
    }

    pub fn whole(&self) -> String {
        let rows: String = self.entries.iter().map(|entry| self.row(entry)).collect();
        rows + &self.truncation().unwrap_or_default()
    }

    pub fn write(&self, store: &Store) -> Result<(), Error> {
        store.write(LOGS, |file| file.write_all(self.whole().as_bytes()))
    }

    /// A heading, and at most `max` lines. `file` has the [`whole`](Self::whole) text.
    pub fn excerpt(mut self, explanation: &Explanation, max: usize, file: &Path) -> String {
        let FinishedRun { info, history, results, .. } = self.run;
        let violation = FirstViolation::of(info, history, results.as_ref(), explanation);
        let period = violation.map_or([info.end; 2], |found| found.period(info, history));

        let heading = match self.entries.len() {
            all if all <= max => "Logs\n".to_owned(),
            all => format!("Logs: {max} of the {} in {}\n", counted(all, "line"), file.display()),
        };
        self.entries = choose(self.entries, max, period);
        heading + &self.whole()
    }

    fn row(&self, entry: &LogEntry) -> String {
        let node = &self.run.info.nodes[entry.activity.node];
        format!("{:>12}  {node} logs: {}\n", entry.time().to_string(), entry.text)
    }

    fn truncation(&self) -> Option<String> {
        let last = self.run.history.activity()?.last()?;
        let is_truncated = last.kind == ActivityKind::Truncated;
        is_truncated.then(|| format!("The lines after {} are only in node-logs/.\n", last.time))
    }
}
