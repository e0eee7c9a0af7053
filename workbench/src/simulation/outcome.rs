//! Decides the outcome of a simulated run. Every command calls [`outcome`], so they agree.
//!
//! A verdict is withheld if the simulation itself may have caused it. Threads, files and process IDs are often harmless,
//! for example in a logger. So they cost a server only the verdict of a failing run, and a valid run gets a warning.

use std::fmt::Display;

use runner::cluster::tasks::Program;
use runner::system::Use;
use world::checker::Verdict;
use world::error::{Error, IncidentKind, Withheld, WithheldReason};
use world::record::journal::Journal;
use world::workload::Results;

use super::warnings::{FILE, PROCESS_ID, STRAY_TASK, THREAD};
use super::{check_server, simulate};
use crate::options::Options;
use crate::outcome::RunOutcome;
use crate::run::check;

const REAL_RUN: &str = "For a verdict on this server, use `make run`.";
const ONCE_PER_PROCESS: &str = "If a library can be set up only once in a process, only the first simulated node can \
                                do so. Ignore that error in your `init`.";

/// Which valid runs of a server with a static are tested with a process for each node. That is slow.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Isolation {
    EveryRun,
    /// Only the seeds that get such processes from the start. That is enough for a sweep.
    Sample,
}

/// The outcome of a run that has just ended: `checked`, unless that can't be believed. `checked` has the results of
/// the checks, or the error that has ended the run.
pub(crate) fn outcome(
    program: &Program,
    options: &Options,
    seed: u64,
    checked: Result<Results, Error>,
    isolation: Isolation,
) -> Result<Results, Error> {
    let run = EndedSimulation { program, options, seed };
    let has_failed = RunOutcome::of(&checked).is_failed();
    let is_valid = checked.as_ref().is_ok_and(|results| results.verdict == Verdict::Valid);

    let withheld = if (has_failed || checked.is_ok()) && run.has_missed_clock_fault() {
        let what = "a task escaped its node's clock fault";
        Some(Withheld::new(WithheldReason::MissedClockFault, what, STRAY_TASK))
    } else if has_failed {
        run.doubt_about_failure(checked.as_ref().err())?
    } else if is_valid && isolation == Isolation::EveryRun {
        run.doubt_about_pass()?
    } else {
        None
    };

    let Some(mut withheld) = withheld else { return checked };
    if let Err(error) = checked {
        withheld.details = format!("The failure was: {error}");
    }
    Err(withheld.into())
}

struct EndedSimulation<'a> {
    program: &'a Program,
    options: &'a Options,
    seed: u64,
}

impl EndedSimulation<'_> {
    /// If a fault has missed some of a node's code, even a pass shows nothing.
    fn has_missed_clock_fault(&self) -> bool {
        if !self.program.has_used(Use::WallClockInStrayTask) {
            return false;
        }
        let options = self.options.for_seed(self.seed);
        options.has_clock_faults() || options.clock_skew().is_some()
    }

    /// `error` has ended the run, if one has.
    fn doubt_about_failure(&self, error: Option<&Error>) -> Result<Option<Withheld>, Error> {
        let program = self.program;
        if program.has_used(Use::Thread) {
            let what = "the run failed, but a thread may be the only cause";
            let advice = format!("{THREAD} {REAL_RUN}");
            return Ok(Some(Withheld::new(WithheldReason::Thread, what, &advice)));
        }
        if program.has_used(Use::File) {
            let what = "the run failed, but a shared file may be the only cause";
            let advice = format!("{FILE} {REAL_RUN}");
            return Ok(Some(Withheld::new(WithheldReason::SharedFile, what, &advice)));
        }

        // A test has already decided about statics, before its run.
        let variable = if program.can_isolate() { program.own_static() } else { None };
        let statics = variable.map(advice_on);
        let process_id = program.has_used(Use::ProcessId).then(|| PROCESS_ID.to_owned());
        let mut advice: Vec<String> = statics.into_iter().chain(process_id).collect();
        // The statics of external libraries are unknown. Their usual effect is that only the first node can start.
        let incident = error.and_then(Error::incident).map(|incident| incident.kind);
        if program.can_isolate() && incident == Some(IncidentKind::FailedSetUp) {
            advice.push(ONCE_PER_PROCESS.to_owned());
        }
        if advice.is_empty() || self.was_isolated()? || self.fails_in_isolation() {
            return Ok(None);
        }
        let what = match program.can_isolate() {
            true => "the run failed, but not when each node had a process of its own",
            false => "the run failed, but a shared process ID may be the only cause",
        };
        Ok(Some(Withheld::new(WithheldReason::SharedProcess, what, &advice.join(" "))))
    }

    fn doubt_about_pass(&self) -> Result<Option<Withheld>, Error> {
        if !self.program.can_isolate() || self.options.nodes.count() == 1 {
            return Ok(None);
        }
        let Some(variable) = self.program.own_static() else { return Ok(None) };
        if self.was_isolated()? || !self.fails_in_isolation() {
            return Ok(None);
        }
        let what = "the run passed, but not when each node had a process of its own";
        Ok(Some(Withheld::new(WithheldReason::SharedProcess, what, &advice_on(variable))))
    }

    fn was_isolated(&self) -> Result<bool, Error> {
        Ok(check_server(self.program, self.options, self.seed)?.program.has_processes())
    }

    fn fails_in_isolation(&self) -> bool {
        let EndedSimulation { program, options, seed } = *self;
        program.fails_in_isolation(|isolated| is_invalid_or_unfinished(isolated, options, seed))
    }
}

fn advice_on(variable: impl Display) -> String {
    format!(
        "Simulated nodes and runs share {variable}, but real nodes don't. Keep the state in fields of your server, or \
         use `make run`."
    )
}

/// In a test, which can't give each node a process, fails if the server has a static. A test can't tell whether that
/// static matters: a set that all nodes share looks like perfect replication. `command` can decide instead.
pub(crate) fn reject_static(program: &Program, command: &str) -> Result<(), Error> {
    match program.own_static() {
        Some(variable) => Err(shared_in_test(&variable.to_string(), command).into()),
        None => Ok(()),
    }
}

/// Withholds the verdict of a test whose nodes share `state`.
pub(crate) fn shared_in_test(state: &str, command: &str) -> Withheld {
    let advice = format!(
        "All nodes and runs of a test share {state}, unlike real nodes. Keep the state in fields of your server, or let \
         this command decide:"
    );
    let withheld =
        Withheld::new(WithheldReason::SharedProcess, "this test has no verdict", &advice);
    Withheld { details: format!("  {command}"), ..withheld }
}

fn is_invalid_or_unfinished(program: Program, options: &Options, seed: u64) -> bool {
    let Ok(run) = simulate(program, options, seed, Journal::counting(), None) else { return true };
    run.outcome.is_err()
        || check(&run.recording, &options.for_seed(seed)).verdict == Verdict::Invalid
}
