//! Many runs of real processes at once.
//!
//! Nodes mostly wait, so a machine can carry dozens of runs. Each caller runs one on its own thread, and the pool
//! decides when it may start:
//!
//! ```text
//! wait for room ──> run ──> could load explain a failure? ── no ──> the verdict
//!       ^                          │ yes
//!       └── reserving more room ───┴── after the last attempt ──> unknown
//! ```
//!
//! `admission` decides whether there is room, `attempt` performs one run, and `spoiled` decides whether it counts.

mod admission;
mod attempt;
mod process_run;
pub(crate) mod spoiled;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use common::Mutex;
use runner::cluster::program::NodeCommand;
use runner::cluster::usage::{Limits, Usage};
use world::error::Error;
use world::plan::Plan;

use self::admission::{Admission, Ticket};
use self::attempt::{Attempt, attempt};
pub(crate) use self::process_run::ProcessRun;
use crate::options::Options;
use crate::run::FinishedRun;

/// How often a run looks for room, reports its usage, and checks whether it has been cancelled.
const POLL: Duration = Duration::from_millis(20);

/// The share of the machine that each attempt of a run reserves, at least. The last attempt runs alone.
const RESERVED_SHARES: [f64; 3] = [0.0, 0.25, 1.0];

/// Runs a program as the nodes of many clusters. Clones share the machine, and are cancelled together.
///
/// This works only in the `workbench` program, which starts itself as the reaper of each run.
#[derive(Clone)]
pub(crate) struct ProcessPool {
    command: Arc<NodeCommand>,
    admission: Arc<Mutex<Admission>>,
    /// The scopes that this handle is in, outermost first.
    scopes: Vec<Arc<Scope>>,
}

/// Runs that are cancelled together.
#[derive(Default)]
struct Scope {
    is_cancelled: AtomicBool,
    /// Each run that is waiting or running holds a clone.
    runs: Arc<()>,
}

impl ProcessPool {
    /// A pool without runs.
    pub fn new(command: NodeCommand) -> ProcessPool {
        let admission = Arc::new(Mutex::new(Admission::new(Limits::of_machine())));
        ProcessPool { command: Arc::new(command), admission, scopes: vec![Arc::default()] }
    }

    /// The most runs that the pool ever admits at once. More callers than that only wait.
    pub fn max_runs(&self) -> usize {
        self.admission.lock().max_runs()
    }

    /// How many runs are in progress.
    pub fn running(&self) -> usize {
        self.admission.lock().running()
    }

    /// A handle whose runs can be cancelled without the other runs of this one. Cancelling this one cancels them too.
    pub fn scope(&self) -> ProcessPool {
        let mut inner = self.clone();
        inner.scopes.push(Arc::default());
        inner
    }

    /// Makes all current and future runs of this handle fail with [`Error::Interrupted`].
    pub fn cancel(&self) {
        self.own_scope().is_cancelled.store(true, Ordering::SeqCst);
    }

    /// Cancels the runs, and waits until their processes and folders are gone.
    pub fn cancel_and_wait(&self) {
        self.cancel();
        while Arc::strong_count(&self.own_scope().runs) > 1 {
            thread::sleep(POLL);
        }
    }

    fn own_scope(&self) -> &Scope {
        self.scopes.last().expect("a pool starts with a scope")
    }

    fn is_cancelled(&self) -> bool {
        self.scopes.iter().any(|scope| scope.is_cancelled.load(Ordering::SeqCst))
    }

    /// Starts one cluster, and stops it once it is set up. A program that can't get that far would fail every run.
    ///
    /// Fails with the reason, which includes the node's last output, or as soon as `is_interrupted` returns true.
    pub fn check_start(
        &self,
        options: &Options,
        mut is_interrupted: impl FnMut() -> bool,
    ) -> Result<(), Error> {
        let seed = options.seeds(1).start;
        let options = options.for_seed(seed);
        let attempt = attempt(&self.command, &options, options.plan(seed)?, seed, |watchdog| {
            !watchdog.is_set_up() && !is_interrupted()
        })?;
        if attempt.is_set_up { Ok(()) } else { attempt.run.outcome.map(drop) }
    }

    /// The counterpart of [`finish_run`](super::finish_run). A run that load has spoiled has no verdict.
    ///
    /// Fails as [`ProcessPool::run_plan`] does.
    #[allow(dead_code)]
    pub fn run(&self, options: &Options, seed: u64) -> Result<FinishedRun<'static>, Error> {
        Ok(self.run_seed(options, seed)?.finished())
    }

    /// Runs the operations and faults of a seed, as [`ProcessPool::run_plan`] does.
    pub fn run_seed(&self, options: &Options, seed: u64) -> Result<ProcessRun, Error> {
        let options = options.for_seed(seed);
        self.run_plan(&options, seed, || options.plan(seed))
    }

    /// Waits for room, runs a plan and judges the run. Repeats a run that load may have spoiled, with a new `plan()`.
    /// The `options` are taken as they are: the seed samples nothing.
    ///
    /// Fails if the program can't be started, or if the run is cancelled.
    pub fn run_plan(
        &self,
        options: &Options,
        seed: u64,
        plan: impl Fn() -> Result<Plan, Error>,
    ) -> Result<ProcessRun, Error> {
        let _counted: Vec<_> = self.scopes.iter().map(|scope| scope.runs.clone()).collect();
        let mut attempts = RESERVED_SHARES.into_iter().peekable();
        loop {
            let share = attempts.next().expect("the last attempt returns");
            let is_last = attempts.peek().is_none();
            let place = self.wait_for_room(options.nodes.count(), share)?;
            let attempt = attempt(&self.command, options, plan()?, seed, |watchdog| {
                place.report(watchdog.is_set_up(), watchdog.take_usage());
                !self.is_cancelled()
            });
            let starved = place.starved();
            drop(place);
            match attempt {
                _ if self.is_cancelled() => return Err(Error::Interrupted),
                Ok(Attempt { run, delay, .. }) => match spoiled::by_delay(&run.outcome, delay) {
                    Some(error) if is_last => return Ok(run.spoiled(error)),
                    None if is_last || !spoiled::by_neighbours(&run.outcome, starved) => {
                        return Ok(run);
                    }
                    _ => {}
                },
                Err(error) if is_last || !spoiled::is_shortage(&error) => return Err(error),
                Err(_) => {}
            }
        }
    }

    fn wait_for_room(&self, nodes: usize, share: f64) -> Result<Place<'_>, Error> {
        let ticket = self.admission.lock().enqueue(nodes, share);
        let place = Place { admission: &self.admission, ticket };
        loop {
            if self.is_cancelled() {
                return Err(Error::Interrupted);
            }
            let ahead = match self.admission.lock().admit(ticket) {
                Ok(()) => return Ok(place),
                Err(ahead) => ahead,
            };
            // The end of a long queue need not look often.
            thread::sleep(POLL / 4 * (1 + ahead.min(20) as u32));
        }
    }
}

/// A run's place in the queue, and then on the machine. Dropping it makes room.
struct Place<'a> {
    admission: &'a Mutex<Admission>,
    ticket: Ticket,
}

impl Place<'_> {
    fn report(&self, is_set_up: bool, usage: Option<Usage>) {
        self.admission.lock().report(self.ticket, is_set_up, usage);
    }

    fn starved(&self) -> f64 {
        self.admission.lock().most_starved(self.ticket)
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.admission.lock().remove(self.ticket);
    }
}
