//! A row of the index page, which describes one run or sweep. Building a row doesn't read the run's large files.

use std::io::ErrorKind;
use std::path::Path;

use world::checker::Finding;
use world::error::Error;
use world::text::{counted, escape_control, percent_encoded, truncate};

use crate::outcome::RunOutcome;
use crate::output::run_info::RunInfo;
use crate::output::run_numbers::{RunNumbers, ValueNumbers};
use crate::output::sweep_info::{Spread, SweepInfo, read_outcomes};
use crate::output::unfinished_run::UnfinishedRun;
use crate::report::REPORT;
use crate::report::verdict_sign::VerdictSign;
use crate::store::{RUN, Store};

/// The maximum length of each text in a row.
const MAX_CHARS: usize = 300;

#[derive(Debug, PartialEq, Eq)]
pub struct IndexRow {
    pub sign: VerdictSign,
    /// A short reason for the verdict. May be empty.
    pub why: String,
    /// The start date and time.
    pub began: [String; 2],
    /// The link to the report, or to the run's folder if there is no report. It is relative to the index page.
    pub href: String,
    pub what: String,
    pub introduction: String,
    /// The command that reproduces the run. Empty if it is unknown.
    pub command: String,
    /// One number for each column in `LABELS`.
    pub numbers: [Number; 4],
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Number {
    /// The column's label, for layouts without a table header.
    pub label: &'static str,
    /// The formatted number. Empty if it is unknown or doesn't apply.
    pub number: String,
    /// Secondary text, such as a range.
    pub more: String,
}

pub const LABELS: [&str; 4] = ["operations", "msgs per op", "stable latency", "lost"];

impl IndexRow {
    /// Builds the row for `store`, the folder of one run or sweep. `root` is the folder that contains all runs.
    pub fn new(root: &Path, store: &Store) -> IndexRow {
        let folder = store.path().strip_prefix(root).unwrap_or(store.path());
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let page = if store.has(REPORT) { folder.join(REPORT) } else { folder.join("") };
        let row = if store.is_sweep() { sweep(store) } else { run(store) };
        let mut row = row.unwrap_or_else(|(sign, why)| IndexRow {
            what: folder.display().to_string(),
            why,
            ..IndexRow::of(sign)
        });
        row.began = began(&name);
        row.href = percent_encoded(&page);
        for text in [&mut row.why, &mut row.what, &mut row.introduction] {
            *text = truncate(text, MAX_CHARS);
        }
        // Never truncate a command: it would become a different command.
        row.command = escape_control(&row.command).into_owned();
        row
    }

    /// A row that is named after its `title`, or else after its `introduction`.
    fn named(
        sign: VerdictSign,
        title: Option<String>,
        introduction: &str,
        seeds: &str,
    ) -> IndexRow {
        IndexRow {
            what: format!("{}, {seeds}", title.as_deref().unwrap_or(introduction)),
            introduction: title.map(|_| introduction.to_owned()).unwrap_or_default(),
            ..IndexRow::of(sign)
        }
    }

    fn of(sign: VerdictSign) -> IndexRow {
        IndexRow {
            sign,
            why: String::new(),
            began: Default::default(),
            href: String::new(),
            what: String::new(),
            introduction: String::new(),
            command: String::new(),
            numbers: LABELS.map(|label| Number { label, ..Number::default() }),
        }
    }
}

/// The verdict sign and the reason to show for a folder that can't be read.
type Unreadable = (VerdictSign, String);

fn run(store: &Store) -> Result<IndexRow, Unreadable> {
    if !store.has(RUN)
        && let Ok(run) = UnfinishedRun::read(store)
    {
        return Ok(IndexRow {
            why: run.why(store).lines().next().unwrap_or_default().to_owned(),
            command: run.reproduce.clone(),
            ..IndexRow::named(
                VerdictSign::of(run.outcome),
                run.title(),
                &run.introduction,
                &format!("seed {}", run.seed),
            )
        });
    }

    let info = RunInfo::read(store).map_err(|error| unreadable(&error, "It has no run.json."))?;
    let sign = VerdictSign::of(info.outcome);
    let mut row = IndexRow {
        command: info.reproduce.clone(),
        ..IndexRow::named(sign, info.title(), &info.introduction, &info.seed_in_words())
    };
    if let Some(error) = &info.error {
        row.why = error.lines().next().unwrap_or_default().to_owned();
        return Ok(row);
    }
    match RunNumbers::read(store) {
        Ok(numbers) => {
            row.why = why(&info, &numbers.findings);
            if let Some(statement) = &numbers.statement {
                row.why += &format!(": {statement}");
            }
            row.put_run(&numbers);
        }
        Err(error) => (_, row.why) = unreadable(&error, "It has no summary.json."),
    }
    Ok(row)
}

fn sweep(store: &Store) -> Result<IndexRow, Unreadable> {
    if let Some(abort) = store.abort() {
        return Err((VerdictSign::of(RunOutcome::of_abort()), abort));
    }
    let info = SweepInfo::read(store)
        .map_err(|error| unreadable(&error, "It is still running, or was killed."))?;
    let sign = VerdictSign::of(info.numbers.outcome());
    let named = IndexRow::named(sign, info.title(), &info.introduction, &info.seeds_in_words());
    let mut row = IndexRow {
        what: format!("Sweep: {}", named.what),
        command: seed_to_show(store, &info).map(|seed| info.command(seed)).unwrap_or_default(),
        why: info.numbers.in_words(),
        ..named
    };
    if !info.warnings.is_empty() {
        row.why += &format!("; warning: {}", info.warnings.join(", "));
    }
    row.put_sweep(&info);
    Ok(row)
}

/// The first seed whose run has the same outcome as the sweep. `None` if `runs.jsonl` has no such run.
fn seed_to_show(store: &Store, info: &SweepInfo) -> Option<u64> {
    if info.numbers.not_passed() == 0 {
        return Some(info.first_seed);
    }
    let worst = info.numbers.outcome();
    let mut runs = read_outcomes(store).ok()?.map_while(Result::ok);
    Some(runs.find(|run| run.outcome == worst && run.counts_against())?.seed)
}

/// Lists the problems that the checks found in a run. Failed operations are normal under faults, so they are listed
/// only if they may explain why the run isn't valid.
fn why(info: &RunInfo, findings: &[String]) -> String {
    let is_valid = info.outcome == RunOutcome::Passed;
    let limits_failures = info.availability.is_some() || info.targets.max_failures.is_some();
    let findings = findings.iter().map(String::as_str);
    let findings =
        findings.filter(|name| *name != Finding::FAILURES.0 || limits_failures && !is_valid);
    let words = findings.collect::<Vec<_>>().join(", ");
    if is_valid && !words.is_empty() { format!("warning: {words}") } else { words }
}

impl IndexRow {
    fn put_run(&mut self, numbers: &RunNumbers) {
        let RunNumbers { operations, ok, msgs_per_op, values, .. } = numbers;
        let more = if ok < operations { format!("{ok} ok") } else { String::new() };
        self.put(0, operations.to_string(), more);
        if let Some(rate) = msgs_per_op {
            self.put(1, format!("{rate:.2}"), String::new());
        }
        let Some(ValueNumbers { values, lost, median_latency, max_latency }) = values else {
            return;
        };
        if let (Some(median), Some(max)) = (median_latency, max_latency) {
            self.put(2, millis(*median as f64), format!("max {}", millis(*max as f64)));
        }
        self.put(3, lost.to_string(), format!("of {}", counted(*values, "value")));
    }

    fn put_sweep(&mut self, info: &SweepInfo) {
        let numbers = &info.numbers;
        if let Some(Spread { min, p50, max, .. }) = numbers.msgs_per_op {
            self.put(1, format!("{p50:.2}"), format!("{min:.2} to {max:.2}"));
        }
        if let (Some(median), Some(max)) = (numbers.stable_median_millis, numbers.stable_max_millis)
        {
            self.put(2, millis(median.p50), format!("max {}", millis(max.max)));
        }
        if info.workload.values().is_some() {
            self.put(3, numbers.lost.to_string(), "in total".to_owned());
        }
    }

    fn put(&mut self, index: usize, number: String, more: String) {
        self.numbers[index] = Number { label: LABELS[index], number, more };
    }
}

fn millis(millis: f64) -> String {
    format!("{millis:.0}\u{a0}ms")
}

/// Extracts the date and the time from a folder name such as `20261122T183509.123`.
fn began(name: &str) -> [String; 2] {
    let part = |from: usize, to: usize| name.get(from..to).unwrap_or_default();
    [
        format!("{}-{}-{}", part(0, 4), part(4, 6), part(6, 8)),
        format!("{}:{}:{}", part(9, 11), part(11, 13), part(13, 15)),
    ]
}

/// Describes a failure to read a file. `missing` is the text for a file that doesn't exist.
fn unreadable(error: &Error, missing: &str) -> Unreadable {
    match error {
        Error::System { source, .. } if source.kind() == ErrorKind::NotFound => {
            (VerdictSign::NONE, missing.to_owned())
        }
        Error::System { doing, source } => {
            let name = Path::new(doing).file_name().unwrap_or_default().to_string_lossy();
            (VerdictSign::UNREADABLE, format!("{name} cannot be read: {source}"))
        }
        other => (VerdictSign::UNREADABLE, other.to_string()),
    }
}
