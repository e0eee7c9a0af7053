//! Reads the statistics and failures of a sweep's runs from `runs.jsonl`.

use world::error::Error;
use world::json::file::expect;
use world::text::{escape_control, truncate};

use crate::output::groups::RunGroups;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::sweep_info::{SweepInfo, read_outcomes};
use crate::report::plots::histogram::Histogram;
use crate::report::verdict_sign::VerdictSign;
use crate::store::{RUNS, Store};

const MAX_LISTED: usize = 50;

const MAX_REASON_CHARS: usize = 200;

/// The data about a sweep's runs that its page needs.
pub struct SweepRuns {
    /// The distribution of each statistic over all runs.
    pub histograms: [Histogram; 4],
    /// The first [`MAX_LISTED`] failing runs.
    pub failing: Vec<FailingRun>,
    /// The runs, grouped by their findings and faults.
    pub groups: RunGroups,
}

/// A failing run, formatted for display.
pub struct FailingRun {
    pub seed: u64,
    pub sign: VerdictSign,
    pub reason: String,
    /// Messages per operation, or a dash if the run wasn't measured.
    pub msgs_per_op: String,
    /// The maximum stable latency, or a dash if the run has none.
    pub latency: String,
    /// The command that reproduces the run.
    pub command: String,
}

impl SweepRuns {
    /// Reads `runs.jsonl` one line at a time, because it may be large.
    ///
    /// Fails if the file is damaged, or has fewer runs than the sweep.
    pub fn read(info: &SweepInfo, store: &Store) -> Result<SweepRuns, Error> {
        let mut runs =
            SweepRuns { histograms: histograms(), failing: vec![], groups: RunGroups::default() };
        let mut count = 0;
        for outcome in read_outcomes(store)? {
            runs.add(info, &outcome?);
            count += 1;
        }
        expect(info.numbers.runs, count, "run").map_err(|error| store.unreadable(RUNS, error))?;
        for histogram in &mut runs.histograms {
            histogram.runs = count as usize;
        }
        Ok(runs)
    }

    fn add(&mut self, info: &SweepInfo, outcome: &SeedOutcome) {
        self.groups.add(outcome);
        let millis = |millis: Option<u64>| millis.map(|millis| millis as f64);
        let numbers = [
            outcome.typical_msgs_per_op(),
            millis(outcome.converged_millis),
            millis(outcome.stable_median_millis),
            millis(outcome.stable_max_millis),
        ];
        for (histogram, number) in self.histograms.iter_mut().zip(numbers) {
            let numbers = match outcome.counts_against() {
                false => &mut histogram.valid,
                true => &mut histogram.failing,
            };
            numbers.extend(number);
        }
        if outcome.counts_against() && self.failing.len() < MAX_LISTED {
            self.failing.push(FailingRun::new(info, outcome));
        }
    }
}

fn histograms() -> [Histogram; 4] {
    let empty = |file, title, words, resolution| Histogram {
        file,
        title,
        words,
        resolution,
        ..Histogram::default()
    };
    [
        empty("msgs-per-op.svg", "Messages per operation", "messages per operation", 0.01),
        empty(
            "converged.svg",
            "How long until every node had every value",
            "from the last heal or a later broadcast (ms)",
            1.0,
        ),
        empty("stable-median.svg", "Median stable latency", "stable latency, p50 (ms)", 1.0),
        empty("stable-max.svg", "Maximum stable latency", "stable latency, max (ms)", 1.0),
    ]
}

impl FailingRun {
    fn new(info: &SweepInfo, outcome: &SeedOutcome) -> FailingRun {
        let dash = || "–".to_owned();
        let msgs_per_op = outcome.is_measured().then(|| format!("{:.2}", outcome.msgs_per_op));
        let latency = outcome.stable_max_millis.map(|millis| format!("{millis}\u{a0}ms"));
        FailingRun {
            seed: outcome.seed,
            sign: VerdictSign::of(outcome.outcome),
            reason: truncate(&outcome.reason(), MAX_REASON_CHARS),
            msgs_per_op: msgs_per_op.unwrap_or_else(dash),
            latency: latency.unwrap_or_else(dash),
            command: escape_control(&info.command(outcome.seed)).into_owned(),
        }
    }
}
