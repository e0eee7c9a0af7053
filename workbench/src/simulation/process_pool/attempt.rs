//! One run of real processes that prints nothing and leaves no files.

use std::fs::File;
use std::io::Read;
use std::sync::Arc;

use runner::cluster::Cluster;
use runner::cluster::processes::Processes;
use runner::cluster::program::NodeCommand;
use runner::cluster::watchdog::{Delay, Watchdog};
use runner::console::Console;
use runner::run::ctrl_c::CtrlC;
use runner::run::{RunInputs, run};
use tokio::runtime::Builder;
use tokio::time::sleep;
use world::error::Error;
use world::plan::Plan;
use world::record::journal::Journal;

use super::POLL;
use super::process_run::ProcessRun;
use crate::options::Options;
use crate::run::check;
use crate::simulation::memory_journal::InMemory;

/// How much of each node's log is kept, in bytes.
const MAX_LOG_BYTES: u64 = 4_000_000;

/// A run that has been judged, whatever the load was.
pub struct Attempt {
    pub run: ProcessRun,
    pub delay: Option<Delay>,
    /// Whether it reached its main phase.
    pub is_set_up: bool,
}

/// Runs a plan on this thread. Calls `observe` regularly, and interrupts the run if that returns false.
///
/// Fails if the nodes can't be started.
pub fn attempt(
    command: &NodeCommand,
    options: &Options,
    plan: Plan,
    seed: u64,
    mut observe: impl FnMut(&Watchdog) -> bool,
) -> Result<Attempt, Error> {
    let runtime = Builder::new_current_thread().enable_all().build();
    let runtime =
        runtime.map_err(|source| Error::System { doing: "start a run".into(), source })?;
    let _entered = runtime.enter();
    let (processes, logs) =
        Processes::start_in_temporary_folder(command, &options.nodes, options.has_node_faults())?;
    let (journal, watchdog) = (InMemory::default(), Watchdog::default());
    let (settings, (interrupt, mut ctrl_c)) = (options.run_settings(), CtrlC::channel());
    let inputs = RunInputs {
        seed,
        plan,
        cluster: Cluster::Processes(processes),
        journal: Journal::new(journal.clone(), &options.nodes),
        console: Arc::new(Console::quiet()),
        ctrl_c: &mut ctrl_c,
        watchdog: watchdog.clone(),
    };
    let (recording, outcome) = runtime.block_on(async {
        let mut running = run(&settings, inputs);
        loop {
            tokio::select! {
                ended = &mut running => return ended,
                () = sleep(POLL) => if !observe(&watchdog) {
                    // One pending request is enough.
                    let _ = interrupt.try_send(());
                },
            }
        }
    });
    let run = ProcessRun {
        options: options.clone(),
        seed,
        outcome: outcome.map(|()| check(&recording, options)),
        recording,
        is_spoiled: false,
        journal: journal.take(),
        logs: logs.into_iter().map(read_log).collect(),
    };
    Ok(Attempt { run, delay: watchdog.delay(), is_set_up: watchdog.is_set_up() })
}

fn read_log(file: File) -> Vec<u8> {
    let mut log = vec![];
    // No verdict depends on a log.
    let _ = file.take(MAX_LOG_BYTES).read_to_end(&mut log);
    if log.len() as u64 == MAX_LOG_BYTES {
        log.extend(b"\n[The rest of this log was not kept. A single run keeps all of it.]\n");
    }
    log
}
