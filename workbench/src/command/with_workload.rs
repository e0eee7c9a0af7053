//! The `main` function of a program that defines a workload.

use std::process::ExitCode;

use clap::Subcommand;
use common::Handler;
use runner::cluster::tasks::Program;

use super::dispatch::workbench;
use super::stage::{SimulateCommand, simulate_program};
use crate::custom::{Workload, registry};
use crate::options::words::has;

/// Like [`simulate`](crate::simulate()), but `--workload` also accepts the name of `W`.
///
/// The `workbench` program doesn't know your workload, so use your own program in its place. With `--bin`, the commands
/// `test`, `sweep`, `shrink` and `watch` run real processes. The other commands, such as `check`, are available too.
pub fn simulate_with<H: Handler, W: Workload>() -> ExitCode {
    registry::define::<W>();
    Program::of::<H>().main(simulate_or_run)
}

fn simulate_or_run(program: Program) -> ExitCode {
    let words: Vec<String> =
        std::env::args_os().skip(1).map(|word| word.display().to_string()).collect();
    let command = words.first().map_or("", String::as_str);
    let is_simulated = SimulateCommand::has_subcommand(command) && !has(&words, "--bin");
    if is_simulated { simulate_program(program) } else { workbench() }
}
