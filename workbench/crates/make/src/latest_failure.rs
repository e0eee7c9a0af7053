//! Remembers each stage's latest failing run for `make debug`, as the `make simulate` command that reproduces it.

use std::fs;
use std::path::Path;

use crate::goal::{Goal, Variable};
use crate::invocation::Invocation;

const FOLDER: &str = "target/failures";

/// Records the command of a failing run, if it is a `make simulate`. Errors are ignored, because no verdict depends on this.
pub fn remember(command: &str) {
    let Some(simulate) = simulation(command) else { return };
    if let Some(stage) = simulate.get(Variable::Stage)
        && Path::new("Makefile").exists()
    {
        let _ = fs::create_dir_all(FOLDER)
            .and_then(|()| fs::write(Path::new(FOLDER).join(stage), command));
    }
}

/// Forgets the stage's run, because its latest failure is of another kind.
pub fn forget(stage: &str) {
    let _ = fs::remove_file(Path::new(FOLDER).join(stage));
}

/// A line with the `make debug` for the same run as `command`. It is empty unless that is a `make simulate`.
pub fn debugging_advice(command: &str) -> String {
    debugging_advice_at(command, "")
}

/// Like [`debugging_advice`], with a `moment` at which to stop, such as `n1@2.392`. An empty moment is omitted.
pub fn debugging_advice_at(command: &str, moment: &str) -> String {
    let Some(simulate) = simulation(command) else { return String::new() };
    format!("To debug it: {}\n", simulate.with_goal(Goal::Debug).with(Variable::At, moment))
}

pub(crate) fn read(root: &Path, stage: &str) -> Option<Invocation> {
    simulation(&fs::read_to_string(root.join(FOLDER).join(stage)).ok()?)
}

fn simulation(command: &str) -> Option<Invocation> {
    Invocation::read(command).filter(|make| make.goal() == Goal::Simulate)
}
