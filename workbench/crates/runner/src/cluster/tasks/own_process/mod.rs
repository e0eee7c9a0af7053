//! Runs a simulated node in a separate process, still in virtual time. The node then has its own copy of each `static`
//! variable, and loses those variables when it is killed.
//!
//! The process is another instance of this executable. It runs only when a proxy task in the simulation gives it a
//! *turn*, which lasts until the node is idle again.

mod inside;
mod turns;

use std::env;
use std::io::{self, BufReader, BufWriter, Write};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command};
use std::sync::{Arc, Once};

use common::{Output, Storage};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::time::{Instant, sleep};
use world::error::{Error, Exit};
use world::record::states::StateKind;

pub(super) use self::inside::live;
use self::turns::{NodeAction, Startup, SystemEffects, Turn, packed, unpacked};
use super::inbox::{Inbox, MAX_INBOX_MESSAGES};
use super::node_runtime::TICK;
use super::ports::{DiskPort, Ports, Wiring};
use crate::cluster::log_line;
use crate::cluster::processes::open_files;
use crate::cluster::processes::process::exit_of;
use crate::cluster::processes::reaper::this_program;
use crate::cluster::watchdog::Watchdog;
use crate::system;

/// The environment variable that makes this program run as a simulated node. A command-line argument wouldn't work,
/// because `main` may use its arguments to choose a server.
const VARIABLE: &str = "WORKBENCH_SIMULATED_NODE";

/// Whether this process has been started as a node of a simulation.
pub fn is_a_node() -> bool {
    env::var_os(VARIABLE).is_some()
}

/// Starts a node's process and acts as its proxy. Dropping the future kills the process.
pub(super) async fn stand_in(inbox: Inbox, ports: Arc<Ports>, restarts: u32, seed: u64) {
    let watchdog = &ports.wiring.watchdog;
    let mut process = match OwnProcess::start(watchdog) {
        Ok(process) => process,
        Err(source) => return watchdog.set_cannot_simulate(failed_start(source)),
    };
    let _ = process.take_turns(inbox, &ports, restarts, seed).await;
    ports.keep(&log_line::process_note(&process.end()));
}

fn failed_start(mut source: io::Error) -> Error {
    if Errno::from_io_error(&source) == Some(Errno::MFILE) {
        let advice = "Use fewer nodes, or raise the limit that `ulimit -Hn` shows.";
        source = io::Error::new(source.kind(), format!("{source}\n\n{advice}"));
    }
    Error::System { doing: "start a process for a simulated node".into(), source }
}

struct OwnProcess {
    child: Child,
    turns: BufWriter<UnixStream>,
    actions: BufReader<UnixStream>,
    has_ended: bool,
    watchdog: Watchdog,
}

impl OwnProcess {
    /// Starts the process in its own process group, so that Ctrl-C reaches only the simulation.
    fn start(watchdog: &Watchdog) -> io::Result<OwnProcess> {
        // Each node needs two open files, and every core may be simulating a cluster. The default limit is too low.
        static RAISE_LIMIT: Once = Once::new();
        RAISE_LIMIT.call_once(open_files::maximise_limit);
        let (ours, theirs) = UnixStream::pair()?;
        let (turns, actions) = (BufWriter::new(ours.try_clone()?), BufReader::new(ours));
        // The same command line, including the program's name, makes `main` choose the same server.
        let mut arguments = env::args_os();
        let child = Command::new(this_program()?)
            .arg0(arguments.next().unwrap_or_default())
            .args(arguments)
            .env(VARIABLE, "1")
            .stdin(OwnedFd::from(theirs))
            .process_group(0)
            .spawn()?;
        Ok(OwnProcess { child, turns, actions, has_ended: false, watchdog: watchdog.clone() })
    }

    /// Gives the process a turn when messages arrive, and every `TICK` while it has tasks. Fails if the process exits.
    async fn take_turns(
        &mut self,
        mut inbox: Inbox,
        ports: &Arc<Ports>,
        restarts: u32,
        seed: u64,
    ) -> io::Result<()> {
        let Wiring { node, states, watchdog, .. } = &ports.wiring;
        let (started, mut arrived) = (Instant::now(), vec![]);
        let clocks = || system::with(|system| system.clocks.borrow().state_of(*node));
        // Bypass `DiskPort`, which would record that the node has loaded the bytes.
        let disk = ports.wiring.disk.lock().read();
        let startup = Startup {
            restarts,
            seed,
            disk,
            clocks: clocks(),
            is_stderr_muted: system::is_stderr_muted(),
            is_shown: states.with(|log| !log.is_closed()) == Some(true),
        };
        turns::write(&mut self.turns, &startup)?;
        loop {
            let messages = arrived.drain(..).map(packed).collect();
            let turn = Turn { age: started.elapsed(), clocks: clocks(), arrived: messages };
            let has_tasks = watchdog.waiting_for(self.child.id(), || self.turn(&turn, ports))?;
            tokio::select! {
                biased;
                count = inbox.recv_many(&mut arrived, MAX_INBOX_MESSAGES) => if count == 0 {
                    return Ok(());
                },
                () = sleep(TICK), if has_tasks => {}
            }
        }
    }

    /// Runs one turn, blocking until the node is idle again. Returns whether the node has tasks.
    fn turn(&mut self, turn: &Turn, ports: &Arc<Ports>) -> io::Result<bool> {
        let (Wiring { node, states, .. }, disk) = (&ports.wiring, DiskPort(ports.clone()));
        turns::write(&mut self.turns, turn)?;
        self.turns.flush()?;
        loop {
            match turns::read(&mut self.actions)? {
                NodeAction::Sent(message) => ports.put(Output::Message(unpacked(message)?)),
                NodeAction::Logged(line) => ports.put(Output::Log(line)),
                NodeAction::Printed(line) => ports.note_stdout(&line),
                NodeAction::Loaded => drop(disk.read()?),
                NodeAction::Saved(bytes) => disk.save(bytes)?,
                NodeAction::Wrote(bytes) => disk.write(bytes)?,
                NodeAction::Appended(bytes) => disk.append(&bytes)?,
                NodeAction::Synced => disk.sync()?,
                NodeAction::Truncated(length) => disk.truncate(length)?,
                NodeAction::Showed(json) => {
                    states.with(|log| log.set(*node, StateKind::Shown, Instant::now(), &json));
                }
                NodeAction::AwaitsLock(line) => {
                    *self.watchdog.vitals.awaited_lock.lock() = line;
                }
                NodeAction::Waits { has_tasks, effects } => {
                    effects.into_iter().for_each(apply);
                    return Ok(has_tasks);
                }
            }
        }
    }

    /// Kills the process and its children, unless an earlier call has done so. Returns how the process ended.
    fn end(&mut self) -> Exit {
        // Kill only once, because the system may reuse the process ID.
        if !std::mem::replace(&mut self.has_ended, true) {
            let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
        }
        exit_of(self.watchdog.waiting_for(self.child.id(), || self.child.wait()))
    }
}

/// Applies a node process's side effects, such as created files, to the simulation's `SimulatedSystem`.
fn apply(SystemEffects { clocks, uses, files }: SystemEffects) {
    system::with(|system| {
        system.clocks.borrow_mut().catch_up_with(clocks);
        system.uses.borrow().add_bits(uses);
    });
    system::apply_file_changes(files);
}

impl Drop for OwnProcess {
    fn drop(&mut self) {
        self.end();
    }
}
