//! The printed summary of a sweep over many seeds. It shows what failed and how often, the smallest failing run, and
//! why other runs may have passed. The sweep's report has the details.

use std::collections::BTreeMap;
use std::time::Duration;

use world::checker::{Finding, Verdict};
use world::text::counted;
use world::workload::Paragraph;

use super::groups::{NO_PARTITION, RunGroups};
use super::rows::Rows;
use super::seed_outcome::SeedOutcome;
use super::stricter::{NotesBySeed, notes_on_seed};
use super::sweep_numbers::{Spread, SweepNumbers};
use crate::options::Options;
use crate::outcome::{Doubt, Proof, RunOutcome};

const MAX_LISTED: usize = 3;

/// Running totals and statistics over a sweep's outcomes.
#[derive(Debug, Default)]
pub struct Tally {
    runs: u64,
    endless: u64,
    has_runaway: bool,
    /// The number of runs with each outcome.
    outcomes: BTreeMap<RunOutcome, u64>,
    /// How many runs keep the sweep from passing.
    not_passed: u64,
    lost: u64,
    findings: BTreeMap<String, u64>,
    msgs_per_op: Vec<f64>,
    converged: Vec<f64>,
    median_latencies: Vec<f64>,
    max_latencies: Vec<f64>,
    never_converged: u64,
    /// Whether any run had a partition or an outage.
    has_heals: bool,
    first_failing: Option<u64>,
    first_invalid: Option<u64>,
    groups: RunGroups,
    slept: Vec<Duration>,
}

/// The smallest run that shrinking found for one of the sweep's failures.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SmallestRun {
    /// The run's size, such as `1 operation, 2 nodes and 1 partition`.
    pub size: String,
    /// Why it fails, if known.
    pub why: Option<Paragraph>,
}

impl SmallestRun {
    /// Adds the summary's rows about this run. `other` is the run's finding, if the original run doesn't have that finding.
    pub fn add_to(&self, rows: &mut Rows, other: Option<Finding>) {
        let result = match other {
            None => "to reproduce it".to_owned(),
            Some(finding) => format!("for another failure, {}", finding.name()),
        };
        rows.add("Smallest", format!("{} are enough {result}", self.size));
        if let Some(Paragraph { heading, lines, .. }) = &self.why {
            rows.add("", format!("{heading}:"));
            lines.iter().for_each(|line| rows.add_under(line));
        }
    }
}

impl Tally {
    /// The first run with each kind of failure.
    pub(crate) fn first_failures(&self) -> &[SeedOutcome] {
        self.groups.first_failures()
    }

    /// Adds an outcome. Call this in the order of the seeds.
    pub fn add(&mut self, outcome: SeedOutcome) {
        self.runs += 1;
        self.not_passed += u64::from(outcome.counts_against());
        self.slept.push(outcome.slept);
        self.endless += u64::from(outcome.is_endless);
        self.has_runaway |= outcome.is_runaway();
        *self.outcomes.entry(outcome.outcome).or_default() += 1;
        for label in &outcome.findings {
            *self.findings.entry(label.name().to_owned()).or_default() += 1;
        }
        self.has_heals |= outcome.partitions.len() + outcome.kills + outcome.pauses > 0;
        self.lost += outcome.lost as u64;
        if outcome.is_measured() {
            self.msgs_per_op.extend(outcome.typical_msgs_per_op());
            for (all, millis) in [
                (&mut self.converged, outcome.converged_millis),
                (&mut self.median_latencies, outcome.stable_median_millis),
                (&mut self.max_latencies, outcome.stable_max_millis),
            ] {
                all.extend(millis.map(|millis| millis as f64));
            }
            let never = outcome.has_values() && outcome.converged_millis.is_none();
            self.never_converged += u64::from(never);
        }
        if outcome.is_measured() && outcome.counts_against() {
            self.first_failing.get_or_insert(outcome.seed);
        }
        if outcome.verdict == Some(Verdict::Invalid) {
            self.first_invalid.get_or_insert(outcome.seed);
        }
        self.groups.add(&outcome);
    }

    /// Each run's [`SeedOutcome::slept`].
    pub fn slept(&self) -> &[Duration] {
        &self.slept
    }

    /// Whether the sweep should stop early, because a run stalled or exceeded a limit on resources, or because several runs
    /// had a message storm. Each such run is expensive, and more of them would show nothing new.
    pub fn says_enough(&self) -> bool {
        const ENOUGH: u64 = 3;
        self.has_runaway || self.endless >= ENOUGH
    }

    pub(crate) fn has_runaway(&self) -> bool {
        self.has_runaway
    }

    /// How many runs are valid or had nothing to judge, and how many are left.
    pub fn counts(&self) -> (u64, u64) {
        (self.runs - self.not_passed, self.not_passed)
    }

    /// Whether some run has failed.
    pub(crate) fn has_failed_run(&self) -> bool {
        self.outcomes.keys().any(|outcome| outcome.is_failed())
    }

    /// The first seed whose run has a verdict and is not valid.
    pub fn first_failing(&self) -> Option<u64> {
        self.first_failing
    }

    /// The first seed whose run is invalid.
    pub fn first_invalid(&self) -> Option<u64> {
        self.first_invalid
    }

    /// The exit status for the sweep's [outcome](SweepNumbers::outcome).
    pub fn exit_status(&self) -> u8 {
        self.numbers().outcome().exit_status()
    }

    /// The statistics to store.
    pub fn numbers(&self) -> SweepNumbers {
        let count = |outcome| self.outcomes.get(&outcome).copied().unwrap_or_default();
        SweepNumbers {
            runs: self.runs,
            valid: count(RunOutcome::Passed),
            invalid: count(RunOutcome::Failed(Proof::Violation)),
            unknown: count(RunOutcome::Undecided(Doubt::Unknown)),
            no_verdict: count(RunOutcome::Undecided(Doubt::NoVerdict)),
            failed_early: count(RunOutcome::Failed(Proof::EndedRun)),
            lost: self.lost,
            findings: self.findings.clone(),
            msgs_per_op: Spread::of(&self.msgs_per_op),
            converged_millis: Spread::of(&self.converged),
            never_converged: self.never_converged,
            stable_median_millis: Spread::of(&self.median_latencies),
            stable_max_millis: Spread::of(&self.max_latencies),
        }
    }

    /// The notes on the first run with each kind of failure. `options` are the sweep's flags.
    pub(crate) fn notes(&self, options: &Options) -> NotesBySeed {
        let failures = self.groups.first_failures().iter();
        let notes = failures.map(|outcome| (outcome.seed, notes_on_seed(options, outcome)));
        notes.filter(|(_, notes)| !notes.is_empty()).collect()
    }

    /// The summary's opening rows: the verdicts, and how runs failed.
    pub fn verdict_rows(&self, options: &Options) -> Rows {
        let notes = self.notes(options);
        let numbers = self.numbers();
        let mut rows = Rows::default();
        rows.add("Runs", format!("{}: {}", self.runs, numbers.counts_in_words(&RunOutcome::ALL)));
        if let Some(why) = numbers.missing_evidence() {
            rows.add("Verdict", format!("unknown, because {why}"));
        } else if numbers.unjudged() > 0 {
            let runs = counted(numbers.unjudged(), "unknown run");
            rows.add("", format!("{runs} happened to have nothing to judge, which is no failure"));
        }
        if self.says_enough() {
            rows.add("", "the sweep stopped early, because more runs would be just as expensive");
        }
        let failed = self.groups.failed();
        let mut previous = "";
        for group in failed.iter().take(MAX_LISTED) {
            let heading = if group.is_undecided { "No verdict" } else { "Failed" };
            let label = if heading == previous { "" } else { heading };
            previous = heading;
            let (runs, first) = (counted(group.runs, "run"), group.first);
            let details = match &group.details {
                Some(details) => format!("seed {first}: {details}"),
                None => format!("the first is seed {first}"),
            };
            rows.add(label, format!("{runs} with {}; {details}", group.with));
            rows.add_whole("", format!("  {}", options.reproduce(first)));
            for note in notes.get(&first).into_iter().flatten() {
                rows.add_under(note);
            }
        }
        if let more @ 1.. = failed.len().saturating_sub(MAX_LISTED) {
            rows.add("", format!("and {} of failure", counted(more, "other kind")));
        }
        rows
    }

    /// The summary's closing rows. If no run failed, they show the costs. Otherwise they describe the runs that passed.
    /// Warnings come last.
    pub fn closing_rows(&self, options: &Options) -> String {
        let rows = if self.groups.failed().is_empty() { self.costs() } else { self.passed() };
        format!("{rows}{}", self.warning_rows(|seed| options.reproduce(seed)))
    }

    /// A row for each kind of warning, with a command that reproduces a run with that warning.
    pub(crate) fn warning_rows(&self, reproduce: impl Fn(u64) -> String) -> Rows {
        let (mut rows, mut label) = (Rows::default(), "Warnings");
        for (words, group) in self.warnings().iter().zip(self.groups.warned()) {
            rows.add(label, format!("{words}; the first is seed {}", group.first));
            rows.add_whole("", format!("  {}", reproduce(group.first)));
            if let Some(consequence) = &group.details {
                rows.add_under(consequence);
            }
            label = "";
        }
        rows
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        let groups = self.groups.warned().into_iter();
        groups.map(|group| format!("{} with {}", counted(group.runs, "run"), group.with)).collect()
    }

    /// If all valid runs with faults had the same kind, returns rows about the valid runs and why they may have passed.
    fn passed(&self) -> String {
        let (mut rows, mut groups) = (Rows::default(), self.groups.passed_in_contrast());
        if groups.iter().filter(|group| group.with != NO_PARTITION).count() > 1 {
            groups.clear();
        }
        for (label, group) in ["Passed", ""].into_iter().zip(groups) {
            let (runs, luck) = (counted(group.runs, "run"), self.groups.why_passed(group));
            let luck = if luck.is_empty() { luck } else { format!(": {luck}") };
            let (with, first) = (group.partitions(), group.first);
            rows.add(label, format!("{runs} with {with}, the first with seed {first}{luck}"));
        }
        rows.to_string()
    }

    /// The rows about the runs' costs: messages per operation, and how long values took to reach the nodes.
    pub fn costs(&self) -> String {
        let mut rows = Rows::default();
        if let Some(spread) = describe(&self.msgs_per_op, 2, "") {
            rows.add("Messages", format!("per op: {spread}"));
        }
        // Omit a row if its times are all zero, which happens when the runs have no latency or partitions.
        let time = |times: &[f64]| {
            describe(times, 0, " ms").filter(|_| times.iter().any(|time| *time > 0.0))
        };
        let mut label = "Stable latency";
        for (what, times) in [("p50", &self.median_latencies), ("max", &self.max_latencies)] {
            if let Some(spread) = time(times) {
                rows.add(label, format!("{what}: {spread}"));
                label = "";
            }
        }
        if let Some(spread) = time(&self.converged) {
            let since = if self.has_heals { "after the last heal:" } else { "within" };
            rows.add("Converged", format!("{since} {spread}"));
        }
        rows.to_string()
    }
}

/// The median and the range, as in `12 ms (5 to 13 ms)`. `None` if there are no values.
fn describe(values: &[f64], digits: usize, unit: &str) -> Option<String> {
    let Spread { min, p50, max, .. } = Spread::of(values)?;
    let [min, p50, max] = [min, p50, max].map(|value| format!("{value:.digits$}"));
    let range = if min == max { String::new() } else { format!(" ({min} to {max}{unit})") };
    Some(format!("{p50}{unit}{range}"))
}
