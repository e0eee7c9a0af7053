//! Counts the outcomes of the consecutive runs that `--test-count` asks for.

use std::fmt;

use clap::Args;
use world::text::{counted, listed};

use crate::outcome::RunOutcome;

/// The runs so far.
#[derive(Debug, Default)]
pub struct RunSeries(Vec<SeriesRun>);

#[derive(Debug)]
struct SeriesRun {
    seed: u64,
    outcome: RunOutcome,
    status: u8,
}

impl RunSeries {
    pub fn add(&mut self, seed: u64, outcome: RunOutcome, status: u8) {
        self.0.push(SeriesRun { seed, outcome, status });
    }

    /// The exit status of the last run with the worst outcome.
    pub fn worst(&self) -> u8 {
        self.0.iter().max_by_key(|run| run.outcome).map_or(0, |run| run.status)
    }
}

/// Formats a summary such as `3 runs: 2 valid, 1 invalid (seed 6)`.
impl fmt::Display for RunSeries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = self.0.len();
        write!(f, "{}:", counted(runs as u64, "run"))?;
        let mut separator = " ";
        for outcome in RunOutcome::ALL {
            let runs = self.0.iter().filter(|run| run.outcome == outcome);
            let seeds: Vec<u64> = runs.map(|run| run.seed).collect();
            if seeds.is_empty() {
                continue;
            }
            write!(f, "{separator}{} {}", seeds.len(), outcome.name())?;
            separator = ", ";
            if outcome != RunOutcome::Passed {
                let noun = if seeds.len() == 1 { "seed" } else { "seeds" };
                write!(f, " ({noun} {})", listed(seeds.iter()))?;
            }
        }
        Ok(())
    }
}

/// Rejects `--test-count`, and suggests a sweep instead. Used by the commands that simulate runs, and by `watch`.
#[derive(Args)]
pub(crate) struct NoTestCount {
    #[arg(long, hide = true, value_parser = suggest_a_sweep)]
    test_count: Option<u64>,
}

fn suggest_a_sweep(_count: &str) -> Result<u64, String> {
    Err("for many runs, use a sweep: `make sweep … SEEDS=100`, or `sweep --seeds 100`".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_worst_run_decides_and_each_run_is_counted() {
        let [valid, unknown, no_verdict, invalid, failed] = RunOutcome::ALL;
        for (outcomes, worst, words) in [
            (&[valid][..], 0, "1 run: 1 valid"),
            (&[valid, unknown, valid], 2, "3 runs: 2 valid, 1 unknown (seed 6)"),
            (&[invalid, no_verdict], 1, "2 runs: 1 without verdict (seed 6), 1 invalid (seed 5)"),
            (&[failed, invalid], 255, "2 runs: 1 invalid (seed 6), 1 failed early (seed 5)"),
            (&[invalid; 9], 1, "9 runs: 9 invalid (seeds 5, 6, 7, 8, 9, 10, 11, 12 and 1 more)"),
        ] {
            let mut series = RunSeries::default();
            for (seed, outcome) in (5..).zip(outcomes) {
                series.add(seed, *outcome, outcome.exit_status());
            }
            assert_eq!((series.worst(), series.to_string().as_str()), (worst, words));
        }
    }
}
