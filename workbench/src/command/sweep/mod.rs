//! The `sweep` command runs many seeds and prints a summary. The workbench and each stage's `simulate` example use it.

mod collector;
mod example;

use std::fs;
use std::ops::Range;

use clap::Args;
use runner::cluster::program::NodeCommand;
use runner::cluster::tasks::Program;
use runner::console::{self, Console, Terminal, print_stderr};
use tokio::time::Instant;
use workbench_make::latest_failure;
use world::error::Error;
use world::numbers::whole;
use world::text::{counted, wrap};

use self::collector::Collector;
use self::example::SweepExample;
use super::shared::background::Interrupt;
use super::shared::own_stdout::OwnStdout;
use super::shared::status_line::StatusLine;
use super::single_run::conclude::render_page;
use super::single_run::series::NoTestCount;
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::output::rows::Rows;
use crate::output::sweep_info::SweepInfo;
use crate::output::tally::Tally;
use crate::report::index::update_index;
use crate::report::sweep::{EXAMPLE, render_sweep};
use crate::simulation::caveat::{Caveat, caveats};
use crate::simulation::check_server;
use crate::simulation::warnings::{
    clock_hint, not_in_error, real_clock_hint, remark_on_service_call, runaway_advice, warnings,
};
use crate::store::Store;
use crate::store::size::print_hint;
use crate::sweep::{Nodes, Sweep};

/// After Ctrl-C, skip the report if the sweep has more runs than this. Smaller reports render in well under a second.
const MAX_QUICKLY_RENDERED_RUNS: u64 = 10_000;

/// Simulates many runs on all cores, and prints a summary
#[derive(Args)]
#[command(args_override_self = true)]
pub struct SweepArguments {
    #[command(flatten)]
    test_count: NoTestCount,

    /// The number of seeds, starting at --seed or at 1
    #[arg(long, value_name = "NUMBER", default_value_t = 1000, value_parser = whole(1..=u64::MAX))]
    seeds: u64,

    #[command(flatten)]
    limits: SweepLimits,

    #[command(flatten)]
    options: Options,
}

/// The flags that limit a sweep's work, for example in CI.
#[derive(Args, Default)]
pub(super) struct SweepLimits {
    /// Stop at the first run that fails, and shrink it
    #[arg(long)]
    fail_fast: bool,

    #[command(flatten)]
    pub jobs: Jobs,
}

impl SweepArguments {
    /// Judges every seed, and prints the summary. Returns the exit status of the worst run.
    pub fn run(&self, program: &Program, terminal: Terminal) -> Result<u8, Error> {
        let SweepArguments { seeds, limits, options, .. } = self;
        options.check()?;
        options.check_sweep()?;
        let program = program.reproduced_by(options.reproduction());
        sweep(&Nodes::Simulated(program), None, options, *seeds, limits, terminal)
    }
}

/// Runs and checks a range of seeds, stores the results and prints a summary. Returns the exit status of
/// the worst run. If the nodes are real processes, `node` is the command that starts one.
///
/// Early results go to stderr, because their order depends on timing. Stdout gets the summary, in a fixed order.
pub(super) fn sweep(
    nodes: &Nodes,
    node: Option<&NodeCommand>,
    options: &Options,
    count: u64,
    limits: &SweepLimits,
    terminal: Terminal,
) -> Result<u8, Error> {
    let seeds = options.seeds(count);
    let mut interrupt = Interrupt::of_process()?;
    let stdout = OwnStdout::take()?;
    let note = check_nodes(nodes, options, &seeds, &mut interrupt)?;
    let introduction = options.introduction();
    print_stderr(&format!("{introduction}, seeds {} to {}", seeds.start, seeds.end - 1));
    options.without_effect().iter().chain(&note).for_each(|note| print_stderr(note));

    let start = Instant::now();
    let store = Store::create_sweep(&options.store)?;
    if let Nodes::Simulated(_) = nodes {
        store.record_abort()?;
    }
    let mut example = SweepExample::new(nodes, node, options, &store);
    let collector = Collector::new(nodes, &seeds, limits.fail_fast, &store, &mut example)?;
    let sweep = Sweep::of_nodes(nodes, options, seeds.clone(), limits.jobs.limit())?;
    let tally = collector.collect(sweep, &mut interrupt)?;

    let (valid, other) = tally.counts();
    let judged = valid + other;
    if judged == 0 && interrupt.is_requested() {
        let path = store.path();
        fs::remove_dir_all(path).map_err(Error::path("remove", path))?;
        return Err(Error::Interrupted);
    }
    let runs = counted(judged, "run");
    let seconds = start.elapsed().as_secs_f64();
    let rate = judged as f64 * 60.0 / seconds;
    print_stderr(&format!("{runs} in {seconds:.1} s, {rate:.0} per minute"));

    let mut info = SweepInfo::new(options, &seeds, tally.numbers());
    info.warnings = tally.warnings();
    info.notes = tally.notes(options);
    info.example_seed = example.failure.as_ref().map(|failure| failure.seed);
    info.write(&store)?;
    store.link_latest()?;
    stdout.print(&format!("\n{}", tally.verdict_rows(options)))?;
    example.finish(other > 0, &mut interrupt);
    let smallest = example.rows.as_ref().map(Rows::to_string).unwrap_or_default();
    stdout.print(&(smallest + &tally.closing_rows(options)))?;

    let mut paths = Rows::default();
    if store.has(EXAMPLE) {
        paths.add_whole("Failing run", store.shown().join(EXAMPLE).display());
    }
    paths.add_whole("Each run", store.shown().join("runs.jsonl").display());
    if interrupt.is_requested() && judged > MAX_QUICKLY_RENDERED_RUNS {
        paths.add_whole(
            "Report",
            format!("To render it: {}", options.report_command(store.shown())),
        );
    } else if let Some(page) =
        render_page(&store, &Console::with_progress(terminal), "sweep", || render_sweep(&store))
    {
        paths.add_whole("Report", console::link(&page, terminal.has_stdout));
    }
    stdout.print(&paths.to_string())?;
    update_index(&options.store);
    if let Nodes::Simulated(program) = nodes {
        let shown = example.failure.as_ref().and_then(|failure| failure.error.as_deref());
        let advice = advice(program, options, &tally, shown, &mut interrupt);
        advice.iter().for_each(|advice| print_stderr(advice.trim_end()));
        prepare_debugging(options, &tally, &store);
    }
    if let Some(remark) = remark_on_service_call(options).filter(|_| nodes.have_called_service()) {
        print_stderr(wrap("", "", &remark).trim_end());
    }
    if let Some(advice) = example.shrinking_advice(limits.jobs) {
        print_stderr(&advice);
    }
    print_hint(&options.store, &options.prune());
    let count = seeds.end - seeds.start;
    if judged < count && interrupt.is_requested() {
        let removal = store.removal();
        print_stderr(&format!("Stopped after {runs} of {count}. To remove them: {removal}"));
    }
    if interrupt.is_requested() { Err(Error::Interrupted) } else { Ok(tally.exit_status()) }
}

/// Tells `make debug` about the failing run that a simulated sweep has shown. After a stall, prints that command.
fn prepare_debugging(options: &Options, tally: &Tally, store: &Store) {
    let failures = tally.first_failures();
    for failure in failures {
        runaway_advice(failure, &options.reproduce(failure.seed)).lines().for_each(print_stderr);
    }
    if let Some(first) = failures.first() {
        let example = options.simulate_stored(&store.path().join(EXAMPLE));
        latest_failure::remember(&example.unwrap_or_else(|| options.reproduce(first.seed)));
    }
}

/// Checks the nodes before the sweep starts. Returns an error if a problem would break every run. May return a note for
/// the user, for example to say that the simulation will run the nodes in separate processes.
fn check_nodes(
    nodes: &Nodes,
    options: &Options,
    seeds: &Range<u64>,
    interrupt: &mut Interrupt,
) -> Result<Option<String>, Error> {
    let status = StatusLine::new();
    status.set("starting the nodes");
    match nodes {
        Nodes::Simulated(program) => {
            let (program, options, seeds) = (program.clone(), options.clone(), seeds.clone());
            interrupt.run(move || {
                // `check_server` looks for state that would survive a kill, so it needs a seed that kills a node. Not
                // every seed does. In practice, trying twenty seeds is enough.
                let mut notes = vec![];
                for seed in seeds.take(20) {
                    let note = check_server(&program, &options, seed)?.note;
                    notes.extend(note.filter(|note| !notes.contains(note)));
                }
                Ok((!notes.is_empty()).then(|| notes.join("\n")))
            })
        }
        Nodes::Processes(pool) => {
            pool.check_start(options, || interrupt.is_requested()).map(|()| None)
        }
    }
}

/// The paragraphs that follow the summary of a simulated sweep, such as a warning that the server isn't deterministic.
/// They don't repeat the advice in the error that the sweep has `shown`.
fn advice(
    program: &Program,
    options: &Options,
    tally: &Tally,
    shown: Option<&str>,
    interrupt: &mut Interrupt,
) -> Vec<String> {
    // Warn if runs aren't deterministic, because their verdicts then mean little.
    let caveats = match Caveat::blocked(tally.slept()) {
        Some(blocked) => vec![blocked],
        None if tally.has_runaway() => vec![],
        // Don't check determinism if the first failure has an unknown verdict, because rerunning it may be slow.
        None if tally.first_failing() != tally.first_invalid() => vec![],
        None => {
            let seed = tally.first_invalid().unwrap_or(options.seeds(1).start);
            check_determinism(program, options, seed, interrupt)
        }
    };
    let warnings = not_in_error(&warnings(program, &caveats), shown).into_iter();
    let hint = if tally.counts().1 == 0 { clock_hint(program, options) } else { real_clock_hint() };
    warnings.chain(hint).collect()
}

/// Simulates a seed twice and compares the runs, unless Ctrl-C is pressed.
pub(super) fn check_determinism(
    program: &Program,
    options: &Options,
    seed: u64,
    interrupt: &mut Interrupt,
) -> Vec<Caveat> {
    let status = StatusLine::new();
    status.set(format!("checking that seed {seed} is deterministic"));
    let (program, options) = (program.clone(), options.clone());
    interrupt.run(move || caveats(&program, &options, seed)).unwrap_or_default()
}
