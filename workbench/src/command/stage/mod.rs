//! The commands of a stage's `simulate` example, which runs the stage's server in virtual time.

mod debug;
mod lab;
mod shrink;

use std::process::ExitCode;
use std::sync::Arc;

use clap::{Args, Parser};
use common::Handler;
use runner::cluster::Cluster;
use runner::cluster::tasks::{Program, Tasks};
use runner::cluster::watchdog::Watchdog;
use runner::console::{Console, Position, Terminal, print_stderr};
use runner::run::ctrl_c::CtrlC;
use runner::system::remove_created_files;
use runner::virtual_time::in_virtual_time_with_seed;
use world::checker::Verdict;
use world::error::Error;
use world::workload::Results;

use self::debug::DebugArguments;
use self::shrink::{ShrinkArguments, ShrinkEnd};
use super::arguments::parse;
use super::assess::AssessArguments;
use super::exit::{HELP_WIDTH, exit, print_and_exit};
use super::outcomes::OutcomesArguments;
use super::prune::PruneArguments;
use super::shared::own_stdout::OwnStdout;
use super::shared::status_line::StatusLine;
use super::single_run::series::NoTestCount;
use super::single_run::{Host, PreparedRun, RunExit};
use super::sweep::SweepArguments;
use crate::options::Options;
use crate::simulation::caveat::compare;
use crate::simulation::check_server;
use crate::simulation::outcome::{Isolation, outcome};
use crate::simulation::warnings::{clock_hint, not_in_error, real_clock_hint, warnings};
use crate::store::Store;
use crate::store::size::print_hint;

/// Simulates a cluster of this stage's servers, in virtual time
#[derive(Parser)]
#[command(max_term_width = HELP_WIDTH)]
pub(super) enum SimulateCommand {
    Test(Box<SimulateArguments>),
    Sweep(Box<SweepArguments>),
    Shrink(Box<ShrinkArguments>),
    #[command(hide = true)]
    Outcomes(Box<OutcomesArguments>),
    #[command(hide = true)]
    Assess(AssessArguments),
    #[command(hide = true)]
    Lab,
    #[command(hide = true)]
    Debug(Box<DebugArguments>),
    // Lets `make prune` use a `simulate` example that is already built, instead of building the workbench.
    #[command(hide = true)]
    Prune(PruneArguments),
}

/// Simulates one run, and judges it
#[derive(Args)]
#[command(args_override_self = true)]
pub(super) struct SimulateArguments {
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
        Ok(SimulateCommand::Debug(arguments)) => exit(arguments.run(&program)),
        Ok(SimulateCommand::Lab) => exit(lab::answer(&program)),
        Ok(SimulateCommand::Prune(arguments)) => print_and_exit(arguments.run()),
        Err(status) => status,
    }
}

fn shrink(program: Program, arguments: &ShrinkArguments, terminal: Terminal) -> Result<u8, Error> {
    let smallest = match arguments.run(&program)? {
        ShrinkEnd::Smallest(options) => *options,
        ShrinkEnd::Stalled(ended) => return Ok(ended.status),
    };
    let lab = smallest.lab_command();
    let status = test(program, smallest, terminal)?;
    if let Some(lab) = lab.filter(|_| status == Verdict::Invalid.exit_status()) {
        print_stderr(&format!("\nOpen it in the lab: {lab}"));
    }
    Ok(status)
}

/// Simulates one run, and prints its summary and any advice. Returns the exit status.
fn test(program: Program, mut options: Options, terminal: Terminal) -> Result<u8, Error> {
    options.check()?;
    let seed = options.seed_or_random();
    options.seed = Some(seed);

    let hosted = hosted_program(&program, &options, seed)?;
    let ctrl_c = CtrlC::of_process()?;
    let console = Arc::new(Console::without_progress(terminal));
    let prepared = PreparedRun::new(&options, console.clone());
    let folder = prepared.folder();
    folder.record_abort()?;
    let observed = console.clone();
    let status = Arc::new(StatusLine::plain(move || progress(seed, observed.position())));
    let simulation = Simulation {
        prepared,
        program: hosted,
        logs: if options.log_stderr { Some(console) } else { None },
        host: Box::new(SimulationHost {
            program: program.clone(),
            options: options.clone(),
            seed,
            status: status.clone(),
        }),
        options: options.clone(),
        ctrl_c,
    };

    let nodes = simulation.prepared.nodes().clone();
    let ended = in_virtual_time_with_seed(&nodes, seed, move |watchdog| async move {
        Ok(simulation.run(watchdog).await)
    });
    status.finish();
    let ended = ended.unwrap_or_else(|error| folder.abandon(&error));

    for paragraph in advice(&program, &options, &ended) {
        print_stderr(&format!("\n{}", paragraph.trim_end()));
    }
    ended.suggest_shrinking(&options, seed);
    ended.offer_debugging(&match options.reproduced_by {
        Some(_) => options.simulate_stored(&options.store.join("latest")).unwrap_or_default(),
        None => options.reproduce(seed),
    });
    Ok(ended.status)
}

/// The message of a simulation's status line.
fn progress(seed: u64, position: Option<Position>) -> String {
    let Some(Position { elapsed, length }) = position else {
        return format!("simulating seed {seed}");
    };
    if elapsed >= length {
        return format!("simulating seed {seed}: the main phase is over");
    }
    let (elapsed, length) = (elapsed.as_secs_f64(), length.as_secs_f64());
    format!("simulating seed {seed}: {elapsed:.1} of {length:.1} simulated seconds")
}

/// Checks the server, and returns it in the form in which this run must host it.
fn hosted_program(program: &Program, options: &Options, seed: u64) -> Result<Program, Error> {
    let hosting = {
        // `check_server` isn't part of the run, so discard anything that the server prints during it.
        let _stdout = OwnStdout::take()?;
        check_server(program, options, seed)?
    };
    if let Some(note) = &hosting.note {
        print_stderr(note);
    }
    Ok(hosting.program)
}

/// Both methods may simulate the seed again. They discard the servers' output, which was already printed once.
struct SimulationHost {
    program: Program,
    options: Options,
    seed: u64,
    status: Arc<StatusLine>,
}

impl Host for SimulationHost {
    fn outcome(&self, checked: Result<Results, Error>) -> Result<Results, Error> {
        let _stdout = OwnStdout::take();
        outcome(&self.program, &self.options, self.seed, checked, Isolation::EveryRun)
    }

    /// Warns if a second simulation has another journal. That is the last simulation, so it finishes the status line.
    fn caveats(&self, _: &Results, store: &Store) -> Vec<String> {
        let SimulationHost { program, options, seed, status } = self;
        let _stdout = OwnStdout::take();
        let compared =
            store.read("journal.jsonl", |journal| Ok(compare(program, options, *seed, journal)));
        let caveats = match compared {
            Ok(Ok(caveats)) => caveats,
            Ok(Err(_)) | Err(_) => vec![],
        };
        status.finish();
        warnings(program, &caveats)
    }
}

/// Everything that moves to the thread of a simulation.
struct Simulation {
    prepared: PreparedRun,
    program: Program,
    /// Where the nodes' log lines are shown, with `--log-stderr`.
    logs: Option<Arc<Console>>,
    host: Box<dyn Host>,
    /// The flags as the user typed them.
    options: Options,
    ctrl_c: CtrlC,
}

impl Simulation {
    async fn run(self, watchdog: Watchdog) -> RunExit {
        let Simulation { prepared, program, logs, host, options, mut ctrl_c } = self;
        let start_nodes = |drawn: &Options, seed, store: &Store| {
            let folder = store.node_logs();
            let tasks = Tasks::start(&program, &drawn.nodes, seed, &watchdog, Some(&folder), logs)?;
            Ok(Cluster::Tasks(tasks))
        };
        let ended = prepared.run(&mut ctrl_c, watchdog.clone(), start_nodes, host).await;

        print_hint(&options.store, &options.prune());
        if ended.status == Error::Interrupted.exit_status() {
            // Exit at once, because dropping a large cluster is slow.
            remove_created_files();
            std::process::exit(ended.status.into());
        }
        ended
    }
}

/// The paragraphs that follow the summary of a run.
fn advice(program: &Program, options: &Options, ended: &RunExit) -> Vec<String> {
    match Verdict::of_exit_status(ended.status) {
        Some(Verdict::Valid) => clock_hint(program, options).into_iter().collect(),
        Some(_) => real_clock_hint().into_iter().collect(),
        // Warnings normally appear in the summary, but a run without a verdict has no summary.
        None => not_in_error(&warnings(program, &[]), ended.error.as_deref()),
    }
}
