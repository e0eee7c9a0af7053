//! `workbench shrink`: finds the smallest failing run of a program.

use clap::Args;
use world::error::Error;

/// Finds the smallest failing run
#[derive(Args)]
#[non_exhaustive]
pub struct ProcessShrinkArguments {}

impl ProcessShrinkArguments {
    /// Returns the exit status.
    pub fn run(self) -> Result<u8, Error> {
        Err(Error::Asked("this command is not available yet".into()))
    }
}
