//! What is watched: a stage, which is built and simulated, or a program, which runs as real processes.

use std::path::{Path, PathBuf};

use tokio::process::Command;
use world::text::{joined, quoted};

use super::changes::FileChanges;
use super::program::WatchedProgram;
use crate::command::stage_program::{StageProgram, stage_crate};

/// The folder that every stage of the tutorial is built from, besides its own.
const COMMON: &str = "common";

/// Where the runs of a stage's last round are. Every round empties its stage's folder there. (In `store/`, Maelstrom's
/// start page would read the stage's name as a time, and fail.)
pub(super) const STORE: &str = "target/watch";

/// The nodes that `watch` tests.
#[derive(Debug)]
pub enum WatchSubject {
    Stage(StageProgram),
    Program(WatchedProgram),
}

impl WatchSubject {
    /// What the page and the terminal call it.
    pub fn name(&self) -> String {
        match self {
            WatchSubject::Stage(program) => program.stage.clone(),
            WatchSubject::Program(program) => program.name(),
        }
    }

    /// Where a round stores the run that it shows.
    pub fn store(&self) -> PathBuf {
        match self {
            WatchSubject::Stage(program) => Path::new(STORE).join(&program.stage),
            WatchSubject::Program(program) => program.store(),
        }
    }

    /// The command `outcomes`, `shrink` or `test` with these flags.
    pub fn command(&self, name: &str, flags: &[String]) -> Command {
        match self {
            WatchSubject::Stage(program) => program.command(name, flags),
            WatchSubject::Program(program) => program.command(name, flags),
        }
    }

    /// Starts to watch its files. Also says when a round starts: `after every save in echo/ and common/`.
    pub fn watch(&self) -> (FileChanges, String) {
        match self {
            WatchSubject::Stage(program) => {
                let folder = stage_crate(&program.stage).folder.display().to_string();
                let mut folders = vec![folder.as_str(), COMMON];
                folders.retain(|folder| Path::new(folder).is_dir());
                let when = format!("after every save in {}/", folders.join("/ and "));
                (FileChanges::of_stage(&folders, &program.simulate), when)
            }
            WatchSubject::Program(program) => {
                let paths = program.paths();
                let existing = paths.iter().filter(|path| path.exists());
                let names = joined(existing.map(|path| quoted(path.display())), "or");
                let names = if names.is_empty() { program.name() } else { names };
                (FileChanges::of_paths(paths), format!("after every change to {names}"))
            }
        }
    }
}
