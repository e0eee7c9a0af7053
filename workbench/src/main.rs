//! The `workbench` command: `workbench test …`, with Maelstrom's own flags.

use std::process::ExitCode;

use clap::Parser;
use runner::cluster::reaper;
use workbench::command::arguments::parse;
use workbench::command::challenges::ChallengesArguments;
use workbench::command::check::CheckArguments;
use workbench::command::compare::CompareArguments;
use workbench::command::diagram::DiagramArguments;
use workbench::command::exit::{HELP_WIDTH, exit, print_and_exit};
use workbench::command::new::NewArguments;
use workbench::command::process_shrink::ProcessShrinkArguments;
use workbench::command::process_sweep::{ProcessOutcomesArguments, ProcessSweepArguments};
use workbench::command::progress::ProgressArguments;
use workbench::command::prune::PruneArguments;
use workbench::command::remove::RemoveArguments;
use workbench::command::report::ReportArguments;
use workbench::command::test::TestArguments;
use workbench::command::trace::TraceArguments;
use workbench::command::watch::WatchArguments;

/// `make dist` adds the release to the crate's version.
const VERSION: &str = match option_env!("WORKBENCH_VERSION") {
    Some(version) => version,
    None => env!("CARGO_PKG_VERSION"),
};

const AFTER_HELP: &str = "\
Nodes can be in any language:
  workbench test -w echo --bin ./echo.py --time-limit 10

You don't need Rust for that: each release includes this program for Linux and macOS. \
The commands compare, watch, progress, new and remove work on Rust stages, in a clone of the repository.";

/// Runs Maelstrom nodes as a cluster, injects faults and checks the results.
#[derive(Parser)]
#[command(version = VERSION, after_help = AFTER_HELP, max_term_width = HELP_WIDTH)]
enum Command {
    Test(Box<TestArguments>),
    Sweep(Box<ProcessSweepArguments>),
    Shrink(Box<ProcessShrinkArguments>),
    Watch(WatchArguments),
    Challenges(ChallengesArguments),
    Check(CheckArguments),
    Compare(CompareArguments),
    Prune(PruneArguments),
    Report(ReportArguments),
    Diagram(DiagramArguments),
    Trace(TraceArguments),
    Progress(ProgressArguments),
    New(NewArguments),
    Remove(RemoveArguments),
    #[command(hide = true)]
    Outcomes(Box<ProcessOutcomesArguments>),
    /// Kills the nodes of a workbench that was killed
    #[command(name = reaper::ARGUMENT, hide = true)]
    Reap {
        /// The mark of its nodes
        mark: String,
    },
}

fn main() -> ExitCode {
    match parse() {
        Ok(Command::Test(arguments)) => exit(arguments.run()),
        Ok(Command::Sweep(arguments)) => exit(arguments.run()),
        Ok(Command::Shrink(arguments)) => exit(arguments.run()),
        Ok(Command::Outcomes(arguments)) => exit(arguments.run()),
        Ok(Command::Challenges(arguments)) => exit(arguments.run()),
        Ok(Command::Check(arguments)) => exit(arguments.run()),
        Ok(Command::Compare(arguments)) => arguments.run(),
        Ok(Command::Prune(arguments)) => print_and_exit(arguments.run()),
        Ok(Command::Report(arguments)) => print_and_exit(arguments.run()),
        Ok(Command::Diagram(arguments)) => print_and_exit(arguments.run()),
        Ok(Command::Trace(arguments)) => print_and_exit(arguments.run()),
        Ok(Command::Watch(arguments)) => exit(arguments.run()),
        Ok(Command::Progress(arguments)) => exit(arguments.run()),
        Ok(Command::New(arguments)) => print_and_exit(arguments.run()),
        Ok(Command::Remove(arguments)) => print_and_exit(arguments.run()),
        Ok(Command::Reap { mark }) => {
            reaper::main(&mark);
            ExitCode::SUCCESS
        }
        Err(status) => status,
    }
}
