//! Withdraws the verdict of a simulated run if the simulation itself may have caused it.
//!
//! Threads, files and process IDs are often harmless, for example in a logger. So they cost a server only an invalid
//! verdict, and a valid run gets a warning.

use std::fmt::Display;

use runner::cluster::tasks::Program;
use runner::system::Use;
use world::checker::Verdict;
use world::error::Error;
use world::record::journal::Journal;
use world::text::wrap;

use super::warnings::{FILE, PROCESS_ID, STRAY_TASK, THREAD};
use super::{check_server, simulate};
use crate::options::Options;
use crate::run::{cannot_judge, check};

const REAL_RUN: &str = "For a verdict on this server, use `make run`.";

/// Fails if the `verdict` of a run that has just ended can't be believed. The error has advice for the server's author.
pub(crate) fn check_distortion(
    program: &Program,
    options: &Options,
    seed: u64,
    verdict: Verdict,
) -> Result<(), Error> {
    // The fault has missed some of the node's code, so even a pass shows nothing.
    if program.has_used(Use::WallClockInStrayTask) && has_wrong_clocks(&options.for_seed(seed)) {
        return Err(cannot_judge("a task escaped its node's clock fault", STRAY_TASK));
    }
    if verdict != Verdict::Invalid {
        return Ok(());
    }
    if program.has_used(Use::Thread) {
        return Err(cannot_judge(
            "it failed, but a thread may be the only cause",
            &format!("{THREAD} {REAL_RUN}"),
        ));
    }
    if program.has_used(Use::File) {
        return Err(cannot_judge(
            "it failed, but a shared file may be the only cause",
            &format!("{FILE} {REAL_RUN}"),
        ));
    }
    check_shared_process(program, options, seed)
}

/// Fails if an invalid run may owe its verdict to a static or a process ID that its nodes have shared.
fn check_shared_process(program: &Program, options: &Options, seed: u64) -> Result<(), Error> {
    // A test has already decided about statics, before its run.
    let variable = if program.can_isolate() { program.own_static() } else { None };
    let statics = variable.map(advice_on);
    let process_id = program.has_used(Use::ProcessId).then(|| PROCESS_ID.to_owned());
    let advice: Vec<String> = statics.into_iter().chain(process_id).collect();
    if advice.is_empty()
        || check_server(program, options, seed)?.program.has_processes()
        || program.fails_in_isolation(|isolated| is_invalid_or_unfinished(isolated, options, seed))
    {
        return Ok(());
    }
    let what = match program.can_isolate() {
        true => "it failed, but not when each node had a process of its own",
        false => "it failed, but a shared process ID may be the only cause",
    };
    Err(cannot_judge(what, &advice.join(" ")))
}

/// Fails if a valid run may owe its verdict to a static that its nodes have shared. A sweep tests that only for some seeds.
pub(crate) fn check_shared_pass(
    program: &Program,
    options: &Options,
    seed: u64,
) -> Result<(), Error> {
    let Some(variable) = program.own_static() else { return Ok(()) };
    if options.nodes.count() == 1
        || check_server(program, options, seed)?.program.has_processes()
        || !program.fails_in_isolation(|isolated| is_invalid_or_unfinished(isolated, options, seed))
    {
        return Ok(());
    }
    Err(cannot_judge(
        "it passed, but not when each node had a process of its own",
        &advice_on(variable),
    ))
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
        Some(variable) => Err(shared_in_test(&variable.to_string(), command)),
        None => Ok(()),
    }
}

/// The error of a test whose nodes share `state`.
pub(crate) fn shared_in_test(state: &str, command: &str) -> Error {
    let why = format!(
        "No verdict: all nodes and runs of a test share {state}, unlike real nodes. Keep the state in fields of your \
         server, or let this command decide:"
    );
    Error::Asked(format!("{}  {command}", wrap("", "", &why)))
}

fn has_wrong_clocks(options: &Options) -> bool {
    options.has_clock_faults() || options.clock_skew().is_some()
}

fn is_invalid_or_unfinished(program: Program, options: &Options, seed: u64) -> bool {
    let Ok(run) = simulate(program, options, seed, Journal::counting(), None) else { return true };
    run.outcome.is_err()
        || check(&run.recording, &options.for_seed(seed)).verdict == Verdict::Invalid
}
