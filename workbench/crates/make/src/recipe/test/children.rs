//! Runs the programs of `make test`, one at a time, until Ctrl-C.

use std::process::{Command, ExitStatus, Output};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use signal_hook::consts::SIGINT;

use crate::error::{INTERRUPTED, MakeError};

/// The terminal sends Ctrl-C to the running child too. This program outlives it, so that the child's last words come
/// before the shell's prompt.
pub(super) struct Children {
    is_interrupted: Arc<AtomicBool>,
}

impl Children {
    pub fn new() -> Result<Children, MakeError> {
        let is_interrupted = Arc::default();
        signal_hook::flag::register(SIGINT, Arc::clone(&is_interrupted))
            .map_err(MakeError::path("listen for", "Ctrl-C"))?;
        Ok(Children { is_interrupted })
    }

    /// Runs a program on this terminal.
    pub fn run(&self, command: &mut Command) -> Result<ExitStatus, MakeError> {
        self.check()?;
        let status = command.status().map_err(MakeError::path("run", command.get_program()))?;
        self.check()?;
        if status.code() == Some(INTERRUPTED.into()) {
            return Err(MakeError::Interrupted);
        }
        Ok(status)
    }

    /// Runs a program, and collects what it prints.
    pub fn output(&self, command: &mut Command) -> Result<Output, MakeError> {
        self.check()?;
        let output = command.output().map_err(MakeError::path("run", command.get_program()))?;
        self.check()?;
        Ok(output)
    }

    /// Fails after Ctrl-C.
    pub fn check(&self) -> Result<(), MakeError> {
        if self.is_interrupted.load(Ordering::Relaxed) {
            return Err(MakeError::Interrupted);
        }
        Ok(())
    }
}
