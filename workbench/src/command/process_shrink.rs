//! `workbench shrink`: finds the smallest failing run of a program, as real processes.

use std::mem::replace;
use std::time::Duration;

use clap::Args;
use runner::console::{Console, print, print_stderr, progress_bar};
use runner::run::ctrl_c::CtrlC;
use tokio::time::Instant;
use workbench_make::{Goal, Invocation, Variable};
use world::checker::Verdict;
use world::error::Error;
use world::text::{counted, quoted};

use super::conclude::{conclude, print_what_is_left};
use super::node_program::{DrawByDefault, NodeProgram, check_for_processes};
use super::prune::print_hint;
use super::run_and_judge::no_verdict;
use super::scenario_file::write_scenario;
use crate::options::Options;
use crate::report::index::update_index;
use crate::simulation::process_pool::ProcessRun;
use crate::simulation::shrink::parallel::{CaseRun, Progress, shrink_processes};
use crate::simulation::sweep::{Next, Sweep};
use crate::simulation::{Nodes, ProcessPool};
use crate::store::Store;

/// How many seeds are tried to find one that fails, if none is given.
const SEEDS: u64 = 100;

/// Finds the smallest failing run of a program. Without --seed or --scenario, first sweeps for a seed that fails
#[derive(Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
pub struct ProcessShrinkArguments {
    #[command(flatten)]
    program: NodeProgram,

    #[command(flatten)]
    draw: DrawByDefault,

    #[command(flatten)]
    options: Options,
}

impl ProcessShrinkArguments {
    /// Shrinks a failing run, prints the story and the scenario of the smallest one, and stores it. Returns its exit
    /// status.
    ///
    /// Fails if no run fails.
    pub fn run(self) -> Result<u8, Error> {
        let ProcessShrinkArguments { program, draw, options } = self;
        // A seed must mean the same run as it does for `workbench test`.
        let options = if options.seed.is_some() { options } else { draw.apply(options) };
        check_for_processes(&options)?;
        options.check_sweep()?;
        options.without_effect().iter().for_each(|note| print_stderr(note));
        let mut ctrl_c = CtrlC::of_process()?;
        let pool = ProcessPool::new(program.command());
        pool.check_start(&options, || ctrl_c.is_pressed())?;
        let (seed, failing) = match options.seed {
            Some(seed) => (seed, None),
            None => first_failing(&pool, &options, &mut ctrl_c).map(|run| (run.seed, Some(run)))?,
        };

        let introduction = options.for_seed(seed).introduction();
        print_stderr(&format!("{introduction}, seed {seed}: shrinking, with many runs at once"));
        let bar =
            progress_bar(None, "{prefix} {bar:12} {pos} of {len} runs, {elapsed}; {wide_msg}");
        let start = Instant::now();
        let confirmed = shrink_processes(&pool, &options, seed, failing, &mut |progress| {
            let Progress { best, round, ended, runs } = progress;
            bar.set_length(runs as u64);
            bar.set_position(ended as u64);
            bar.set_prefix(format!("round {round}"));
            bar.set_message(best.size());
            !ctrl_c.is_pressed()
        });
        bar.finish_and_clear();
        let confirmed = confirmed?;

        print(&confirmed.describe(start.elapsed().as_secs_f64()))?;
        let status = store(confirmed.run, &program, &options);
        update_index(&options.store);
        print_hint(&options);
        status
    }
}

/// Sweeps until a run fails, and returns that run.
fn first_failing(
    pool: &ProcessPool,
    options: &Options,
    ctrl_c: &mut CtrlC,
) -> Result<ProcessRun, Error> {
    print_stderr(&format!("{}: looking for a seed that fails", options.introduction()));
    let start = Instant::now();
    let sweep = Sweep::of_nodes(&Nodes::Processes(pool.clone()), options, options.seeds(SEEDS))?;
    let bar = progress_bar(Some(SEEDS), "{wide_bar} {pos} of {len} seeds, {msg}");
    let mut undecided = 0;
    let found = loop {
        if ctrl_c.is_pressed() {
            break Err(Error::Interrupted);
        }
        match sweep.next(Duration::from_millis(100)) {
            Next::Outcome(outcome) => {
                undecided += u64::from(!outcome.is_valid());
                bar.inc(1);
            }
            Next::NotYet => bar.set_message(format!("{} running", pool.running())),
            Next::End => break Err(nothing_fails(undecided)),
        }
        if let Some(run) = sweep.first_failure().take().filter(|run| run.failure().is_some()) {
            break Ok(run);
        }
    };
    bar.finish_and_clear();
    let seconds = start.elapsed().as_secs_f64();
    found.inspect(|run| print_stderr(&format!("Seed {} failed after {seconds:.1} s", run.seed)))
}

/// The error if no seed fails, and `undecided` of them are not valid either.
fn nothing_fails(undecided: u64) -> Error {
    let advice = match undecided {
        0 => "To try more seeds, use a sweep with --seeds".to_owned(),
        _ => format!(
            "But {} ended without a clear verdict: a sweep shows why",
            counted(undecided, "run")
        ),
    };
    Error::Asked(format!(
        "none of the seeds 1 to {SEEDS} fails, so there is nothing to shrink. {advice}"
    ))
}

/// Stores a run and prints its summary, as `workbench test` does. Returns its exit status.
fn store(mut run: ProcessRun, program: &NodeProgram, asked: &Options) -> Result<u8, Error> {
    let store = Store::create(&asked.store, asked.workload.name())?;
    let rerun = rerun_command(program, asked, &store);
    run.options.store.clone_from(&asked.store);
    run.options.reproduce_with.clone_from(&asked.reproduce_with);
    write_scenario(&run.options, run.seed, &store)?;
    run.options.reproduced_by = store.has("scenario.toml").then_some(rerun);
    let (options, seed, console) = (run.options.clone(), run.seed, Console::stderr());
    // The stored run needs only the error's text.
    let error = run.outcome.as_mut().err();
    let error = error.map(|error| replace(error, Error::Asked(error.to_string())));
    print(&conclude(&run.store(&store)?, &store, &console)?)?;
    let status = error.map_or(Verdict::Invalid.exit_status(), |error| {
        print_what_is_left(&store, &error, &options, &console);
        no_verdict(&error, seed)
    });
    print_stderr(&format!("\nRun it again: {}", options.reproduce(seed)));
    Ok(status)
}

/// The command that runs the scenario in `store` with the program. The scenario has all the other flags.
fn rerun_command(program: &NodeProgram, asked: &Options, store: &Store) -> String {
    let scenario = store.path().join("scenario.toml").display().to_string();
    let make = asked.reproduce_with.as_deref().and_then(Invocation::read);
    if let Some(make) = make.filter(|_| program.arguments.is_empty()) {
        let run = make.only(&[Variable::Bin]).with_goal(Goal::Run);
        return run.with(Variable::Scenario, &scenario).to_string();
    }
    let workbench = std::env::args_os().next().unwrap_or_else(|| "workbench".into());
    let (workbench, bin) = (workbench.to_string_lossy(), program.bin.to_string_lossy());
    let mut words = vec![&*workbench, "test", "--bin", &bin, "--scenario", &scenario];
    words.extend((!program.arguments.is_empty()).then_some("--"));
    words.extend(program.arguments.iter().map(String::as_str));
    words.into_iter().map(quoted).collect::<Vec<_>>().join(" ")
}
