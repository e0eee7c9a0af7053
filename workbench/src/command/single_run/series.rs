//! Counts the verdicts of the consecutive runs that `--test-count` asks for.

use std::fmt;

use clap::Args;
use world::checker::Verdict;
use world::text::{counted, listed};

/// The verdicts from best to worst. `None` means that a run has no verdict.
const ENDINGS: [Option<Verdict>; 4] =
    [Some(Verdict::Valid), Some(Verdict::Unknown), Some(Verdict::Invalid), None];

/// The seeds of the runs so far, and the exit status of each.
#[derive(Debug, Default)]
pub struct RunSeries(Vec<(u64, u8)>);

impl RunSeries {
    pub fn add(&mut self, seed: u64, status: u8) {
        self.0.push((seed, status));
    }

    /// The exit status of the worst run, in the order of [`ENDINGS`].
    pub fn worst(&self) -> u8 {
        let worst = ENDINGS.into_iter().rev().find_map(|ending| self.with_ending(ending).last());
        worst.map_or(0, |(_, status)| *status)
    }

    fn with_ending(&self, ending: Option<Verdict>) -> impl Iterator<Item = &(u64, u8)> {
        self.0.iter().filter(move |(_, status)| Verdict::of_exit_status(*status) == ending)
    }
}

/// Formats a summary such as `3 runs: 2 valid, 1 invalid (seed 6)`.
impl fmt::Display for RunSeries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let runs = self.0.len();
        write!(f, "{}:", counted(runs as u64, "run"))?;
        let mut separator = " ";
        for ending in ENDINGS {
            let seeds: Vec<u64> = self.with_ending(ending).map(|(seed, _)| *seed).collect();
            if seeds.is_empty() {
                continue;
            }
            let name = ending.map_or("without a verdict", Verdict::name);
            write!(f, "{separator}{} {name}", seeds.len())?;
            separator = ", ";
            if ending != Some(Verdict::Valid) {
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
    use super::RunSeries;

    fn series(statuses: &[u8]) -> RunSeries {
        let mut series = RunSeries::default();
        (5..).zip(statuses).for_each(|(seed, &status)| series.add(seed, status));
        series
    }

    #[test]
    fn the_worst_run_decides_and_each_run_is_counted() {
        for (statuses, worst, words) in [
            (&[0][..], 0, "1 run: 1 valid"),
            (&[0, 2, 0], 2, "3 runs: 2 valid, 1 unknown (seed 6)"),
            (&[1, 2, 1], 1, "3 runs: 1 unknown (seed 6), 2 invalid (seeds 5, 7)"),
            (
                &[0, 255, 1],
                255,
                "3 runs: 1 valid, 1 invalid (seed 7), 1 without a verdict (seed 6)",
            ),
            (&[1; 9], 1, "9 runs: 9 invalid (seeds 5, 6, 7, 8, 9, 10, 11, 12 and 1 more)"),
        ] {
            let series = series(statuses);
            assert_eq!((series.worst(), series.to_string().as_str()), (worst, words));
        }
    }
}
