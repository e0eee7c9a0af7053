//! Gives a user's stage its next challenge, so that every command tests that one.

use super::detach::detach;
use super::manifest::Manifest;
use super::rule_tests::{RULE_TESTS, add_rule_tests, has_rule_tests};
use super::source::write;
use crate::course::Course;
use crate::error::MakeError;
use crate::workspace::{Workspace, set_challenge};

/// Writes `challenge` into the stage's `Cargo.toml`, and adds that challenge's rule tests. `just_passed` is the challenge
/// that the stage leaves behind, if it has passed one.
///
/// Returns a note that announces the edits, or `None` if the stage's flags refer to no challenge, and so can't be edited.
pub fn move_on(
    workspace: &Workspace,
    stage: &str,
    challenge: &str,
    just_passed: Option<&str>,
) -> Result<Option<String>, MakeError> {
    let root = workspace.root();
    if !set_challenge(root, stage, challenge)? {
        return Ok(None);
    }
    let own = workspace.stage_crate(stage);

    // The course already credits a stage with the steps that its challenge continues.
    if let Some(passed) = just_passed
        && Course::read(workspace)?.would_forget(passed, challenge)
    {
        let path = root.join(own.manifest());
        let mut manifest = Manifest::read(&path)?;
        manifest.add_passed(passed);
        write(&path, &manifest.to_string())?;
    }

    let had_rule_tests = has_rule_tests(root, &own);
    add_rule_tests(workspace, &own, challenge)?;

    let mut note =
        format!("Edited {}: every command now tests {challenge}.", own.manifest().display());
    if let Some(earlier) = workspace.lineage(stage).get(1) {
        note += &format!("\nTo go back, write $({earlier}) in its flags again.");
    }
    if !had_rule_tests && has_rule_tests(root, &own) {
        note += &format!("\nAdded its rule tests: {}", own.folder.join(RULE_TESTS).display());
    }

    // `workspace` was read before the edit, so these stages keep the earlier challenge.
    for other in workspace.own_stages() {
        if let Some(edit) = detach(workspace, other, stage)? {
            note += &format!("\n{edit}");
        }
    }
    Ok(Some(note))
}
