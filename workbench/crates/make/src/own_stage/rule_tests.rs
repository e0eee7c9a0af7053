//! A stage's *rule tests*: a test program that checks the rules of a chapter. The book supplies its contents.

use std::path::Path;
use std::process::Command;

use super::manifest::Manifest;
use super::name::crate_name;
use super::source::{read, rename, write};
use crate::build::cargo;
use crate::error::MakeError;
use crate::workspace::{StageCrate, Workspace};

pub(super) const RULE_TESTS: &str = "tests/rules.rs";

/// The library that the tests call.
const LIBRARY: &str = "book-rules";

/// The environment variable that tells the tests which challenge the stage faces.
pub const CHALLENGE_VARIABLE: &str = "WORKBENCH_RULES_OF";

/// Whether the stage has a file of rule tests.
pub fn has_rule_tests(root: &Path, stage: &StageCrate) -> bool {
    root.join(&stage.folder).join(RULE_TESTS).is_file()
}

/// The tutorial's stage that has the rule tests of a challenge, if there are any. A user's stage may pass on a challenge
/// as its own, but it may have deleted the tests.
pub(super) fn rule_test_supplier(workspace: &Workspace, challenge: &str) -> Option<StageCrate> {
    let own_stages = workspace.own_stages();
    let mut lineage = workspace.lineage(challenge).into_iter();
    let supplier = workspace.stage_crate(lineage.find(|name| !own_stages.contains(name))?);
    has_rule_tests(workspace.root(), &supplier).then_some(supplier)
}

/// Gives a user's stage the rule tests of a challenge, if it has any. Deleting them opts out of only one challenge.
pub(super) fn add_rule_tests(
    workspace: &Workspace,
    stage: &StageCrate,
    challenge: &str,
) -> Result<(), MakeError> {
    let root = workspace.root();
    let Some(supplier) = rule_test_supplier(workspace, challenge) else { return Ok(()) };
    if has_rule_tests(root, stage) {
        return Ok(());
    }
    let mut manifest = Manifest::read(&root.join(stage.manifest()))?;
    manifest.add_dependency("dev-dependencies", LIBRARY);
    let tests = read(&root.join(&supplier.folder).join(RULE_TESTS))?;
    let tests = rename(&tests, &crate_name(&supplier.package), &crate_name(&stage.package));
    write(&root.join(&stage.folder).join(RULE_TESTS), &tests)?;
    write(&root.join(stage.manifest()), &manifest.to_string())
}

/// The cargo command that tests a stage against the rules of a challenge, or `None` if the stage has no rule tests.
pub fn rule_test_command(root: &Path, stage: &StageCrate, challenge: &str) -> Option<Command> {
    let mut command = cargo();
    command.args(["test", "--package", &stage.package, "--test", "rules"]);
    // With the simulation's profile, the stage isn't compiled again.
    command.args(["--profile", "dev"]);
    command.env(CHALLENGE_VARIABLE, challenge).env("RUST_TEST_NOCAPTURE", "1");
    has_rule_tests(root, stage).then_some(command)
}
