//! Which stages a command's variables mean, and notes that say so if it may surprise the user.

use super::context::Context;
use crate::course::Course;
use crate::goal::{Goal, Variable};
use crate::invocation::Invocation;
use crate::own_stage::outdated_checker;
use crate::workspace::Workspace;

/// Normalises the stage and challenge names in the command. For example, `book/stages/counter` becomes `counter`.
pub(super) fn with_canonical_names(make: &Context) -> Invocation {
    let mut asked = make.asked.clone();
    for variable in [Variable::Stage, Variable::From, Variable::Challenge] {
        let is_new_name = variable == Variable::Stage && asked.goal() == Goal::New;
        if let Some(typed) = make.asked.get(variable).filter(|_| !is_new_name) {
            let name = match existing_stages(asked.goal()).contains(&variable) {
                true => stage_meant_by(make.workspace, typed),
                false => make.workspace.canonical_name(typed),
            };
            asked = asked.with(variable, &name);
        }
    }
    asked
}

/// The variables in which another stage may substitute for a missing one. Nothing is ever removed in another's place.
fn existing_stages(goal: Goal) -> &'static [Variable] {
    match goal {
        Goal::New => &[Variable::From],
        Goal::Remove => &[],
        _ => &[Variable::Stage, Variable::From],
    }
}

/// The stage that a typed name means. The book's commands keep working for a reader who has kept a stage in
/// `make watch`, and so has never created the stage that they name.
fn stage_meant_by(workspace: &Workspace, typed: &str) -> String {
    substitute(workspace, typed).unwrap_or_else(|| workspace.canonical_name(typed))
}

fn substitute(workspace: &Workspace, typed: &str) -> Option<String> {
    Course::read(workspace).ok()?.substitute_for(typed).map(str::to_owned)
}

/// Notes on what the command's variables mean, if that may surprise the user.
pub fn notes(asked: &Invocation, workspace: &Workspace) -> Vec<String> {
    let mut notes = notes_on_namesakes(asked, workspace);
    for variable in existing_stages(asked.goal()) {
        if let Some(typed) = asked.get(*variable)
            && let Some(stage) = substitute(workspace, typed)
        {
            let name = variable.name();
            notes.push(format!(
                "There is no {typed}, so {name}= means {stage}, your stage for that chapter."
            ));
        }
    }
    notes.extend(note_on_checker(asked, workspace));
    notes
}

/// Says that a run is judged by an outdated copy of a checker. `make watch` and `make test` say so with their verdict.
fn note_on_checker(asked: &Invocation, workspace: &Workspace) -> Option<String> {
    if !matches!(
        asked.goal(),
        Goal::Run | Goal::Simulate | Goal::Debug | Goal::Sweep | Goal::Shrink | Goal::Compare
    ) {
        return None;
    }
    let stage = stage_meant_by(workspace, asked.get(Variable::Stage)?);
    let challenge = workspace.canonical_name(asked.get(Variable::Challenge).unwrap_or(&stage));
    Some(outdated_checker(workspace, &stage, &challenge)?.to_string())
}

/// A note for each variable that names a stage of the user, although it may be meant for the tutorial's namesake.
fn notes_on_namesakes(asked: &Invocation, workspace: &Workspace) -> Vec<String> {
    let ambiguous = match asked.goal() {
        Goal::New => &[Variable::From][..],
        _ => &[Variable::From, Variable::Challenge],
    };
    let note = |&variable: &Variable| {
        let (name, value) = (variable.name(), asked.get(variable)?);
        let ours = workspace.shadowed(value)?;
        Some(format!(
            "{name}={value} means your own stage. For the tutorial's, write {name}={ours}."
        ))
    };
    ambiguous.iter().filter_map(note).collect()
}
