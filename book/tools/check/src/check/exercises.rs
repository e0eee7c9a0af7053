//! Checks that a reader who solves an exercise without unfolding its solution leaves our stages unchanged.

use super::{line_of, section};
use crate::page::Fault;

/// Finds the exercises whose solution edits one of our stages, but whose open text neither copies nor restores it.
pub fn faults(text: &str) -> Vec<Fault> {
    let mut faults = Vec::new();
    // Each exercise starts with its title in bold.
    for exercise in section(text, "## Exercise").unwrap_or_default().split("\n\n**").skip(1) {
        let Some((task, solution)) = exercise.split_once("<details>") else { continue };
        let protects_our_stage = task.contains("make new") || task.contains("git restore");
        if solution.contains("git restore") && !protects_our_stage {
            let first_line = format!("**{}", task.lines().next().unwrap_or_default());
            let advice = "only the solution undoes this exercise: add `make new` or `git restore` to its task";
            faults.push((line_of(text, &first_line), advice.to_owned()));
        }
    }
    faults
}
