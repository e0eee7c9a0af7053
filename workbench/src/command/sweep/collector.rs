//! Collects a sweep's outcomes as they arrive, and shows the progress.

use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::ops::Range;
use std::time::Duration;

use runner::console::print_stderr;
use tokio::time::Instant;
use world::error::Error;

use super::example::SweepExample;
use crate::command::shared::background::{Interrupt, POLL};
use crate::command::shared::status_line::StatusLine;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::tally::Tally;
use crate::process_pool::ProcessPool;
use crate::store::{RUNS, Store};
use crate::sweep::{Next, Nodes, OrderedSweep, Sweep};

/// A sweep that lasts longer than this prints its smallest failing run early, without waiting for the summary.
const LONG_SWEEP: Duration = Duration::from_secs(2);

/// Writes each outcome to `runs.jsonl` and adds it to a tally. Also offers it to the example, which picks one failure
/// to shrink.
pub(super) struct Collector<'a, 'example> {
    /// The pool of real processes, or `None` in a simulation.
    pool: Option<&'a ProcessPool>,
    seeds: Range<u64>,
    fail_fast: bool,
    store: &'a Store,
    example: &'a mut SweepExample<'example>,
    runs_file: BufWriter<File>,
    tally: Tally,
    status: StatusLine,
    start: Instant,
    /// Whether shrinking has found a smallest run that hasn't been printed yet.
    is_smallest_due: bool,
}

impl<'a, 'example> Collector<'a, 'example> {
    pub fn new(
        nodes: &'a Nodes,
        seeds: &Range<u64>,
        fail_fast: bool,
        store: &'a Store,
        example: &'a mut SweepExample<'example>,
    ) -> Result<Self, Error> {
        let runs_file = store.stream(RUNS)?;
        // Runs of real processes end in bursts, so show no estimate of the remaining time for them.
        let status = StatusLine::counting(seeds.end - seeds.start, nodes.pool().is_none());
        Ok(Collector {
            pool: nodes.pool(),
            seeds: seeds.clone(),
            fail_fast,
            store,
            example,
            runs_file,
            tally: Tally::default(),
            status,
            start: Instant::now(),
            is_smallest_due: false,
        })
    }

    /// Follows `sweep` to its end. After Ctrl-C, returns without waiting for the runs in progress.
    pub fn collect(mut self, sweep: Sweep, interrupt: &mut Interrupt) -> Result<Tally, Error> {
        let kept_failure = sweep.kept_failure.clone();
        let throttle = sweep.throttle.clone();
        let mut sweep = sweep.in_order(self.seeds.start);
        while !self.tally.says_enough() {
            if interrupt.is_requested() {
                self.stop_early(sweep)?;
                break;
            }

            let next = sweep.next(POLL);
            // With real processes, report a failure as soon as it occurs. Simulated failures are reported in seed order
            // instead, so that the output is deterministic.
            if let Some((outcome, run)) = kept_failure.take() {
                self.example.offer(&outcome, Some(run), &self.status)?;
            }
            match next {
                Next::Outcome(outcome) => {
                    if self.pool.is_none() {
                        self.example.offer(&outcome, None, &self.status)?;
                    }
                    self.keep(outcome)?;
                }
                Next::NotYet => {}
                Next::End => break,
            }

            if self.fail_fast && self.example.failure.is_some() {
                // With real processes, the failure may still be waiting for lower seeds to finish.
                if self.pool.is_some() && sweep.waiting().any(|run| run.outcome.is_failed()) {
                    self.stop_early(sweep)?;
                    break;
                }
                if self.tally.has_failed_run() {
                    break;
                }
            }

            self.poll_shrinking(interrupt);
            throttle.set(self.example.progress().is_some());
            self.show_progress(&sweep);
        }

        self.runs_file.flush().map_err(|error| self.write_error(error))?;
        self.store.complete(RUNS)?;
        Ok(self.tally)
    }

    fn keep(&mut self, outcome: SeedOutcome) -> Result<(), Error> {
        let line =
            serde_json::to_string(&outcome).map_err(|error| self.write_error(error.into()))?;
        writeln!(self.runs_file, "{line}").map_err(|error| self.write_error(error))?;
        self.tally.add(outcome);
        Ok(())
    }

    /// Ends `sweep`, and keeps the outcomes that were still waiting for a lower seed.
    fn stop_early(&mut self, sweep: OrderedSweep) -> Result<(), Error> {
        for outcome in sweep.interrupt() {
            self.keep(outcome)?;
        }
        Ok(())
    }

    fn write_error(&self, error: io::Error) -> Error {
        Error::path("write", self.store.path().join(RUNS))(error)
    }

    /// In a long sweep, prints the smallest failing run once shrinking has found it.
    fn poll_shrinking(&mut self, interrupt: &mut Interrupt) {
        self.is_smallest_due |= self.example.poll(interrupt);
        if self.is_smallest_due
            && self.start.elapsed() > LONG_SWEEP
            && let Some(rows) = &self.example.rows
        {
            self.status.suspend(|| print_stderr(&format!("\n{rows}")));
            self.is_smallest_due = false;
        }
    }

    fn show_progress(&self, sweep: &OrderedSweep) {
        let (valid, mut not_valid) = self.tally.counts();
        let mut judged = valid + not_valid;
        let mut details = String::new();
        if let Some(pool) = self.pool {
            // Outcomes are tallied in seed order. Also count the finished runs that are still waiting for their turn.
            judged += sweep.waiting().count() as u64;
            not_valid += sweep.waiting().filter(|outcome| !outcome.is_valid()).count() as u64;
            details += &format!("; {}", pool.describe_runs());
        }
        if let Some(shrinking) = self.example.progress() {
            details += &format!("; {shrinking}");
        }

        let count = self.seeds.end - self.seeds.start;
        self.status.set_position(judged);
        self.status.set(format!("{judged} of {count} seeds, {not_valid} not valid{details}"));
    }
}
