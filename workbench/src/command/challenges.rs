//! `workbench challenges`: lists the built-in challenges.

use clap::Args;
use world::error::Error;

/// Lists the challenges
#[derive(Args)]
#[non_exhaustive]
pub struct ChallengesArguments {}

impl ChallengesArguments {
    /// Returns the exit status.
    pub fn run(self) -> Result<u8, Error> {
        Err(Error::Asked("this command is not available yet".into()))
    }
}
