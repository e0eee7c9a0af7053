//! The lines that the nodes of a failing run have logged or printed, for a screen that has room for only a few.

use std::io::Write;
use std::path::Path;

use world::compact::SortCompact;
use world::error::Error;
use world::record::activity::{Activity, ActivityKind};
use world::text::{counted, cut};
use world::time::Time;
use world::workload::Explanation;

use super::story::{is_message, log_line};
use super::violation::FirstViolation;
use crate::run::FinishedRun;
use crate::store::Store;

/// The file in a failing run's folder that has all nodes' lines, with their times.
pub(crate) const LOGS: &str = "logs.txt";

const MAX_LINE_CHARS: usize = 150;

pub(crate) struct RunLogs<'a> {
    run: &'a FinishedRun<'a>,
    entries: Vec<(&'a Activity, &'a str)>,
}

impl<'a> RunLogs<'a> {
    /// Returns `None` if the nodes have logged nothing. Panics and claims don't count, because they are shown elsewhere.
    pub fn of(run: &'a FinishedRun<'a>) -> Option<RunLogs<'a>> {
        let activity = run.history.activity()?.iter();
        let entries: Vec<_> =
            activity.filter_map(|entry| Some((entry, log_line(entry)?))).collect();
        (!entries.is_empty()).then_some(RunLogs { run, entries })
    }

    pub fn whole(&self) -> String {
        let mut text: String =
            self.entries.iter().map(|(entry, line)| self.row(entry, line)).collect();
        text += &self.truncation().unwrap_or_default();
        text
    }

    pub fn write(&self, store: &Store) -> Result<(), Error> {
        store.write(LOGS, |file| file.write_all(self.whole().as_bytes()))
    }

    /// A heading, and the `max` lines that are nearest to the violation. `file` has the [`whole`](Self::whole) text.
    pub fn excerpt(&self, explanation: &Explanation, max: usize, file: &Path) -> String {
        let FinishedRun { info, history, results, .. } = self.run;
        let violation = FirstViolation::of(info, history, results.as_ref(), explanation);
        let [start, end] = violation.map_or([Time::MAX; 2], |found| {
            // A lost value's violation lasts until the reads that are missing it.
            let [start, end] = found.span(info, history);
            let evidence = found.evidence(info, history);
            let reads = evidence.symptoms.iter().chain(&evidence.final_reads);
            [start, reads.map(|read| read.at).fold(end, Time::max)]
        });

        // The best lines lead up to the violation's end. Many libraries log every message, which a story shows anyway.
        let mut indices: Vec<usize> = (0..self.entries.len()).rev().collect();
        indices.retain(|index| !is_message(self.entries[*index].1));
        if indices.is_empty() {
            indices.push(self.entries.len() - 1);
        }
        indices.sort_compact_by_key(|index| {
            let time = self.entries[*index].0.time;
            start.min(info.end).since(time).max(time.since(end))
        });
        indices.truncate(max);
        indices.sort_compact();

        let mut text = if indices.len() == self.entries.len() {
            "Logs\n".to_owned()
        } else {
            let all = counted(self.entries.len(), "line");
            format!("Logs: {} of the {all} in {}\n", indices.len(), file.display())
        };
        for (entry, line) in indices.into_iter().map(|index| self.entries[index]) {
            text += &self.row(entry, &cut(line, MAX_LINE_CHARS));
        }
        text + &self.truncation().unwrap_or_default()
    }

    fn row(&self, entry: &Activity, line: &str) -> String {
        format!(
            "{:>12}  {} logs: {line}\n",
            entry.time.to_string(),
            &self.run.info.nodes[entry.node]
        )
    }

    fn truncation(&self) -> Option<String> {
        let last = self.run.history.activity()?.last()?;
        let is_truncated = last.kind == ActivityKind::Truncated;
        is_truncated.then(|| format!("The lines after {} are only in node-logs/.\n", last.time))
    }
}
