//! The calls of cargo that `make test` makes, apart from building a simulation.

use std::fs;
use std::process::Command;

use crate::build::cargo;
use crate::error::MakeError;
use crate::workspace::Workspace;

/// Filters for the tests of known-bad nodes that `make test` leaves to `make test-rest`.
const SLOW_TESTS: &str = "workbench/scripts/slow-tests.txt";

fn test(packages: &[&str]) -> Command {
    let mut command = cargo();
    command.args(["test", "--no-fail-fast"]);
    command.args(packages.iter().flat_map(|package| ["--package", package]));
    command
}

/// Tests `common`, with the libraries that `make run` has built.
pub(super) fn test_common() -> Command {
    let mut command = test(&["common", "shared-features"]);
    command.args(["--tests", "--profile", "debug"]);
    command
}

/// Tests the tutorial's top-level stages, and the known-bad nodes.
pub(super) fn test_top_level_stages(workspace: &Workspace) -> Result<Command, MakeError> {
    let slow_tests = fs::read_to_string(workspace.root().join(SLOW_TESTS))
        .map_err(MakeError::path("read", SLOW_TESTS))?;
    let mut stages = workspace.tutorial_crates();
    stages.retain(|stage| stage.folder.components().count() == 1);

    let mut command = test(&["verdict-tests"]);
    command.args(stages.iter().flat_map(|stage| ["--package", &stage.package]));
    command.args(["--test", "all", "--"]);
    command.args(slow_tests.lines().flat_map(|filter| ["--skip", filter]));
    Ok(command)
}

/// Builds a stage's `src/main.rs`, which its simulation doesn't include.
pub(super) fn build_node(package: &str) -> Command {
    let mut command = cargo();
    command.args(["build", "--quiet", "--package", package, "--bin", package]);
    // With the workbench's library, cargo plans the same dependencies as for the simulation, so none is compiled again.
    command.args(["--package", "workbench", "--lib", "--features", "allocator"]);
    command
}

/// The tests that a stage's author has written. Cargo can't run both kinds in one call without building the examples.
#[derive(Clone, Copy)]
pub(super) enum OwnTests {
    UnitAndIntegration,
    Doctests,
}

impl OwnTests {
    pub fn command(self, package: &str) -> Command {
        let mut command = test(&[package]);
        // With the simulation's profile, neither the stage nor its rule tests are compiled again.
        command.args(["--profile", "dev"]);
        match self {
            // The assessment has run the rule tests.
            OwnTests::UnitAndIntegration => {
                command.args(["--tests", "--", "--exact", "--skip", "no_rule_is_broken"])
            }
            OwnTests::Doctests => command.args(["--doc", "--"]),
        };
        // The test harness would hide the warnings of tests that pass, and keep some nodes' prints from the simulation.
        command.env("RUST_TEST_NOCAPTURE", "1");
        command
    }

    /// Prints a line for each test, and nothing else.
    pub fn listing(self, package: &str) -> Command {
        let mut command = self.command(package);
        command.args(["--list", "--format", "terse"]);
        command
    }
}
