//! `workbench sweep` and the hidden `workbench outcomes`, which run a program as real processes with many seeds.

use clap::Args;
use runner::console::Terminal;
use workbench_make::Goal;
use world::error::Error;
use world::numbers::whole;

use super::outcomes::print_outcomes;
use super::shared::node_program::{DrawByDefault, NodeProgram, check_for_processes};
use super::shared::stale_program;
use super::sweep::{SweepLimits, sweep};
use crate::assessment::default_process_seeds;
use crate::options::Options;
use crate::process_pool::ProcessPool;
use crate::sweep::Nodes;

/// Runs a program with many seeds at once, and prints a summary
#[derive(Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
pub struct ProcessSweepArguments {
    #[command(flatten)]
    program: NodeProgram,

    /// The number of seeds, starting at --seed or at 1 [default: 100, or 10 with a latency target]
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=u64::MAX))]
    seeds: Option<u64>,

    #[command(flatten)]
    limits: SweepLimits,

    #[command(flatten)]
    draw: DrawByDefault,

    #[command(flatten)]
    options: Options,
}

impl ProcessSweepArguments {
    /// Judges every seed, and prints the summary. Returns the exit status of the worst run.
    pub fn run(self) -> Result<u8, Error> {
        let (nodes, options) = self.prepare()?;
        let node = self.program.command();
        stale_program::reject(&node.file)?;
        sweep(&nodes, Some(&node), &options, self.seeds(), &self.limits, Terminal::detect())
    }

    fn seeds(&self) -> u64 {
        self.seeds.unwrap_or_else(|| default_process_seeds(&self.options))
    }

    pub(super) fn options(&self) -> Options {
        self.draw.apply(Goal::Sweep, self.options.clone().for_processes())
    }

    fn prepare(&self) -> Result<(Nodes, Options), Error> {
        let options = self.options();
        check_for_processes(&options)?;
        options.check_sweep()?;
        Ok((Nodes::Processes(ProcessPool::new(self.program.command())), options))
    }
}

/// Runs a program with many seeds at once, and prints how each run ended
#[derive(Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
pub struct ProcessOutcomesArguments {
    #[command(flatten)]
    sweep: ProcessSweepArguments,
}

impl ProcessOutcomesArguments {
    /// Judges every seed, and prints each outcome as a line of JSON.
    pub fn run(self) -> Result<u8, Error> {
        let (nodes, options) = self.sweep.prepare()?;
        print_outcomes(&nodes, &options, self.sweep.seeds(), self.sweep.limits.jobs)
    }
}
