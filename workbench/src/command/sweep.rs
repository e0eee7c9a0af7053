//! The `sweep` command: many seeds, and a summary. A stage's `simulate` example and `workbench sweep` share it.

use std::fs;
use std::io::{self, IsTerminal, Write};
use std::ops::Range;
use std::time::Duration;

use clap::Args;
use runner::cluster::tasks::Program;
use runner::console::{self, Console, print_stderr, progress_bar};
use runner::run::ctrl_c::CtrlC;
use tokio::time::Instant;
use world::error::Error;
use world::numbers::whole;
use world::record::journal::Journal;
use world::text::{counted, wrap};

use super::conclude::{conclude, draw_page};
use super::own_stdout::OwnStdout;
use super::prune::print_hint;
use super::scenario_file::write_scenario;
use super::series::NoTestCount;
use crate::options::Options;
use crate::output::rows::Rows;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::sweep_info::{SWEEP, SweepInfo};
use crate::output::tally::{SmallestRun, Tally};
use crate::report::index::update_index;
use crate::report::sweep::{EXAMPLE, render_sweep};
use crate::run::{FinishedRun, KeptJournal};
use crate::simulation::caveat::{Caveat, caveats};
use crate::simulation::process_pool::ProcessRun;
use crate::simulation::shrink::shrink_briefly;
use crate::simulation::sweep::{Next, OrderedSweep, Sweep};
use crate::simulation::warnings::{clock_hint, warnings};
use crate::simulation::{Nodes, check_server, judge_run, simulate_with_logs};
use crate::store::Store;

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
    options: Options,
}

impl SweepArguments {
    /// Judges every seed, and prints the summary. Gives the exit status of the worst run.
    pub fn run(&self, program: &Program) -> Result<u8, Error> {
        let SweepArguments { seeds, options, .. } = self;
        options.check()?;
        options.check_sweep()?;
        sweep(&Nodes::Simulated(program.clone()), options, *seeds)
    }
}

/// Judges `count` seeds, stores the sweep and prints its summary. Returns the exit status of the worst run.
pub(super) fn sweep(nodes: &Nodes, options: &Options, count: u64) -> Result<u8, Error> {
    let seeds = options.seeds(count);
    let mut ctrl_c = CtrlC::of_process()?;
    let stdout = OwnStdout::take()?;
    let note = check_nodes(nodes, options, &seeds, &mut ctrl_c)?;
    let introduction = options.introduction();
    print_stderr(&format!("{introduction}, seeds {} to {}", seeds.start, seeds.end - 1));
    options.without_effect().iter().chain(&note).for_each(|note| print_stderr(note));

    let start = Instant::now();
    let sweep = Sweep::of_nodes(nodes, options, seeds.clone())?;
    let (first_failure, sweep) = (sweep.first_failure(), sweep.in_order(seeds.start));
    let store = Store::create_sweep(&options.store)?;
    let count = seeds.end - seeds.start;
    let (mut tally, is_interrupted) = tally(nodes, sweep, count, &store, &mut ctrl_c)?;
    let (valid, other) = tally.counts();
    if is_interrupted && valid + other == 0 {
        let path = store.path();
        fs::remove_dir_all(path).map_err(Error::path("remove", path))?;
        return Err(Error::Interrupted);
    }
    let runs = counted(valid + other, "run");
    let seconds = start.elapsed().as_secs_f64();
    let rate = (valid + other) as f64 * 60.0 / seconds;
    print_stderr(&format!("{runs} in {seconds:.1} s, {rate:.0} per minute"));

    let Conclusion { example, advice } = match nodes {
        Nodes::Simulated(program) => {
            conclude_simulations(program, options, &mut tally, is_interrupted, &store)
        }
        Nodes::Processes(_) => conclude_processes(first_failure.take(), &store),
    };
    let info = SweepInfo::new(options, &seeds, tally.numbers());
    store.write_pretty(SWEEP, &info)?;
    store.link_latest()?;
    let summary = tally.summary(|seed| options.reproduce(seed));
    let mut places = Rows::default();
    if let Some(seed) = example {
        places.add_whole(&format!("Seed {seed}"), store.shown().join(EXAMPLE).display());
    }
    places.add_whole("Each run", store.shown().join("runs.jsonl").display());
    let page = draw_page(&store, &Console::stderr(), "sweep", || render_sweep(&store));
    if let Some(page) = page {
        places.add_whole("Report", console::link(&page, stdout.file().is_terminal()));
    }
    stdout.print(&format!("\n{summary}{places}"))?;
    update_index(&options.store);
    advice.iter().for_each(|advice| print_stderr(advice.trim_end()));
    if let Some(seed) = tally.first_shrinkable().filter(|_| !is_interrupted) {
        let shrink = options.shrink_command(seed);
        print_stderr(&format!("The smallest run that fails like seed {seed}: {shrink}"));
    }
    print_hint(options);
    if is_interrupted {
        let removal = store.removal();
        print_stderr(&format!("Stopped after {runs} of {count}. To remove them: {removal}"));
        return Err(Error::Interrupted);
    }
    Ok(tally.exit_status())
}

/// Fails if the nodes would fail every run for the same reason. Returns a note on how they are hosted, if there is one.
fn check_nodes(
    nodes: &Nodes,
    options: &Options,
    seeds: &Range<u64>,
    ctrl_c: &mut CtrlC,
) -> Result<Option<String>, Error> {
    match nodes {
        Nodes::Simulated(program) => {
            // Where seeds draw their faults, one of the first twenty has kills.
            let notes =
                seeds.clone().take(20).map(|seed| Ok(check_server(program, options, seed)?.note));
            notes.filter_map(Result::<_, Error>::transpose).next().transpose()
        }
        Nodes::Processes(pool) => pool.check_start(options, || ctrl_c.is_pressed()).map(|()| None),
    }
}

/// What the end of a sweep says that depends on the kind of its nodes.
#[derive(Default)]
struct Conclusion {
    /// The seed of the run that is stored as it happened.
    example: Option<u64>,
    /// Paragraphs that follow the summary.
    advice: Vec<String>,
}

/// Stores the failing run itself as the sweep's example: the seed may not fail again, and shrinking takes minutes.
fn conclude_processes(failure: Option<ProcessRun>, sweep: &Store) -> Conclusion {
    let Some(run) = failure else { return Conclusion::default() };
    let (options, seed) = (run.options.clone(), run.seed);
    // The summary has only the first line of an error, without the node's stderr.
    let advice = run.outcome.as_ref().err().map(|error| format!("\nSeed {seed}: {error}"));
    let stored = store_example(sweep, seed, |store| {
        write_scenario(&options, seed, store)?;
        conclude(&run.store(store)?, store, &Console::quiet())
    });
    Conclusion { example: stored.map(|_| seed), advice: advice.into_iter().collect() }
}

/// Stores a small failing run as the sweep's example and adds it to the tally. Warns about servers that aren't
/// deterministic.
fn conclude_simulations(
    program: &Program,
    options: &Options,
    tally: &mut Tally,
    is_interrupted: bool,
    sweep: &Store,
) -> Conclusion {
    // A verdict says little if the seed does not determine the run.
    let caveats = match Caveat::blocked(tally.slept()) {
        Some(blocked) => vec![blocked],
        // Repeating a run that stalled or stormed would take seconds.
        None if is_interrupted || tally.first_failing() != tally.first_invalid() => vec![],
        None => {
            let seed = tally.first_invalid().unwrap_or(options.seeds(1).start);
            caveats(program, options, seed).unwrap_or_default()
        }
    };
    if let Some(seed) = tally.first_failing().filter(|_| !is_interrupted) {
        let smallest =
            store_example(sweep, seed, |store| store_smallest(program, options, seed, store));
        smallest.flatten().into_iter().for_each(|smallest| tally.add_smallest(smallest));
    }
    let warnings = warnings(program, &caveats).into_iter().map(|warning| wrap("", "", &warning));
    let hint = clock_hint(program, options).filter(|_| tally.counts().1 == 0);
    Conclusion { example: None, advice: warnings.chain(hint).collect() }
}

/// Lets `write` fill the folder of the run that the sweep's page replays. If that fails, prints why and returns `None`.
fn store_example<T>(
    sweep: &Store,
    seed: u64,
    write: impl FnOnce(&Store) -> Result<T, Error>,
) -> Option<T> {
    let written = sweep.create_inside(EXAMPLE).and_then(|store| write(&store));
    if let Err(error) = &written {
        print_stderr(&format!("No replay of seed {seed}: {error}"));
        // A page is made of whole runs only.
        let _ = fs::remove_dir_all(sweep.path().join(EXAMPLE));
    }
    written.ok()
}

/// Stores the smallest run that fails as that of `seed` does, or that of `seed` if it cannot be shrunk. Gives the
/// smallest one in a few words.
fn store_smallest(
    program: &Program,
    options: &Options,
    seed: u64,
    store: &Store,
) -> Result<Option<SmallestRun>, Error> {
    let shrunk = shrink_briefly(program, options, seed, || true).ok();
    let small = shrunk.as_ref().and_then(|shrunk| shrunk.options(options, seed).ok());
    let (options, seed) = match &small {
        Some(small) => (small, small.seed_or_random()),
        None => (options, seed),
    };
    let journal = Journal::new(store.stream("journal.jsonl")?, &options.nodes);
    let logs = store.node_logs();
    let (recording, outcome) = simulate_with_logs(program.clone(), options, seed, journal, logs)?;
    outcome?;
    store.complete("journal.jsonl")?;
    let run = FinishedRun::new(options, seed, recording, None, KeptJournal::Stored(store));
    conclude(&run, store, &Console::quiet())?;
    let Some(shrunk) = shrunk.filter(|_| small.is_some()) else { return Ok(None) };
    Ok(shrunk.summed_up(&judge_run(program.clone(), options, seed)?))
}

/// Writes and sums up the outcomes. Also gives whether the sweep was interrupted: then it does not wait for
/// runs in progress.
fn tally(
    nodes: &Nodes,
    mut sweep: OrderedSweep,
    seeds: u64,
    store: &Store,
    ctrl_c: &mut CtrlC,
) -> Result<(Tally, bool), Error> {
    let failed = || Error::path("write", store.path().join("runs.jsonl"));
    let mut runs = store.stream("runs.jsonl")?;
    let template = match nodes {
        Nodes::Simulated(_) => "{wide_bar} {pos} of {len} seeds, {eta} left, {msg}",
        // Real runs end in bursts, so an estimate of the remaining time would mislead.
        Nodes::Processes(_) => "{wide_bar} {pos} of {len} seeds after {elapsed}, {msg}",
    };
    let bar = progress_bar(Some(seeds), template);
    let mut tally = Tally::default();
    let mut keep = |outcome: SeedOutcome, tally: &mut Tally| {
        let line = serde_json::to_string(&outcome).map_err(io::Error::from);
        line.and_then(|line| writeln!(runs, "{line}")).map_err(failed())?;
        tally.add(outcome);
        Ok::<_, Error>(())
    };
    let is_interrupted = loop {
        if ctrl_c.is_pressed() {
            sweep.interrupt().try_for_each(|outcome| keep(outcome, &mut tally))?;
            break true;
        }
        match sweep.next(Duration::from_millis(100)) {
            Next::Outcome(outcome) => keep(outcome, &mut tally)?,
            Next::NotYet => {}
            Next::End => break false,
        }
        if tally.says_enough() {
            break false;
        }
        let (mut valid, mut other) = tally.counts();
        let mut running = String::new();
        if let Some(pool) = nodes.pool() {
            // Many short runs end while a long one with a lower seed continues.
            valid += sweep.waiting().filter(|outcome| outcome.is_valid()).count() as u64;
            other += sweep.waiting().filter(|outcome| !outcome.is_valid()).count() as u64;
            running = format!(", {} running", pool.running());
        }
        bar.set_position(valid + other);
        bar.set_message(format!("{valid} valid, {other} not{running}"));
    };
    runs.flush().map_err(failed())?;
    store.complete("runs.jsonl")?;
    bar.finish_and_clear();
    Ok((tally, is_interrupted))
}
