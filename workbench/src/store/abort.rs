//! A simulated node that aborts or exits ends the whole process, which then can't store its run or sweep. It can only
//! write a sentence to a file that is already open, so that the folder doesn't look as if the user had killed it.

use std::fs::{self, File};

use world::error::Error;

use super::Store;

/// The file is empty unless a node has ended the process.
const ABORT: &str = ".abort";

impl Store {
    /// Prepares the folder for a simulation.
    pub(crate) fn record_abort(&self) -> Result<(), Error> {
        let path = self.path.join(ABORT);
        runner::system::record_abort_in(File::create(&path).map_err(Error::path("create", &path))?);
        Ok(())
    }

    /// How a simulated node has ended the process that was writing this folder, if one has.
    pub(crate) fn abort(&self) -> Option<String> {
        let text = fs::read_to_string(self.path.join(ABORT)).ok()?;
        text.lines().next().map(str::to_owned)
    }
}
