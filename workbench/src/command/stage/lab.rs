//! The hidden `lab` command of a stage's `simulate` example. It answers one request from the lab, the web page on which
//! the user scripts a run by hand.
//!
//! Each request runs in a new process, because a node that blocks its thread can only be stopped by ending the process.

use std::time::Duration;
use std::{io, thread};

use runner::cluster::tasks::Program;
use runner::console::print_stderr;
use world::error::{Error, NO_VERDICT};

use crate::command::shared::own_stdout::OwnStdout;
use crate::lab::Question;

/// The time limit for an answer. It is long enough for the simulation to detect a blocked node and report it.
const TIME_LIMIT: Duration = Duration::from_secs(15);

/// Reads the request, a `Question`, from stdin. Prints the answer or the error to stdout.
pub(super) fn answer(program: &Program) -> Result<u8, Error> {
    exit_after_time_limit()?;
    let stdout = OwnStdout::take()?;
    let answer = io::read_to_string(io::stdin())
        .and_then(|text| Ok(serde_json::from_str(&text)?))
        .map_err(|error| Error::Asked(format!("this is not an experiment: {error}")))
        .and_then(|question: Question| question.answer(program));
    match answer {
        Ok(json) => stdout.print(&json).map(|()| 0),
        Err(error) => stdout.print(&error.to_string()).map(|()| error.exit_status()),
    }
}

/// Makes this process exit after `TIME_LIMIT`. The parent, `make watch`, may have died, leaving nobody to stop us.
fn exit_after_time_limit() -> Result<(), Error> {
    let started = thread::Builder::new().name("time limit".into()).spawn(|| {
        thread::sleep(TIME_LIMIT);
        let seconds = TIME_LIMIT.as_secs();
        print_stderr(&format!("The lab gave up after {seconds} s. Try fewer nodes or steps."));
        std::process::exit(NO_VERDICT.into());
    });
    started.map(drop).map_err(Error::system("start a thread"))
}
