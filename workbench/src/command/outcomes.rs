//! The hidden `outcomes` command. `compare` and every assessment run it and read its output.

use std::io::{self, Write};
use std::time::Duration;

use clap::Args;
use runner::cluster::tasks::Program;
use runner::console::print_stderr;
use world::error::Error;
use world::text::wrap;

use super::shared::own_stdout::OwnStdout;
use super::subprocess::stage_program::FAILED_SET_UP;
use super::subprocess::updates::Update;
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::output::seed_outcome::SeedOutcome;
use crate::process_pool::ProcessPool;
use crate::simulation::warnings::{clock_hint, warnings};
use crate::sweep::{Next, Nodes, OrderedSweep, Sweep};

/// A sweep of real processes says what it is doing at least this often.
const REPORT_INTERVAL: Duration = Duration::from_millis(500);

/// Simulates many runs, on all cores, and prints how each one ended
#[derive(Args)]
#[command(args_override_self = true)]
pub(super) struct OutcomesArguments {
    /// The number of seeds, starting at --seed or at 1
    #[arg(long, value_name = "NUMBER")]
    seeds: u64,

    #[command(flatten)]
    jobs: Jobs,

    #[command(flatten)]
    options: Options,
}

impl OutcomesArguments {
    /// Judges every seed, and prints each outcome as a line of JSON, in seed order. The warnings of `sweep` follow.
    pub fn run(&self, program: &Program) -> Result<u8, Error> {
        print_outcomes(&Nodes::Simulated(program.clone()), &self.options, self.seeds, self.jobs)
    }
}

/// Judges `count` seeds, and prints each outcome as a line of JSON. Simulated runs are printed in seed order. A run of
/// real processes is printed as soon as it ends, so that a long run doesn't delay the report of a failure. A run that
/// stalls or exceeds a limit on resources is the last. If the nodes fail while they are set up, nothing is judged, and
/// the exit status is [`FAILED_SET_UP`].
///
/// A signal such as Ctrl-C ends this process at once. Separate cleanup processes then kill any nodes that still run.
pub(super) fn print_outcomes(
    nodes: &Nodes,
    options: &Options,
    count: u64,
    jobs: Jobs,
) -> Result<u8, Error> {
    let stdout = OwnStdout::take()?;
    let seeds = options.seeds(count);
    let sweep = Sweep::of_nodes(nodes, options, seeds.clone(), jobs.limit())?;
    match nodes {
        Nodes::Simulated(program) => {
            print_simulated(sweep.in_order(seeds.start), &stdout)?;
            let warnings = warnings(program, &[]).into_iter().map(|text| wrap("", "", &text));
            for warning in warnings.chain(clock_hint(program, options)) {
                stdout.print(&Update::Warned(format!("{}\n", warning.trim_end())).line())?;
            }
            Ok(0)
        }
        Nodes::Processes(pool) => print_real(&sweep, pool, &stdout),
    }
}

fn print_simulated(mut sweep: OrderedSweep, stdout: &OwnStdout) -> Result<(), Error> {
    while let Next::Outcome(outcome) = sweep.next(Duration::MAX) {
        print_outcome(&outcome, stdout)?;
        if outcome.is_runaway() {
            break;
        }
    }
    Ok(())
}

/// Returns the exit status.
fn print_real(sweep: &Sweep, pool: &ProcessPool, stdout: &OwnStdout) -> Result<u8, Error> {
    loop {
        stdout.print(&Update::Running(pool.describe_runs()).line())?;
        let outcome = match sweep.next(REPORT_INTERVAL) {
            Next::Outcome(outcome) => outcome,
            Next::NotYet => continue,
            Next::End => return Ok(0),
        };
        if let Some(error) = &outcome.error
            && !pool.has_started()
        {
            if !outcome.outcome.is_failed() {
                return Err(Error::Usage(error.clone()));
            }
            print_stderr(error);
            return Ok(FAILED_SET_UP);
        }
        print_outcome(&outcome, stdout)?;
        if outcome.is_runaway() {
            return Ok(0);
        }
    }
}

fn print_outcome(outcome: &SeedOutcome, stdout: &OwnStdout) -> Result<(), Error> {
    let line = serde_json::to_string(outcome).map_err(io::Error::from);
    line.and_then(|line| writeln!(stdout.file(), "{line}"))
        .map_err(Error::system("write to stdout"))
}
