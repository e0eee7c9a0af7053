//! Starts programs in a controlled environment, for tests that read their output.

use std::ffi::OsStr;
use std::process::{Command, Stdio};

/// The `workbench` that cargo has built.
pub fn workbench() -> Command {
    isolated(env!("CARGO_BIN_EXE_workbench"))
}

/// The seed of runs for which a test doesn't choose one. `make soak` varies it.
pub fn default_seed() -> String {
    std::env::var("WORKBENCH_SEED").unwrap_or_else(|_| "1".to_owned())
}

/// A command whose output doesn't depend on a random seed, or on the user's terminal.
pub fn isolated(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env("WORKBENCH_SEED", default_seed());
    command.stdin(Stdio::null());
    for variable in ["NO_COLOR", "CLICOLOR", "CLICOLOR_FORCE", "COLUMNS", "LINES"] {
        command.env_remove(variable);
    }
    command
}
