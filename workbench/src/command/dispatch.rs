//! The entry point of the `workbench` program: parses the command line and runs the chosen command.

use std::process::ExitCode;

use clap::Parser;
use runner::cluster::reaper;

use super::arguments::parse;
use super::assess::ProcessAssessArguments;
use super::challenges::ChallengesArguments;
use super::check::CheckArguments;
use super::compare::CompareArguments;
use super::diagram::DiagramArguments;
use super::exit::{HELP_WIDTH, exit, print_and_exit};
use super::new::NewArguments;
use super::process_sweep::{ProcessOutcomesArguments, ProcessSweepArguments};
use super::progress::ProgressArguments;
use super::prune::PruneArguments;
use super::remove::RemoveArguments;
use super::report::ReportArguments;
use super::shrink::ProcessShrinkArguments;
use super::test::TestArguments;
use super::trace::TraceArguments;
use super::watch::WatchArguments;

/// `make dist` sets `WORKBENCH_VERSION` to the crate's version plus the name of the release.
const VERSION: &str = match option_env!("WORKBENCH_VERSION") {
    Some(version) => version,
    None => env!("CARGO_PKG_VERSION"),
};

const AFTER_HELP: &str = "\
A node is a program in any language that speaks Maelstrom's protocol:
  workbench challenges                                    List the challenges
  workbench test   --challenge echo --bin ./echo.py       Judge one run
  workbench sweep  --challenge broadcast-3c --bin ./node  Try many seeds
  workbench shrink --challenge broadcast-3c --bin ./node  Minimise a failure
  workbench watch  --challenge broadcast-3c --bin ./node  Sweep on every change

Runs are stored in store/. Open store/index.html to browse them.

Virtual time, the lab and the commands compare, progress, new and remove need Rust and a clone of the repository. \
Everything else needs only this program.";

/// Runs Maelstrom nodes as a cluster, injects faults and checks the results.
#[derive(Parser)]
#[command(version = VERSION, after_help = AFTER_HELP, max_term_width = HELP_WIDTH)]
enum WorkbenchCommand {
    Challenges(ChallengesArguments),
    Test(Box<TestArguments>),
    Sweep(Box<ProcessSweepArguments>),
    Shrink(Box<ProcessShrinkArguments>),
    Watch(WatchArguments),
    Check(CheckArguments),
    Report(ReportArguments),
    Diagram(DiagramArguments),
    Trace(TraceArguments),
    Prune(PruneArguments),
    Compare(CompareArguments),
    Progress(ProgressArguments),
    New(NewArguments),
    Remove(RemoveArguments),
    #[command(hide = true)]
    Outcomes(Box<ProcessOutcomesArguments>),
    #[command(hide = true)]
    Assess(ProcessAssessArguments),
    /// Kills any node processes that remain after the workbench itself was killed
    #[command(name = reaper::ARGUMENT, hide = true)]
    Reap {
        /// The mark that identifies those processes
        mark: String,
    },
}

/// The `main` function of the `workbench` program.
pub fn workbench() -> ExitCode {
    match parse() {
        Ok(WorkbenchCommand::Test(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Sweep(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Shrink(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Outcomes(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Assess(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Challenges(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Check(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Compare(arguments)) => arguments.run(),
        Ok(WorkbenchCommand::Prune(arguments)) => print_and_exit(arguments.run()),
        Ok(WorkbenchCommand::Report(arguments)) => print_and_exit(arguments.run()),
        Ok(WorkbenchCommand::Diagram(arguments)) => print_and_exit(arguments.run()),
        Ok(WorkbenchCommand::Trace(arguments)) => print_and_exit(arguments.run()),
        Ok(WorkbenchCommand::Watch(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::Progress(arguments)) => exit(arguments.run()),
        Ok(WorkbenchCommand::New(arguments)) => print_and_exit(arguments.run()),
        Ok(WorkbenchCommand::Remove(arguments)) => print_and_exit(arguments.run()),
        Ok(WorkbenchCommand::Reap { mark }) => {
            reaper::main(&mark);
            ExitCode::SUCCESS
        }
        Err(status) => status,
    }
}
