//! `workbench test`: runs a program as the nodes of a cluster, once or several times.

use std::sync::Arc;

use clap::Args;
use runner::cluster::Cluster;
use runner::cluster::processes::{Folders, Processes};
use runner::cluster::watchdog::Watchdog;
use runner::console::{Console, Terminal};
use runner::run::ctrl_c::CtrlC;
use world::error::Error;
use world::numbers::whole;
use world::workload::Results;

use super::exit::print;
use super::shared::node_program::{NodeProgram, check_for_processes};
use super::shared::stale_program;
use super::single_run::series::RunSeries;
use super::single_run::{Host, PreparedRun};
use super::subprocess::runtime::block_on;
use crate::options::Options;
use crate::process_pool::spoiled;
use crate::store::Store;
use crate::store::size::print_hint;

/// Runs a program as the nodes of a cluster, and judges it
#[derive(Args)]
#[command(args_override_self = true, allow_negative_numbers = true)]
pub struct TestArguments {
    #[command(flatten)]
    program: NodeProgram,

    /// The number of runs, each with its own seed; the worst run sets the exit status
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = whole(1..=u64::MAX))]
    test_count: u64,

    #[command(flatten)]
    options: Options,
}

impl TestArguments {
    /// Runs the cluster `--test-count` times. Returns the exit status of the worst run.
    pub fn run(self) -> Result<u8, Error> {
        check_for_processes(&self.options)?;
        stale_program::reject(&self.program.bin)?;
        block_on(self.run_all(Terminal::detect()))
    }

    async fn run_all(self, terminal: Terminal) -> Result<u8, Error> {
        let TestArguments { test_count, program, options } = self;
        let mut options = options.for_processes();
        let mut ctrl_c = CtrlC::of_process()?;
        let node = program.command();
        let first = options.seed_or_random();
        let mut series = RunSeries::default();
        let mut is_interrupted = false;
        for seed in (0..test_count).map_while(|number| first.checked_add(number)) {
            options.seed = Some(seed);
            let console = Arc::new(Console::with_progress(terminal));
            let logs = options.log_stderr.then(|| console.clone());
            let start = |options: &Options, _seed, store: &Store| {
                let folders = Folders { logs: store.node_logs(), disks: store.node_disks() };
                Processes::start(&node, &options.nodes, folders, logs).map(Cluster::Processes)
            };
            let watchdog = Watchdog::default();
            let host = Box::new(ProcessHost { watchdog: watchdog.clone() });
            let prepared = PreparedRun::new(&options, console);
            let ended = prepared.run(&mut ctrl_c, watchdog, start, host).await;
            print_hint(&options.store, &options.prune());
            ended.suggest_shrinking(&options, seed);
            series.add(seed, ended.outcome, ended.status);
            is_interrupted = ended.status == Error::Interrupted.exit_status();
            if is_interrupted {
                break;
            }
        }
        if test_count > 1 {
            // If stdout is closed, the exit status still reports the result.
            let _ = print(&format!("\n{series}\n"));
        }
        Ok(if is_interrupted { Error::Interrupted.exit_status() } else { series.worst() })
    }
}

struct ProcessHost {
    watchdog: Watchdog,
}

impl Host for ProcessHost {
    fn outcome(&self, checked: Result<Results, Error>) -> Result<Results, Error> {
        spoiled::outcome(checked, &self.watchdog)
    }

    fn caveats(&self, results: &Results, _: &Store) -> Vec<String> {
        spoiled::caveat(results, &self.watchdog).into_iter().collect()
    }
}
