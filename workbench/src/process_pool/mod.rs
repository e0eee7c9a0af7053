//! Executes many test runs concurrently, with each node as a real process.
//!
//! Nodes mostly wait, so a machine can handle dozens of runs. Each run is executed on its caller's thread, and the pool
//! decides when the run may start:
//!
//! ```text
//! wait for capacity ──> run ──> could load explain a failure? ── no ──> the verdict
//!       ^                              │ yes
//!       └── reserving more capacity ───┴── after the last attempt ──> no verdict
//! ```
//!
//! `admission` decides whether there is capacity, and `attempt` performs one run. `spoiled` decides whether the
//! machine's load may have made a run fail. Such a run is called *spoiled*.
//!
//! Concurrent runs can also disturb each other, if their nodes share a file or a port. So the pool's first failure
//! counts only if its seed also fails alone. If the seed keeps passing, it has no verdict, because the bug may just
//! be rare. From then on, the pool executes one run at a time.

mod admission;
mod attempt;
mod process_run;
mod run_progress;
pub(crate) mod spoiled;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use common::Mutex;
use runner::cluster::program::NodeCommand;
use runner::cluster::usage::Limits;
use world::error::{Error, WithheldReason};

use self::admission::{Admission, Ticket, WHOLE_MACHINE};
use self::attempt::attempt;
pub(crate) use self::process_run::ProcessRun;
use self::run_progress::describe_runs;
use self::spoiled::is_shortage;
use crate::options::Options;
use crate::outcome::RunOutcome;

/// How often a run checks for capacity, reports its usage, and checks whether it has been cancelled.
const POLL: Duration = Duration::from_millis(20);

/// How much of the machine a spoiled run reserves for its first and second retry. The second retry runs alone.
const RESERVED_SHARES: [f64; 2] = [0.25, WHOLE_MACHINE];

/// How many times the first failing seed must pass alone before concurrent runs are suspected.
const ATTEMPTS_ALONE: usize = 3;

/// A pool that runs many clusters of the same node program. Each clone is a *handle* to the same pool.
///
/// The pool works only in the `workbench` executable. That is because each run starts a copy of the current executable
/// as a helper, which cleans up the run's processes.
#[derive(Clone)]
pub(crate) struct ProcessPool {
    command: Arc<NodeCommand>,
    admission: Arc<Mutex<Admission>>,
    has_called_service: Arc<AtomicBool>,
    /// Locked while the first failing seed runs alone, so that other failures wait for the result.
    overlap: Arc<Mutex<Overlap>>,
    /// This handle's nested scopes, outermost first. Cancelling any of them cancels this handle's runs.
    scopes: Vec<Arc<Scope>>,
}

/// Whether it matters that runs overlap.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Overlap {
    /// No run has failed yet.
    #[default]
    Untested,
    /// The first failing seed has also failed alone.
    Harmless,
    /// The first failing seed has passed alone.
    Suspect,
}

/// When a run may start.
#[derive(Clone, Copy)]
enum Turn {
    /// After the runs that are already queued, with at least this share of the machine.
    Queued(f64),
    /// Before the queued runs, and alone.
    First,
}

/// A group of runs that can be cancelled together.
#[derive(Default)]
struct Scope {
    is_cancelled: AtomicBool,
    /// Each queued or active run holds a clone of this `Arc`, so the reference count shows whether any runs remain.
    runs: Arc<()>,
}

impl ProcessPool {
    pub fn new(command: NodeCommand) -> ProcessPool {
        let admission = Arc::new(Mutex::new(Admission::new(Limits::of_machine())));
        ProcessPool {
            command: Arc::new(command),
            admission,
            has_called_service: Arc::default(),
            overlap: Arc::default(),
            scopes: vec![Arc::default()],
        }
    }

    /// Allows at most `jobs` concurrent runs, for all handles together.
    pub fn limit(&self, jobs: usize) {
        self.admission.lock().jobs = jobs;
    }

    /// The maximum number of concurrent runs. Calling `run_seed` from more threads than this gains nothing.
    pub fn max_runs(&self) -> usize {
        self.admission.lock().max_runs()
    }

    /// Words for a status line about the runs in progress.
    pub fn describe_runs(&self) -> String {
        describe_runs(&self.admission.lock().progress())
    }

    /// Whether the nodes of any run so far have been set up.
    pub fn has_started(&self) -> bool {
        self.admission.lock().has_started
    }

    /// Whether any node in any run so far has sent a message to a built-in service, such as `lin-kv`.
    pub fn has_called_service(&self) -> bool {
        self.has_called_service.load(Ordering::Relaxed)
    }

    /// Returns a child handle, whose runs can be cancelled separately. Cancelling `self` also cancels the child's runs.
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

    /// Starts one cluster and stops it right after set-up, to check that the program can start at all. The nodes may
    /// still get the run's first requests.
    ///
    /// Fails if the set-up fails, or if `is_interrupted` returns true before the set-up has finished. If a node's
    /// set-up fails, the error includes that node's last output.
    pub fn check_start(
        &self,
        options: &Options,
        mut is_interrupted: impl FnMut() -> bool,
    ) -> Result<(), Error> {
        let seed = options.seeds(1).start;
        let mut has_started = false;
        let run = attempt(&self.command, &options.for_seed(seed), seed, |progress, _| {
            has_started = progress.is_set_up;
            !has_started && !is_interrupted()
        })?;
        if has_started { Ok(()) } else { run.outcome.map(drop) }
    }

    /// Waits for capacity, then executes and checks the run for `seed`. Retries if load or another run may have made it
    /// fail. Returns an error if the program can't be started, or if the run is cancelled.
    pub fn run_seed(&self, options: &Options, seed: u64) -> Result<ProcessRun, Error> {
        let _counted: Vec<_> = self.scopes.iter().map(|scope| scope.runs.clone()).collect();
        let run = self.run_unspoiled(&options.for_seed(seed), seed)?;
        if RunOutcome::of(&run.outcome).is_failed() { self.confirm(run) } else { Ok(run) }
    }

    /// Returns a run of the same seed whose result doesn't depend on other runs, or else `failing` without its verdict.
    fn confirm(&self, failing: ProcessRun) -> Result<ProcessRun, Error> {
        let mut overlap = self.overlap.lock();
        match *overlap {
            Overlap::Harmless => Ok(failing),
            Overlap::Suspect => {
                drop(overlap);
                self.repeat_alone(failing, Turn::Queued(WHOLE_MACHINE), 1)
            }
            Overlap::Untested => {
                let run = self.repeat_alone(failing, Turn::First, ATTEMPTS_ALONE)?;
                if RunOutcome::of(&run.outcome).is_failed() {
                    *overlap = Overlap::Harmless;
                } else {
                    *overlap = Overlap::Suspect;
                    self.limit(1);
                }
                Ok(run)
            }
        }
    }

    fn repeat_alone(
        &self,
        failing: ProcessRun,
        turn: Turn,
        attempts: usize,
    ) -> Result<ProcessRun, Error> {
        if failing.was_alone {
            return Ok(failing);
        }
        for _ in 0..attempts {
            let run = self.run_once(&failing.options, failing.seed, turn)?;
            if RunOutcome::of(&run.outcome).is_failed() {
                return Ok(run);
            }
        }
        Ok(failing.unconfirmed())
    }

    fn run_unspoiled(&self, options: &Options, seed: u64) -> Result<ProcessRun, Error> {
        let is_suspect = |attempt: &Result<ProcessRun, Error>| match attempt {
            Ok(run) => {
                run.withheld_reason() == Some(WithheldReason::Overload)
                    || run.outcome.as_ref().is_err_and(is_shortage)
            }
            Err(error) => is_shortage(error),
        };
        let mut attempt = self.run_once(options, seed, Turn::Queued(0.0));
        for share in RESERVED_SHARES {
            if is_suspect(&attempt) {
                // Free the spoiled run's memory before the next attempt waits for capacity.
                drop(attempt);
                attempt = self.run_once(options, seed, Turn::Queued(share));
            }
        }
        attempt
    }

    fn run_once(&self, options: &Options, seed: u64, turn: Turn) -> Result<ProcessRun, Error> {
        let reservation = self.wait_for_capacity(options.nodes.count(), turn)?;
        let run = attempt(&self.command, options, seed, |progress, usage| {
            self.admission.lock().report(reservation.ticket, progress, usage);
            !self.is_cancelled()
        });
        let was_alone = self.admission.lock().is_alone(reservation.ticket);
        let run = run.map(|run| ProcessRun { was_alone, ..run });
        let has_called = run.as_ref().is_ok_and(|run| run.has_called_service);
        self.has_called_service.fetch_or(has_called, Ordering::Relaxed);
        if self.is_cancelled() { Err(Error::Interrupted) } else { run }
    }

    fn wait_for_capacity(&self, nodes: usize, turn: Turn) -> Result<Reservation<'_>, Error> {
        let ticket = match turn {
            Turn::Queued(share) => self.admission.lock().enqueue(nodes, share),
            Turn::First => self.admission.lock().enqueue_first(nodes),
        };
        let reservation = Reservation { admission: &self.admission, ticket };
        loop {
            if self.is_cancelled() {
                return Err(Error::Interrupted);
            }
            let ahead = match self.admission.lock().admit(ticket) {
                Ok(()) => return Ok(reservation),
                Err(ahead) => ahead,
            };
            // Runs further back in the queue poll less often.
            thread::sleep(POLL / 4 * (1 + ahead.min(20) as u32));
        }
    }
}

/// A run's ticket for admission control. Dropping it removes the run from the queue, or frees the run's capacity.
struct Reservation<'a> {
    admission: &'a Mutex<Admission>,
    ticket: Ticket,
}

impl Drop for Reservation<'_> {
    fn drop(&mut self) {
        self.admission.lock().remove(self.ticket);
    }
}
