//! Runs a *round*: a batch of cases that are tried in parallel. Each case is a simplified version of a failing run.

use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

use tokio::time::Instant;
use world::error::Error;

use crate::process_pool::{ProcessPool, ProcessRun};
use crate::run::{FinishedRun, check_scenario};
use crate::shrink::case::Case;
use crate::shrink::failure::FailureKind;
use crate::shrink::symptoms::Symptoms;

/// The timeout of [`Executor::next`]. It is short, so that the caller can react to Ctrl-C.
const POLL: Duration = Duration::from_millis(100);

pub(super) trait Executor {
    type Run: CaseRun;

    /// Abandons the current round, and starts another. If the cases can't all run at once, earlier cases start first.
    fn start(&mut self, cases: Vec<Case>);

    /// Waits briefly for a run to end. Returns the case's index and its run, or an error if the run has no verdict.
    fn next(&mut self) -> Option<(usize, Result<Self::Run, Error>)>;

    /// The time since the round started.
    fn elapsed(&self) -> Duration;
}

/// A finished run of a case.
pub trait CaseRun {
    /// How the run failed, or `None` if it passed.
    fn failure(&self) -> Option<FailureKind>;

    /// What else went wrong in a run that has this `failure`.
    fn symptoms(&self, failure: FailureKind) -> Symptoms;

    fn record(&self) -> FinishedRun<'_>;
}

impl CaseRun for ProcessRun {
    fn failure(&self) -> Option<FailureKind> {
        self.outcome.as_ref().map_or_else(FailureKind::of_error, FailureKind::of)
    }

    fn symptoms(&self, failure: FailureKind) -> Symptoms {
        let error = self.outcome.as_ref().err();
        Symptoms::new(&self.options.nodes, failure, &self.recording, error, self.logged_problems())
    }

    fn record(&self) -> FinishedRun<'_> {
        self.borrowed()
    }
}

/// Runs cases as real processes. Dropping the executor stops them, and waits until they have exited.
pub(super) struct ProcessExecutor {
    pool: ProcessPool,
    /// A handle that cancels only the current round's runs.
    round: ProcessPool,
    started: Instant,
    ended: Receiver<(usize, Result<ProcessRun, Error>)>,
}

impl ProcessExecutor {
    pub fn new(pool: &ProcessPool) -> ProcessExecutor {
        let pool = pool.scope();
        ProcessExecutor { round: pool.scope(), pool, started: Instant::now(), ended: channel().1 }
    }
}

impl Executor for ProcessExecutor {
    type Run = ProcessRun;

    fn start(&mut self, cases: Vec<Case>) {
        self.round.cancel();
        let (sender, ended) = channel();
        (self.round, self.started, self.ended) = (self.pool.scope(), Instant::now(), ended);
        for (index, case) in cases.into_iter().enumerate() {
            let (round, own_sender) = (self.round.clone(), sender.clone());
            // Sending fails only if the round has been abandoned.
            let run = move || drop(own_sender.send((index, run_case(&round, &case))));
            if let Err(source) = thread::Builder::new().name("shrink".into()).spawn(run) {
                let error = Error::System { doing: "start a run".into(), source };
                drop(sender.send((index, Err(error))));
            }
        }
    }

    fn next(&mut self) -> Option<(usize, Result<ProcessRun, Error>)> {
        match self.ended.recv_timeout(POLL) {
            Ok(ended) => Some(ended),
            Err(RecvTimeoutError::Timeout) => None,
            Err(RecvTimeoutError::Disconnected) => panic!("a run's thread ended without a result"),
        }
    }

    fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }
}

impl Drop for ProcessExecutor {
    fn drop(&mut self) {
        self.pool.cancel_and_wait();
    }
}

/// Runs the case by parsing its scenario's text, so that we test exactly what the user will replay.
fn run_case(pool: &ProcessPool, case: &Case) -> Result<ProcessRun, Error> {
    let mut run = pool.run_seed(&case.as_options()?, case.seed)?;
    if let Ok(results) = &mut run.outcome {
        *results = check_scenario(&run.recording, &run.options);
    }
    match run.outcome {
        Err(error) if FailureKind::of_error(&error).is_none() => Err(error),
        _ => Ok(run),
    }
}
