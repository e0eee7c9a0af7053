//! The thread of a simulation, and the one that watches it.

use std::panic::resume_unwind;
use std::pin::Pin;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::sync::{Arc, OnceLock};
use std::thread;

use tokio::runtime::Builder;
use world::error::Error;
use world::names::NodeNames;

use super::stall::{Look, PATIENCE, StallDetector};
use super::thread_time::ThreadFiles;
use crate::cluster::watchdog::Watchdog;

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
                let process = watchdog.current_process().map(ThreadFiles::of_process);
                let Some(files) = process.as_ref().or(files.get()) else { continue };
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
