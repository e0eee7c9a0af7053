//! `workbench shrink`: finds the smallest failing run of a program whose nodes run as real processes.

use std::time::Duration;

use clap::Args;
use runner::console::{Console, Terminal, print, print_stderr};
use tokio::time::Instant;
use workbench_make::Goal;
use world::checker::Verdict;
use world::error::Error;
use world::text::counted;

use super::shared::background::{Interrupt, POLL};
use super::shared::node_program::{DrawByDefault, NodeProgram, check_for_processes};
use super::shared::shrinking::{BRIEF_SEARCH, Shrinking, scenario_command};
use super::shared::stale_program;
use super::shared::status_line::StatusLine;
use super::single_run::conclude::{conclude, print_what_is_left};
use super::single_run::scenario_file::write_scenario;
use super::single_run::{no_verdict, print_race_note};
use super::subprocess::updates::{self, ShrinkResult, Update};
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::process_pool::{ProcessPool, ProcessRun};
use crate::report::index::update_index;
use crate::report::story::store_story;
use crate::shrink::parallel::{CaseRun, Confirmed, has_only_too_few_successes};
use crate::store::Store;
use crate::store::size::print_hint;
use crate::sweep::{Next, Nodes, Sweep};

/// How many seeds to try in search of a failing run, if `--seed` is not given.
const SEEDS: u64 = 100;

/// Finds a program's smallest failing run. Without --seed or --scenario, it first searches for a failing seed
#[derive(Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
pub struct ProcessShrinkArguments {
    #[command(flatten)]
    program: NodeProgram,

    #[command(flatten)]
    jobs: Jobs,

    #[command(flatten)]
    draw: DrawByDefault,

    #[command(flatten)]
    options: Options,
}

impl ProcessShrinkArguments {
    /// Shrinks a failing run. Stores and describes the smallest run, prints its scenario, and returns its exit status.
    ///
    /// Returns an error if no failing run is found.
    pub fn run(self) -> Result<u8, Error> {
        let console = Console::with_progress(Terminal::detect());
        let (options, program, jobs) = (self.options(), self.program, self.jobs.limit());
        check_for_processes(&options)?;
        options.check_sweep()?;
        options.without_effect().iter().for_each(|note| print_stderr(note));
        stale_program::reject(&program.bin)?;
        let mut interrupt = Interrupt::of_process()?;
        let pool = ProcessPool::new(program.command());
        jobs.inspect(|jobs| pool.limit(*jobs));
        pool.check_start(&options, || interrupt.is_requested())?;
        let (seed, failing) = match options.seed {
            Some(seed) => (seed, None),
            None => first_failing(&pool, &options, jobs, &mut interrupt)
                .map(|run| (run.seed, Some(run)))?,
        };

        let introduction = options.for_seed(seed).introduction();
        let runs =
            jobs.map_or("many runs".to_owned(), |jobs| format!("at most {}", counted(jobs, "run")));
        print_stderr(&format!("{introduction}, seed {seed}: shrinking, with {runs} at once"));
        print_race_note(options.for_seed(seed).race());
        let start = Instant::now();
        let shrinking = Shrinking::of_processes(&pool, &options, seed, failing, None)?;
        let is_for_watch = updates::are_requested();
        let timeout = if is_for_watch { BRIEF_SEARCH } else { Duration::MAX };
        let mut confirmed: Confirmed<ProcessRun> =
            shrinking.finish_within(timeout, &mut interrupt)?;
        if is_for_watch {
            let result = ShrinkResult::of(&confirmed.shrunk, Some(confirmed.reliability()));
            print(&Update::Shrunk(result).line())?;
        }

        print(&confirmed.describe(start.elapsed().as_secs_f64()))?;
        confirmed.run.options.shrunk_from = (!confirmed.shrunk.is_whole()).then_some(seed);
        let status = store(confirmed.run, &program, &options, &console);
        update_index(&options.store);
        print_hint(&options.store, &options.prune());
        status
    }

    pub(super) fn options(&self) -> Options {
        self.draw.apply(Goal::Shrink, self.options.clone().for_processes())
    }
}

fn first_failing(
    pool: &ProcessPool,
    options: &Options,
    jobs: Option<usize>,
    interrupt: &mut Interrupt,
) -> Result<ProcessRun, Error> {
    print_stderr(&format!("{}: looking for a seed that fails", options.introduction()));
    let sweep =
        Sweep::of_nodes(&Nodes::Processes(pool.clone()), options, options.seeds(SEEDS), jobs)?;
    let status = StatusLine::counting(SEEDS, false);
    let (mut judged, mut undecided) = (0, 0);
    while !interrupt.is_requested() {
        status.set_position(judged);
        status.set(format!("{judged} of {SEEDS} seeds; {}", pool.describe_runs()));
        match sweep.next(POLL) {
            Next::Outcome(outcome) => {
                judged += 1;
                undecided += u64::from(!outcome.is_valid());
            }
            Next::NotYet => {}
            Next::End => return Err(nothing_fails(undecided)),
        }
        let Some((outcome, run)) = sweep.kept_failure.take() else { continue };
        if run.withheld_reason().is_some() {
            status.suspend(|| print_stderr(&outcome.headline()));
        } else if run.failure().is_some() && !has_only_too_few_successes(&run) {
            status.suspend(|| print_stderr(&outcome.headline()));
            return Ok(run);
        }
    }
    Err(Error::Interrupted)
}

/// The error for a sweep in which no seed fails. `undecided` counts the runs without a clear verdict.
fn nothing_fails(undecided: u64) -> Error {
    let advice = match undecided {
        0 => "To try more seeds, use a sweep with --seeds".to_owned(),
        _ => format!(
            "But {} ended without a clear verdict: a sweep shows why",
            counted(undecided, "run")
        ),
    };
    Error::Usage(format!(
        "none of the seeds 1 to {SEEDS} fails, so there is nothing to shrink. {advice}"
    ))
}

/// Stores a run and prints its summary, as `workbench test` does. Returns its exit status.
fn store(
    mut run: ProcessRun,
    program: &NodeProgram,
    typed: &Options,
    console: &Console,
) -> Result<u8, Error> {
    let store = Store::create(&typed.store, typed.workload.name())?;
    let rerun =
        scenario_command(&store.path().join("scenario.toml"), typed, Some(&program.command()));
    run.options.store.clone_from(&typed.store);
    run.options.reproduce_with.clone_from(&typed.reproduce_with);
    write_scenario(&run.options, run.seed, &store)?;
    run.options.reproduced_by = store.has("scenario.toml").then_some(rerun);
    run.store(&store)?;
    let finished = run.borrowed();
    let story = store_story(&finished, &store)?.unwrap_or_default();
    conclude(&finished, &story, &store, console, print)?;
    let (options, seed) = (&run.options, run.seed);
    let status = run.outcome.as_ref().err().map_or(Verdict::Invalid.exit_status(), |error| {
        print_what_is_left(&store, error, options, console);
        no_verdict(error, seed)
    });
    print_stderr(&format!("\nRun it again: {}", options.reproduce(seed)));
    Ok(status)
}
