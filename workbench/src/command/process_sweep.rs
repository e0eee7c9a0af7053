//! `workbench sweep`: runs a program with many seeds.

use clap::Args;
use world::error::Error;

/// Runs a program with many seeds
#[derive(Args)]
#[non_exhaustive]
pub struct ProcessSweepArguments {}

impl ProcessSweepArguments {
    /// Returns the exit status.
    pub fn run(self) -> Result<u8, Error> {
        Err(Error::Asked("this command is not available yet".into()))
    }
}

/// Prints the outcome of each seed
#[derive(Args)]
#[non_exhaustive]
pub struct ProcessOutcomesArguments {}

impl ProcessOutcomesArguments {
    /// Returns the exit status.
    pub fn run(self) -> Result<u8, Error> {
        Err(Error::Asked("this command is not available yet".into()))
    }
}
