//! Compares two stages (servers) on the same seeds: a table of statistics, and the seeds whose verdicts differ.

use std::collections::BTreeMap;
use std::fmt::{Display, Write};

use world::checker::{Finding, at_points};
use world::compact::CollectCompact;
use world::error::Error;
use world::text::{counted, truncate, wrap};

use crate::outcome::{Doubt, Proof, RunOutcome};
use crate::output::seed_outcome::SeedOutcome;

const MAX_LISTED_SEEDS: usize = 3;

const MAX_NAME_CHARS: usize = 26;

const MAX_REASON_CHARS: usize = 60;

/// A label, and a cell for each stage.
type Row = (&'static str, [String; 2]);

/// A stage, and how its runs ended.
#[derive(Debug, Clone)]
pub struct ComparedStage {
    /// The stage's name.
    pub name: String,
    /// An outcome for each seed, in any order.
    pub outcomes: Vec<SeedOutcome>,
}

/// The outcomes of two stages, paired by seed. A seed gives both stages the same operations and partitions.
#[derive(Debug, Clone)]
pub struct Comparison {
    names: [String; 2],
    pairs: Vec<[SeedOutcome; 2]>,
}

impl Comparison {
    /// Compares two stages, which must have been run with the same flags.
    ///
    /// Fails unless both stages ran the same seeds.
    pub fn new(stages: [ComparedStage; 2]) -> Result<Comparison, Error> {
        let names = stages.each_ref().map(|stage| stage.name.clone());
        let [from, to] = stages.map(|stage| {
            let outcomes = stage.outcomes.into_iter();
            outcomes.map(|outcome| (outcome.seed, outcome)).collect_compact::<BTreeMap<_, _>>()
        });
        for (own, other, name) in [(&from, &to, &names[0]), (&to, &from, &names[1])] {
            if let Some(seed) = other.keys().find(|seed| !own.contains_key(seed)) {
                return Err(Error::Usage(format!(
                    "{name} has no run with seed {seed}: compare runs with the same seeds"
                )));
            }
        }
        let pairs = from.into_values().zip(to.into_values()).map(<[SeedOutcome; 2]>::from);
        Ok(Comparison { names, pairs: pairs.collect() })
    }

    /// Renders the comparison. `reproduce` gives each stage's command for a seed.
    pub fn text(&self, reproduce: [&dyn Fn(u64) -> String; 2]) -> String {
        format!("{}\n{}\n{}", self.table(), self.notes(), self.differences(reproduce))
    }

    fn table(&self) -> String {
        let names = self.names.each_ref().map(|name| truncate(name, MAX_NAME_CHARS));
        let rows = [("", names)].into_iter().chain(self.rows());
        let rows: Vec<[String; 3]> =
            rows.map(|(label, [from, to])| [label.to_owned(), from, to]).collect();
        let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max();
        let [label_width, from_width] = [0, 1].map(|column| width(column).unwrap_or_default() + 3);
        let line = |[label, from, to]: &[String; 3]| {
            format!("{label:<label_width$}{from:<from_width$}{to}\n")
        };
        rows.iter().map(line).collect()
    }

    fn rows(&self) -> Vec<Row> {
        let mut rows = self.verdict_rows();
        if self.has_values() {
            rows.extend(self.value_rows());
        }
        rows.extend(self.cost_rows());
        rows.push(("Operations ok", self.each(|runs| runs.count(|run| Some(run.ok as f64)))));
        rows.push(("Availability", self.each(|runs| runs.spread(availability, percent, " %"))));
        rows
    }

    /// Apart from "Valid", a row appears only if it applies to some run.
    fn verdict_rows(&self) -> Vec<Row> {
        let mut rows = vec![("Valid", self.each(|runs| runs.share(SeedOutcome::is_valid)))];
        // The other runs are invalid.
        for (label, outcome) in [
            ("Unknown", RunOutcome::Undecided(Doubt::Unknown)),
            ("Without verdict", RunOutcome::Undecided(Doubt::NoVerdict)),
            ("Failed early", RunOutcome::Failed(Proof::EndedRun)),
        ] {
            if self.pairs.iter().flatten().any(|run| run.outcome == outcome) {
                rows.push((label, self.each(|runs| runs.share(|run| run.outcome == outcome))));
            }
        }
        if self.pairs.iter().flatten().any(is_rarely_served) {
            rows.push(("Rarely served", self.each(|runs| runs.share(is_rarely_served))));
        }
        rows
    }

    /// The rows for a workload that replicates values, like broadcast.
    fn value_rows(&self) -> [Row; 5] {
        [
            ("Lost", self.each(|runs| runs.lost())),
            ("Converged", self.each(|runs| runs.share(|run| run.converged_millis.is_some()))),
            ("Time to converge", self.each(|runs| runs.millis(|run| run.converged_millis))),
            ("Stable latency p50", self.each(|runs| runs.millis(|run| run.stable_median_millis))),
            ("Stable latency max", self.each(|runs| runs.millis(|run| run.stable_max_millis))),
        ]
    }

    fn cost_rows(&self) -> Vec<Row> {
        let per_op =
            self.each(|runs| runs.spread(SeedOutcome::typical_msgs_per_op, two_decimals, ""));
        let mut rows = vec![("Messages per op", per_op)];
        if self.has_logs() {
            rows.push(("Messages per log", self.each(|runs| runs.count(|run| run.msgs_per_log))));
        }
        if self.has_failed_comparisons() {
            let failed = self.each(|runs| runs.count(|run| Some(run.failed_comparisons as f64)));
            rows.push(("Failed cas requests", failed));
        }
        rows
    }

    /// Computes a cell for each of the two stages.
    fn each(&self, cell: impl Fn(&Runs) -> String) -> [String; 2] {
        [0, 1].map(|index| cell(&Runs(self.pairs.iter().map(|pair| &pair[index]).collect())))
    }

    fn has_values(&self) -> bool {
        self.pairs.iter().flatten().any(SeedOutcome::has_values)
    }

    fn has_logs(&self) -> bool {
        self.pairs.iter().flatten().any(|run| run.msgs_per_log.is_some())
    }

    fn has_failed_comparisons(&self) -> bool {
        self.pairs.iter().flatten().any(|run| run.failed_comparisons > 0)
    }

    fn notes(&self) -> String {
        let mut notes = "Numbers are medians over the runs, with the range in brackets. \
                         Each seed gives both stages the same operations and partitions."
            .to_owned();
        if self.has_values() {
            notes += " Stable latency excludes lost values, and the time to converge excludes \
                      runs that never converged.";
        }
        if self.has_logs() {
            notes += " Messages means network messages, not log entries.";
        }
        if self.has_failed_comparisons() {
            notes += " A cas request fails if the value has changed since it was read.";
        }
        wrap("", "", &notes)
    }

    /// Lists the first few seeds whose verdicts differ, with the commands that reproduce their runs.
    fn differences(&self, reproduce: [&dyn Fn(u64) -> String; 2]) -> String {
        let different: Vec<&[SeedOutcome; 2]> =
            self.pairs.iter().filter(|[from, to]| from.verdict != to.verdict).collect();
        if different.is_empty() {
            return "The verdicts are the same for every seed.\n".into();
        }
        let (count, all) = (different.len(), counted(self.pairs.len() as u64, "seed"));
        let first = match count {
            0..=MAX_LISTED_SEEDS => ":".to_owned(),
            _ => format!(". The first {MAX_LISTED_SEEDS}:"),
        };
        let mut text = format!("The verdicts differ for {count} of {all}{first}\n");
        for pair in different.into_iter().take(MAX_LISTED_SEEDS) {
            let seed = pair[0].seed;
            let [from, to] = [0, 1].map(|index| {
                format!("{} {}", truncate(&self.names[index], MAX_NAME_CHARS), ending(&pair[index]))
            });
            text += &wrap("  ", "    ", &format!("seed {seed}: {from}, {to}"));
            for command in reproduce {
                // Writing to a String cannot fail.
                let _ = writeln!(text, "    {}", command(seed));
            }
        }
        text
    }
}

struct Runs<'a>(Vec<&'a SeedOutcome>);

impl Runs<'_> {
    /// How many runs match, as in `28 of 200 runs`.
    fn share(&self, matches: impl Fn(&SeedOutcome) -> bool) -> String {
        let matching = self.0.iter().filter(|run| matches(run)).count();
        format!("{matching} of {}", counted(self.0.len() as u64, "run"))
    }

    /// Counts the lost values, as in `3279 values, in 167 runs`.
    fn lost(&self) -> String {
        let lost = self.0.iter().map(|run| run.lost as u64).filter(|&lost| lost > 0);
        let (values, runs) = (lost.clone().sum::<u64>(), lost.count() as u64);
        format!("{}, in {}", counted(values, "value"), counted(runs, "run"))
    }

    /// Formats a statistic's median and range, as in `10.27 (6.75 to 13.30)`. Ignores runs that have no verdict.
    fn spread(
        &self,
        number: impl Fn(&SeedOutcome) -> Option<f64>,
        display: impl Fn(f64) -> String,
        unit: impl Display,
    ) -> String {
        let judged = self.0.iter().filter(|run| run.verdict.is_some());
        let mut numbers: Vec<f64> = judged.filter_map(|run| number(run)).collect();
        numbers.sort_by(f64::total_cmp);
        let Some(points) = at_points(&numbers, [0.0, 0.5, 1.0]) else { return "-".into() };
        let [least, median, most] = points.map(display);
        let range = if least == most { "".into() } else { format!(" ({least} to {most})") };
        format!("{median}{unit}{range}")
    }

    fn count(&self, number: impl Fn(&SeedOutcome) -> Option<f64>) -> String {
        self.spread(number, whole, "")
    }

    fn millis(&self, number: impl Fn(&SeedOutcome) -> Option<u64>) -> String {
        let number = |run: &SeedOutcome| number(run).map(|millis| millis as f64);
        self.spread(number, whole, " ms")
    }
}

/// The fraction of a run's operations that succeeded; none if there was no operation.
fn availability(run: &SeedOutcome) -> Option<f64> {
    (run.operations > 0).then(|| run.ok as f64 / run.operations as f64)
}

fn is_rarely_served(run: &SeedOutcome) -> bool {
    run.has_finding(Finding::RARELY_SERVED)
}

fn two_decimals(number: f64) -> String {
    format!("{number:.2}")
}

fn whole(number: f64) -> String {
    format!("{number:.0}")
}

/// A percentage with up to two decimals. It is rounded down, so that 99.999 is not shown as 100.
fn percent(fraction: f64) -> String {
    ((fraction * 1e4 + 1e-9).floor() / 1e2).to_string()
}

/// A run's verdict and its reason, such as `valid` or `invalid (16 of 110 values lost)`.
fn ending(run: &SeedOutcome) -> String {
    let name = run.outcome.name();
    let reason = if run.is_valid() { String::new() } else { run.reason() };
    match reason.as_str() {
        "" => name.to_owned(),
        reason => format!("{name} ({})", truncate(reason, MAX_REASON_CHARS)),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_inexact_percentages_are_rounded_down() {
        assert_eq!([0.57, 0.99999, 1.0].map(super::percent), ["57", "99.99", "100"]);
    }
}
