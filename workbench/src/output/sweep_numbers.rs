//! The statistics of a sweep.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use world::checker::{Finding, at_points};
use world::text::counted;

use super::labels::RunMark;
use crate::outcome::{Doubt, Proof, RunOutcome};

/// Faults can keep a correct cluster from serving in many runs, but it must serve in at least one run of this many.
const RUNS_PER_SERVED_RUN: u64 = 25;

/// Whether `rarely_served` is too many of `runs` valid runs. Runs with few operations don't count.
pub(super) fn is_rarely_served(rarely_served: u64, runs: u64) -> bool {
    runs.saturating_sub(rarely_served) * RUNS_PER_SERVED_RUN < runs
}

/// The counts and statistics over all runs of a sweep.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct SweepNumbers {
    /// How many seeds were judged.
    pub runs: u64,
    /// How many runs were valid.
    pub valid: u64,
    /// How many runs were invalid.
    pub invalid: u64,
    /// How many runs were inconclusive.
    pub unknown: u64,
    /// How many runs have no verdict.
    pub no_verdict: u64,
    /// How many runs were ended by their nodes.
    #[serde(default)]
    pub failed_early: u64,
    /// How many values were lost, over all runs.
    pub lost: u64,
    /// How many runs had each finding or mark, keyed by its name.
    pub findings: BTreeMap<String, u64>,
    /// Messages per operation.
    pub msgs_per_op: Option<Spread>,
    /// Each run's convergence time in milliseconds: the longest time that a value took to reach every node. The clock
    /// starts at the broadcast, or when the last partition or outage ends, if that is later.
    pub converged_millis: Option<Spread>,
    /// The number of runs in which some value never reached every node. `converged_millis` omits these runs.
    pub never_converged: u64,
    /// Each run's median stable latency, in milliseconds. A value is stable once it appears in all later reads.
    pub stable_median_millis: Option<Spread>,
    /// The longest stable latency of each run, in milliseconds.
    pub stable_max_millis: Option<Spread>,
}

/// The distribution of a statistic over the runs of a sweep.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Spread {
    /// The minimum.
    pub min: f64,
    /// The median.
    pub p50: f64,
    /// The 95th percentile.
    pub p95: f64,
    /// The maximum.
    pub max: f64,
}

impl SweepNumbers {
    /// How many runs have this outcome.
    pub fn count(&self, outcome: RunOutcome) -> u64 {
        match outcome {
            RunOutcome::Passed => self.valid,
            RunOutcome::Undecided(Doubt::Unknown) => self.unknown,
            RunOutcome::Undecided(Doubt::NoVerdict) => self.no_verdict,
            RunOutcome::Failed(Proof::Violation) => self.invalid,
            RunOutcome::Failed(Proof::EndedRun) => self.failed_early,
        }
    }

    /// Counts the runs with each of these `outcomes`, as in `14 valid, 86 invalid`. Omits a count of zero.
    pub(crate) fn counts_in_words(&self, outcomes: &[RunOutcome]) -> String {
        let mut counts = vec![];
        for &outcome in outcomes {
            if let count @ 1.. = self.count(outcome) {
                counts.push(format!("{count} {}", outcome.name()));
            }
        }
        counts.join(", ")
    }

    /// The outcome of the worst run. A run that happened to have nothing to judge is ignored, but the runs together must
    /// have shown enough.
    pub fn outcome(&self) -> RunOutcome {
        let worst = RunOutcome::ALL.into_iter().rfind(|outcome| self.count(*outcome) > 0);
        match worst {
            Some(worst) if self.not_passed() > 0 => worst,
            _ if self.missing_evidence().is_some() => RunOutcome::Undecided(Doubt::Unknown),
            _ => RunOutcome::Passed,
        }
    }

    /// How many runs keep the sweep from passing.
    pub fn not_passed(&self) -> u64 {
        self.failed().saturating_add(self.undecided())
    }

    /// How many runs have failed.
    pub fn failed(&self) -> u64 {
        self.invalid.saturating_add(self.failed_early)
    }

    /// How many runs keep the sweep from passing, although they haven't failed.
    fn undecided(&self) -> u64 {
        self.unknown.saturating_sub(self.unjudged()).saturating_add(self.no_verdict)
    }

    /// How many of the unknown runs had nothing to judge.
    pub fn unjudged(&self) -> u64 {
        self.findings.get(RunMark::NothingToJudge.name()).copied().unwrap_or_default()
    }

    /// Explains why the sweep's verdict is unknown although none of its runs has failed, if that is so.
    pub(crate) fn missing_evidence(&self) -> Option<String> {
        if self.not_passed() > 0 {
            return None;
        }
        let count = |name: &str| self.findings.get(name).copied().unwrap_or_default();
        let without_restart = count(RunMark::NoRestart.name());
        if without_restart > 0 && count(RunMark::TestedRestart.name()) == 0 {
            return Some("no run tested a restart. Raise --time-limit".to_owned());
        }
        let is_vacuous = count(Finding::VACUOUS.name()) == self.runs
            && count(RunMark::VacuousScenario.name()) == 0;
        if self.runs > 0 && (is_vacuous || self.unjudged() == self.runs) {
            return Some(
                "the checker had nothing to judge in any run. A single run says why".to_owned(),
            );
        }
        let runs =
            (self.valid + self.unjudged()).saturating_sub(count(RunMark::FewOperations.name()));
        let rarely_served =
            count(Finding::RARELY_SERVED.name()) + self.unjudged().saturating_sub(without_restart);
        (runs >= RUNS_PER_SERVED_RUN && is_rarely_served(rarely_served, runs)).then(|| {
            format!("too few requests were answered in {rarely_served} of the {runs} runs that are large enough to tell")
        })
    }

    /// Summarises the verdicts, as in `86 of 100 runs failed`.
    pub fn in_words(&self) -> String {
        if let Some(why) = self.missing_evidence() {
            return format!("No run failed, but {why}");
        }
        match (self.failed(), self.runs) {
            (0, runs) if self.undecided() > 0 => {
                format!("No run failed, but {} of {runs} could not be judged", self.undecided())
            }
            (0, _) if self.unjudged() > 0 => {
                format!(
                    "No run failed: {} valid, and {} with nothing to judge",
                    self.valid,
                    self.unjudged()
                )
            }
            (0, 1) => "The only run is valid".to_owned(),
            (0, runs) => format!("All {} are valid", counted(runs, "run")),
            (failed, runs) => format!("{failed} of {} failed", counted(runs, "run")),
        }
    }
}

impl Spread {
    /// The spread of `values`, or `None` if there are none.
    pub fn of(values: &[f64]) -> Option<Spread> {
        let mut values = values.to_vec();
        values.sort_by(f64::total_cmp);
        let [min, p50, p95, max] = at_points(&values, [0.0, 0.5, 0.95, 1.0])?;
        Some(Spread { min, p50, p95, max })
    }
}
