//! The `shrink` command of a stage's `simulate` example: finds the smallest failing run.

use clap::Args;
use runner::cluster::tasks::Program;
use runner::console::print_stderr;
use tokio::time::Instant;
use world::checker::Verdict;
use world::error::Error;
use world::text::wrap;

use crate::command::shared::background::{Interrupt, POLL};
use crate::command::shared::own_stdout::OwnStdout;
use crate::command::shared::shrinking::{Shrinking, SmallestSimulation, store_scenario};
use crate::command::shared::status_line::StatusLine;
use crate::command::single_run::series::NoTestCount;
use crate::command::single_run::{RunExit, print_race_note};
use crate::command::subprocess::updates::{self, ShrinkResult, Update};
use crate::command::sweep::check_determinism;
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::shrink::{Effort, FailureKind, MAX_RUNS};
use crate::simulation::finish_run;
use crate::simulation::warnings::warnings;
use crate::store::Store;
use crate::sweep::{Next, Nodes, Sweep};

/// Shrinks a failing run to the smallest run with the same failure, and simulates that run
#[derive(Args)]
#[command(args_override_self = true)]
pub struct ShrinkArguments {
    #[command(flatten)]
    test_count: NoTestCount,

    #[command(flatten)]
    jobs: Jobs,

    #[command(flatten)]
    options: Options,
}

pub(super) enum ShrinkEnd {
    Smallest(Box<Options>),
    /// The original run has stalled or run away, so it can't be shrunk. That has been reported.
    Stalled(RunExit),
}

/// How many seeds to search for a failure if `--seed` is not given.
const SEEDS: u64 = 1_000;

impl ShrinkArguments {
    /// Shrinks a failing run. Prints the smallest run's scenario, and a step-by-step story of what went wrong.
    /// Returns the smallest run's options.
    ///
    /// Without `--seed`, searches the first 1,000 seeds for a failing run. Returns an error if no run fails.
    ///
    /// Ctrl-C ends shrinking early, with the smallest run so far. Printing the story requires simulating that run
    /// again. If that would be slow, this method only stores the scenario, and fails with `Error::Interrupted`.
    pub(super) fn run(&self, program: &Program) -> Result<ShrinkEnd, Error> {
        let ShrinkArguments { options, .. } = self;
        options.check()?;
        options.check_sweep()?;
        let program = &program.reproduced_by(options.reproduction());
        let mut interrupt = Interrupt::of_process()?;
        let stdout = OwnStdout::take()?;
        let seed = match options.seed {
            Some(seed) => seed,
            None => first_failing(program, options, self.jobs, &mut interrupt)?,
        };
        let introduction = options.for_seed(seed).introduction();
        print_stderr(&format!("{introduction}, seed {seed}: shrinking, at most {MAX_RUNS} runs"));
        print_race_note(options.for_seed(seed).race());
        for warning in warnings(program, &check_determinism(program, options, seed, &mut interrupt))
        {
            let warning = wrap("", "", &warning);
            stdout.print(&format!("{warning}\n"))?;
            if updates::are_requested() {
                stdout.print(&Update::Warned(warning).line())?;
            }
        }
        let start = Instant::now();
        let effort = if updates::are_requested() { Effort::Interactive } else { Effort::Full };
        let shrinking = Shrinking::of_simulation(program, options, seed, effort)?;
        let SmallestSimulation { shrunk, is_quick } = match shrinking.finish(&mut interrupt) {
            Err(error @ Error::Runaway(_)) => {
                let ended = RunExit::without_verdict(&error, seed);
                ended.offer_debugging(&options.reproduce(seed));
                return Ok(ShrinkEnd::Stalled(ended));
            }
            smallest => smallest?,
        };
        let seconds = start.elapsed().as_secs_f64();
        if updates::are_requested() {
            stdout.print(&Update::Shrunk(ShrinkResult::of(&shrunk, None)).line())?;
        }

        let (program, typed, found) = (program.clone(), options.clone(), shrunk.clone());
        let described = interrupt.wrap_up(is_quick, move || {
            let smallest = found.options(&typed, seed)?;
            // If the nodes flooded the network, omit the story, because there are far too many messages to list.
            let has_story = found.failure != FailureKind::Storm;
            let run = has_story.then(|| finish_run(program, &smallest, found.case.seed));
            let run = run.and_then(Result::ok);
            Ok((found.describe(&found.effort(seconds), run.as_ref()), smallest))
        });
        if let Err(Error::Interrupted) = described {
            stdout.print(&shrunk.headline(&shrunk.effort(seconds), None))?;
            let store = Store::create(&options.store, options.workload.name())?;
            if let Some(command) = store_scenario(&shrunk, &store, options, None)? {
                print_stderr(&format!("To run it: {command}"));
            }
        }
        let (text, smallest) = described?;
        stdout.print(&text)?;
        Ok(ShrinkEnd::Smallest(Box::new(smallest)))
    }
}

fn first_failing(
    program: &Program,
    options: &Options,
    jobs: Jobs,
    interrupt: &mut Interrupt,
) -> Result<u64, Error> {
    let seeds = options.seeds(SEEDS);
    let nodes = Nodes::Simulated(program.clone());
    let mut sweep =
        Sweep::of_nodes(&nodes, options, seeds.clone(), jobs.limit())?.in_order(seeds.start);
    let (status, mut judged) = (StatusLine::counting(SEEDS, true), 0);
    while !interrupt.is_requested() {
        status.set_position(judged);
        status.set(format!("looking for a seed that fails, {judged} of {SEEDS}"));
        match sweep.next(POLL) {
            Next::Outcome(outcome) => match outcome.verdict {
                Some(Verdict::Valid | Verdict::Unknown) => judged += 1,
                Some(Verdict::Invalid) | None => {
                    status.suspend(|| print_stderr(&outcome.headline()));
                    return Ok(outcome.seed);
                }
            },
            Next::NotYet => {}
            Next::End => {
                return Err(Error::Usage(format!(
                    "none of the seeds 1 to {SEEDS} fails, so there is nothing to shrink"
                )));
            }
        }
    }
    Err(Error::Interrupted)
}
