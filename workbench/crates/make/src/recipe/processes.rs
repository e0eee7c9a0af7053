//! `make sweep`, `shrink` and `watch` with `BIN=`: the workbench runs that program as real processes.

use std::process::Command;

use super::context::Context;
use super::runs::{
    challenge_flags, last_flags, page_flags, scenario_or_challenge, seeds, single_run,
};
use crate::error::MakeError;
use crate::goal::Variable::{Bin, Challenge};

pub(super) fn sweep(make: &Context) -> Result<Command, MakeError> {
    search(make, &["sweep"].into_iter().chain(seeds(make.asked)).collect::<Vec<_>>())
}

pub(super) fn search(make: &Context, words: &[&str]) -> Result<Command, MakeError> {
    let (flags, single_run) = (scenario_or_challenge(make)?, single_run(make, make.asked)?);
    let mut command = with_program(make, words, &flags)?;
    command.args(flags).args(last_flags(make, &single_run));
    Ok(command)
}

pub(super) fn watch(make: &Context) -> Result<Command, MakeError> {
    let (asked, challenge) = (make.asked, make.challenge()?);
    let mut command = with_program(make, &["watch"], &challenge_flags(make)?)?;
    command.args(["--challenge", challenge]).args(seeds(asked)).args(page_flags(asked));
    command.args((!asked.draws()).then_some("--no-draw"));
    command.args(last_flags(make, &asked.single_run().without(Challenge)));
    Ok(command)
}

fn with_program(make: &Context, words: &[&str], flags: &[String]) -> Result<Command, MakeError> {
    let program = make.program(make.asked.get_or(Bin, ""))?;
    let (mut command, _) = make.workbench_for_processes(&[], flags)?;
    command.args(words).arg("--bin").arg(program);
    Ok(command)
}
