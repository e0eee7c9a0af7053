//! The commands of a stage's `simulate` example, which runs the stage's server in virtual time.

mod lab;
mod shrink;

use std::process::ExitCode;
use std::sync::Arc;

use clap::{Args, Parser};
use common::Handler;
use runner::cluster::Cluster;
use runner::cluster::tasks::{Program, Tasks};
use runner::console::{Console, Terminal, print_stderr};
use runner::run::ctrl_c::CtrlC;
use runner::system::remove_created_files;
use runner::virtual_time::in_virtual_time_with_seed;
use world::checker::Verdict;
use world::error::Error;
use world::text::wrap;

use self::shrink::ShrinkArguments;
use super::arguments::parse;
use super::assess::AssessArguments;
use super::exit::{HELP_WIDTH, exit, print_and_exit};
use super::outcomes::OutcomesArguments;
use super::own_stdout::OwnStdout;
use super::prune::PruneArguments;
use super::single_run::series::NoTestCount;
use super::single_run::{PreparedRun, RunExit};
use super::status_line::StatusLine;
use super::sweep::SweepArguments;
use crate::options::Options;
use crate::simulation::caveat::compare;
use crate::simulation::check_server;
use crate::simulation::warnings::{clock_hint, real_clock_hint, warnings};
use crate::store::Store;
use crate::store::size::print_hint;

/// Simulates a cluster of this stage's servers, in virtual time
#[derive(Parser)]
#[command(max_term_width = HELP_WIDTH)]
enum SimulateCommand {
    Test(Box<SimulateArguments>),
    Sweep(Box<SweepArguments>),
    Shrink(Box<ShrinkArguments>),
    #[command(hide = true)]
    Outcomes(Box<OutcomesArguments>),
    #[command(hide = true)]
    Assess(AssessArguments),
    #[command(hide = true)]
    Lab,
    // Lets `make prune` use a `simulate` example that is already built, instead of building the workbench.
    #[command(hide = true)]
    Prune(PruneArguments),
}

/// Simulates one run, and judges it
#[derive(Args)]
#[command(args_override_self = true)]
struct SimulateArguments {
    #[command(flatten)]
    test_count: NoTestCount,

    #[command(flatten)]
    options: Options,
}

/// The `main` function of a `simulate` example: simulates servers of type `H`. It takes the flags of `workbench test`
/// except `--bin`. The exit status reports the run's verdict. For a sweep, it reports the worst verdict.
pub fn simulate<H: Handler>() -> ExitCode {
    Program::of::<H>().main(simulate_program)
}

/// The non-generic part of [`simulate`]. This part is separate so that it isn't recompiled when a stage is edited.
pub fn simulate_program(program: Program) -> ExitCode {
    let terminal = Terminal::detect();
    match parse() {
        Ok(SimulateCommand::Test(arguments)) => exit(test(program, arguments.options, terminal)),
        Ok(SimulateCommand::Sweep(arguments)) => exit(arguments.run(&program, terminal)),
        Ok(SimulateCommand::Shrink(arguments)) => exit(shrink(program, &arguments, terminal)),
        Ok(SimulateCommand::Outcomes(arguments)) => exit(arguments.run(&program)),
        Ok(SimulateCommand::Assess(arguments)) => exit(arguments.run(terminal)),
        Ok(SimulateCommand::Lab) => exit(lab::answer(&program)),
        Ok(SimulateCommand::Prune(arguments)) => print_and_exit(arguments.run()),
        Err(status) => status,
    }
}

fn shrink(program: Program, arguments: &ShrinkArguments, terminal: Terminal) -> Result<u8, Error> {
    let smallest = arguments.run(&program)?;
    let lab = smallest.lab_command();
    let status = test(program, smallest, terminal)?;
    if let Some(lab) = lab.filter(|_| status == Verdict::Invalid.exit_status()) {
        print_stderr(&format!("\nOpen it in the lab: {lab}"));
    }
    Ok(status)
}

fn test(program: Program, mut options: Options, terminal: Terminal) -> Result<u8, Error> {
    options.check()?;
    let seed = options.seed_or_random();
    options.seed = Some(seed);
    // `check_server` isn't part of the run, so discard anything that the server prints during it.
    let hosting = OwnStdout::take().and_then(|_stdout| check_server(&program, &options, seed))?;
    hosting.note.iter().for_each(|note| print_stderr(note));
    let mut ctrl_c = CtrlC::of_process()?;
    let (same_program, same_options) = (program.clone(), options.clone());
    let caveats = Box::new(move |store: &Store, seed| {
        // The determinism check simulates the seed again. Discard the servers' output, which was already printed once.
        let _stdout = OwnStdout::take();
        let compared = store.read("journal.jsonl", |journal| {
            Ok(compare(&same_program, &same_options, seed, journal))
        });
        warnings(&same_program, &compared.and_then(|found| found).unwrap_or_default())
    });
    let console = Arc::new(Console::without_progress(terminal));
    let logs = options.log_stderr.then(|| console.clone());
    let (prepared, own_options) = (PreparedRun::new(&options, console), options.clone());
    let nodes = prepared.nodes().clone();
    let status = StatusLine::plain(&format!("simulating seed {seed}"));
    let ended = in_virtual_time_with_seed(&nodes, seed, move |watchdog| async move {
        let options = own_options;
        let shared = watchdog.clone();
        let start = |options: &Options, seed, store: &Store| {
            let (program, folder) = (&hosting.program, store.node_logs());
            let tasks = Tasks::start(program, &options.nodes, seed, &shared, Some(&folder), logs);
            tasks.map(Cluster::Tasks)
        };
        let ended = prepared.run(&mut ctrl_c, watchdog, start, caveats).await;
        print_hint(&options.store, &options.prune());
        if ended.status == Error::Interrupted.exit_status() {
            // Exit at once, because dropping a large cluster is slow.
            remove_created_files();
            std::process::exit(ended.status.into());
        }
        Ok(ended)
    });
    drop(status);
    let ended = ended.unwrap_or_else(|error| RunExit::without_verdict(&error, seed));
    let advice: Vec<_> = match Verdict::of_exit_status(ended.status) {
        Some(Verdict::Valid) => clock_hint(&program, &options).into_iter().collect(),
        Some(_) => real_clock_hint().into_iter().collect(),
        // Warnings normally appear in the summary, but a run without a verdict has no summary.
        None => warnings(&program, &[]).iter().map(|warning| wrap("", "", warning)).collect(),
    };
    advice.iter().for_each(|advice| print_stderr(&format!("\n{}", advice.trim_end())));
    ended.suggest_shrinking(&options, seed);
    Ok(ended.status)
}
