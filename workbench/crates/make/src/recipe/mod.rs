//! What each goal does.

mod context;
mod custom_workload;
mod debug;
mod diff;
mod flags;
mod maelstrom;
mod names;
mod processes;
mod puzzles;
mod runs;
mod stages;
mod test;

use std::process::Command;

pub use self::context::{Builder, Context};
pub use self::names::notes;
use self::names::with_canonical_names;
pub use self::test::run_tests;
use crate::build::Profile;
use crate::error::{MakeError, reject};
use crate::goal::{Goal, Variable};

/// The action that remains after a goal has been checked and its programs have been built.
#[derive(Debug)]
pub enum LastStep {
    /// Replace the running program with this one (`exec`).
    Start(Box<Command>),
    /// Print this text.
    Print(String),
    /// Call [`run_tests`].
    RunTests,
    /// The rest of the recipe is in the Makefile.
    Nothing,
}

/// Follows a goal's recipe up to its last step. Invalid arguments are rejected before anything is built.
pub fn follow(make: &Context) -> Result<LastStep, MakeError> {
    let make = &Context { asked: &with_canonical_names(make), ..*make };
    let start = |command| LastStep::Start(Box::new(command));
    let has_bin = make.asked.get(Variable::Bin).is_some();
    let needs_processes = || has_bin || custom_workload::is_borrowed(make);
    Ok(match make.asked.goal() {
        Goal::Run if make.is_for_maelstrom()? => start(maelstrom::run(make)?),
        Goal::Run => start(runs::run(make)?),
        Goal::Sweep if needs_processes() => start(processes::sweep(make)?),
        Goal::Shrink if needs_processes() => start(processes::search(make, &["shrink"])?),
        Goal::Watch if has_bin => start(processes::watch(make)?),
        Goal::Lab if puzzles::are_requested(make.asked) => start(puzzles::serve(make)?),
        Goal::Simulate => start(runs::simulate(make, &["test"], Profile::Dev)?),
        Goal::Debug => start(debug::debug(make)?),
        Goal::Sweep => start(runs::sweep(make)?),
        Goal::Shrink => start(runs::simulate(make, &["shrink"], Profile::Dev)?),
        Goal::Watch | Goal::Lab => start(runs::watch(make)?),
        Goal::Compare => start(runs::compare(make)?),
        Goal::Progress => start(runs::progress(make)?),
        Goal::Report => start(report(make)?),
        Goal::Prune => start(prune(make)?),
        Goal::Diff => LastStep::Print(diff::diff(make)?),
        Goal::New => LastStep::Print(stages::new(make)?),
        Goal::Remove => LastStep::Print(stages::remove(make)?),
        Goal::Test => test::check(make).map(|()| LastStep::RunTests)?,
        Goal::TestBrowser
        | Goal::BookServe
        | Goal::BenchSweeps
        | Goal::Fuzz
        | Goal::Soak
        | Goal::Other => LastStep::Nothing,
    })
}

/// A note for a run whose checker comes from another stage.
pub fn borrowing_note(make: &Context) -> Option<String> {
    custom_workload::note(&Context { asked: &with_canonical_names(make), ..*make })
}

fn report(make: &Context) -> Result<Command, MakeError> {
    let (mut command, _) = make.workbench(&[])?;
    command.args(["report", "--open"]);
    Ok(command)
}

/// The command for `make prune`. To avoid a build, it runs whichever program was built last: the workbench or a
/// simulation. Both have a `prune` subcommand.
fn prune(make: &Context) -> Result<Command, MakeError> {
    if !make.workspace.root().join("store").is_dir() {
        return reject("there is no store/ folder: no run has been stored here");
    }
    let mut command = match make.builder.last_built() {
        Some(program) => Command::new(program),
        None => make.workbench(&[])?.0,
    };
    command.args(["prune", "--keep", make.asked.get_or(Variable::Keep, "20")]);
    Ok(command)
}
