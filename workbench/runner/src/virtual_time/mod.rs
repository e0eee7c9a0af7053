//! Virtual time: a whole cluster in one thread, whose clock jumps from one deadline to the next.

mod stall;
mod thread_time;

use std::panic::resume_unwind;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

use tokio::runtime::Builder;
use world::error::Error;
use world::names::NodeNames;
use world::plan::Plan;
use world::record::journal::Journal;
use world::record::recording::Recording;

use self::stall::{Look, PATIENCE, StallDetector};
pub use self::thread_time::tells_sleep_from_waiting;
use self::thread_time::{SleepMeter, ThreadFiles};
use crate::cluster::Cluster;
use crate::cluster::tasks::{Program, Tasks};
use crate::cluster::watchdog::Watchdog;
use crate::console::Console;
use crate::run::ctrl_c::CtrlC;
use crate::run::{RunInputs, RunSettings, run};

/// A simulated run that has not been judged.
pub struct SimulatedRun {
    /// What it left behind.
    pub recording: Recording,
    /// Why there can be no verdict, if the run did not finish.
    pub outcome: Result<(), Error>,
    /// How long nodes kept the simulation waiting in real time, if it did hardly anything else.
    pub slept: Duration,
}

/// Simulates one run of `program`, and prints nothing. Its nodes write their logs into the folder `logs`, if any.
/// `then` gets the run on the thread that made it, where it is cheapest to read and to free.
///
/// Fails if the simulation cannot start, or stalls.
pub fn simulate<T: Send + 'static>(
    program: Program,
    settings: RunSettings,
    plan: Plan,
    seed: u64,
    journal: Journal,
    logs: Option<PathBuf>,
    then: impl FnOnce(SimulatedRun) -> T + Send + 'static,
) -> Result<T, Error> {
    in_virtual_time(&settings.nodes.clone(), move |watchdog| async move {
        let meter = SleepMeter::start();
        let logs = logs.as_deref();
        let tasks = Tasks::start(&program, &settings.nodes, seed, &watchdog, logs, None)?;
        let (cluster, console) = (Cluster::Tasks(tasks), Arc::new(Console::quiet()));
        let ctrl_c = &mut CtrlC::never();
        let inputs = RunInputs { seed, plan, cluster, journal, console, ctrl_c, watchdog };
        let (recording, outcome) = run(&settings, inputs).await;
        Ok(then(SimulatedRun { recording, outcome, slept: meter.slept() }))
    })
}

/// Runs a simulation of `nodes` on a thread of its own. Its clock is paused while there is work to do, and
/// then jumps to the next deadline. With a single thread, there is a single order of events.
///
/// Fails with [`Error::Stalled`] if the event loop makes no progress, or hardly any, because a node blocks
/// the thread. Only the end of the process ends that thread.
pub fn in_virtual_time<T, F>(
    nodes: &NodeNames,
    simulation: impl FnOnce(Watchdog) -> F + Send + 'static,
) -> Result<T, Error>
where
    T: Send + 'static,
    F: Future<Output = Result<T, Error>>,
{
    let (sender, outcome) = channel();
    let simulation = Box::new(move |watchdog| -> Simulation {
        Box::pin(async move {
            // The receiver is gone if the simulation has stalled.
            let _ = sender.send(simulation(watchdog).await);
        })
    });
    on_its_own_thread(nodes, simulation)?;
    outcome.recv().expect("a simulation ends with an outcome or a panic")
}

/// In a box: tokio's scheduler is then compiled once, and here, where it is optimised.
type Simulation = Pin<Box<dyn Future<Output = ()>>>;

fn on_its_own_thread(
    nodes: &NodeNames,
    simulation: Box<dyn FnOnce(Watchdog) -> Simulation + Send>,
) -> Result<(), Error> {
    let system = |source| Error::System { doing: "start a simulation".into(), source };
    let runtime =
        Builder::new_current_thread().enable_time().start_paused(true).build().map_err(system)?;
    let watchdog = Watchdog::default();
    let shown = watchdog.clone();
    let (sender, end) = channel();
    let files = Arc::new(OnceLock::new());
    let own_files = files.clone();
    let thread = thread::Builder::new().name("simulation".into()).spawn(move || {
        own_files.get_or_init(ThreadFiles::of_this_thread);
        runtime.block_on(simulation(shown));
        // The nodes end with the runtime, which completes their logs. After Ctrl-C, do not wait for what
        // is still being written.
        runtime.shutdown_background();
        let _ = sender.send(());
    });
    let thread = thread.map_err(system)?;
    let mut detector = StallDetector::default();
    loop {
        match end.recv_timeout(StallDetector::INTERVAL) {
            Ok(()) => return Ok(()),
            Err(RecvTimeoutError::Timeout) => {
                let Some(files) = files.get() else { continue };
                let look = Look {
                    rounds: watchdog.ticks(),
                    worked: files.worked(),
                    is_asleep: files.is_asleep(),
                    is_over: watchdog.is_over(),
                };
                if detector.finds_a_stall(look) {
                    let node = watchdog.current_node().map(|node| nodes[node].to_owned());
                    let messages = watchdog.last_delivered(nodes);
                    return Err(Error::Stalled { node, seconds: PATIENCE.as_secs(), messages });
                }
            }
            // The thread has panicked: pass the panic on.
            Err(RecvTimeoutError::Disconnected) => {
                return thread.join().map_err(|panic| resume_unwind(panic));
            }
        }
    }
}
