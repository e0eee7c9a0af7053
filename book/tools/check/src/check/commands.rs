//! Checks that the targets and stages in a page's `make` commands exist.

use std::collections::BTreeSet;

use workbench_make::{Goal, Invocation, Variable, Workspace};

use crate::page::{Fault, Part};
use crate::repository::Repository;

/// Returns the problems with the commands in a page's `sh` blocks. `earlier` is the text of the preceding pages.
///
/// A stage also counts as existing if an earlier `make new` command in the book creates it.
pub fn faults(parts: &[Part], earlier: &str, repository: &Repository) -> Vec<Fault> {
    let makefile = repository.read("Makefile").unwrap_or_default().replace("\\\n", " ");
    let phony = makefile.lines().find_map(|line| line.strip_prefix(".PHONY:"));
    let targets: Vec<&str> = phony.unwrap_or_default().split_whitespace().collect();
    let workspace = Workspace::read(&repository.root);
    let stages = workspace.as_ref().map(Workspace::challenge_names).unwrap_or_default();
    let solutions = workspace.iter().flat_map(Workspace::solutions).flatten();
    let solutions: BTreeSet<String> = solutions.map(|solution| solution.name).collect();
    let mut own: BTreeSet<String> = earlier.lines().filter_map(new_stage).collect();

    let mut faults = Vec::new();
    for (line, command) in commands(parts) {
        own.extend(new_stage(command));
        let Some(command) = Invocation::read(command) else { continue };
        let mut words = command.other_words().iter().map(String::as_str);
        let target = match command.goal() {
            Goal::Other => words.find(|word| !word.contains('=') && !word.starts_with('-')),
            goal => Some(goal.name()),
        };
        if let Some(target) = target.filter(|target| !targets.contains(target)) {
            faults.push((line, format!("the Makefile has no target `{target}` (see its .PHONY)")));
        }
        for variable in [Variable::Stage, Variable::Challenge, Variable::From] {
            let Some(value) = command.get(variable) else { continue };
            let is_commit = command.goal() == Goal::BenchSweeps;
            let is_solution = solutions.contains(value)
                && matches!(
                    (command.goal(), variable),
                    (Goal::New, Variable::From) | (Goal::Diff, _)
                );
            if !is_commit && !is_solution && !stages.contains(&value) && !own.contains(value) {
                let (name, stages) = (variable.name(), stages.join(", "));
                faults.push((
                    line,
                    format!("{name}={value}: there is no such stage. There are: {stages}"),
                ));
            }
        }
    }
    faults
}

/// The stage that a command creates, if it is a `make new` command.
fn new_stage(command: &str) -> Option<String> {
    let new = Invocation::read(command.trim()).filter(|command| command.goal() == Goal::New)?;
    new.get(Variable::Stage).map(str::to_owned)
}

/// The lines in `sh` blocks that start with `make`, with their line numbers.
fn commands(parts: &[Part]) -> Vec<(usize, &str)> {
    let mut commands = Vec::new();
    let mut shell = false;
    for part in parts {
        let Part::Line { line, text, code: true } = part else { continue };
        let text = text.trim();
        if text.starts_with("```") {
            // A closing fence names no language, so it resets `shell`.
            shell = text.trim_start_matches('`') == "sh";
        } else if shell && (text == "make" || text.starts_with("make ")) {
            commands.push((*line, text));
        }
    }
    commands
}
