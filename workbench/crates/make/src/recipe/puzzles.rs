//! Serves the book's puzzles. `make lab` does this if the user names no stage.

use std::process::Command;

use super::context::Context;
use super::runs::page_flags;
use crate::build::Build;
use crate::error::{MakeError, reject};
use crate::goal::{Goal, Variable};
use crate::invocation::Invocation;

const PACKAGE: &str = "book-puzzles";

/// Whether `make lab` should open the puzzles: either `PUZZLE=` is set, or no stage-specific variable is set.
pub(super) fn are_requested(lab: &Invocation) -> bool {
    lab.get(Variable::Puzzle).is_some() || stage_variable(lab).is_none()
}

pub(super) fn serve(make: &Context) -> Result<Command, MakeError> {
    if let Some(variable) = stage_variable(make.asked) {
        let name = variable.name();
        return reject(&format!(
            "{name}= has no effect with PUZZLE=: a puzzle has its own server and flags"
        ));
    }
    let folder = make.builder.build(&Build::programs(&[PACKAGE]))?;
    let mut command = Command::new(folder.join("puzzles"));
    command.args(page_flags(make.asked)).args(make.asked.get(Variable::Puzzle));
    Ok(command)
}

/// Finds a variable that the user set, but that makes sense only for a stage.
fn stage_variable(lab: &Invocation) -> Option<Variable> {
    let is_for_page =
        |variable| matches!(variable, Variable::Puzzle | Variable::Port | Variable::AllowedHost);
    let mut variables = Goal::Lab.takes().iter().copied();
    variables.find(|&variable| !is_for_page(variable) && lab.get(variable).is_some())
}
