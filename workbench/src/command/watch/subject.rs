//! What is watched: a stage, which is built and simulated, or a program, which runs as real processes.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use runner::cluster::program::NodeCommand;
use tokio::process::Command;
use workbench_make::Goal;
use workbench_make::shell::quoted;
use world::error::Error;
use world::text::joined;

use super::changes::FileChanges;
use super::kept_scenario::KeptScenario;
use super::program::WatchedProgram;
use crate::assessment::Tester;
use crate::command::shared::shrinking::{make_scenario_command, shrink_scenario_command};
use crate::command::subprocess::stage_program::{StageProgram, stage_crate};
use crate::options::Options;
use crate::store::lock::Lock;

/// The crate that every stage depends on.
const COMMON: &str = "common";

/// Holds the latest runs of each watched stage, as in `target/watch/echo`. They can't go into `store/`, because
/// Maelstrom's start page breaks unless every run's folder in `store/` is named with a timestamp.
pub(super) const STORE: &str = "target/watch";

/// The folder in a stage that holds the user's own scenarios.
pub(super) const EXPERIMENTS: &str = "experiments";

#[derive(Debug)]
pub enum WatchSubject {
    Stage(StageProgram),
    Program(WatchedProgram),
}

impl WatchSubject {
    /// The name to show on the page and in the terminal.
    pub fn name(&self) -> String {
        match self {
            WatchSubject::Stage(program) => program.stage.clone(),
            WatchSubject::Program(watched) => watched.program.name(),
        }
    }

    /// The folder for the run that `watch` shows after each change.
    pub fn store(&self) -> PathBuf {
        match self {
            WatchSubject::Stage(program) => Path::new(STORE).join(&program.stage),
            WatchSubject::Program(watched) => watched.program.store(),
        }
    }

    /// Claims the subject's files until the result is dropped. Fails if another `watch` has them, because the two would
    /// delete and show each other's runs. A program needs no lock, since each `watch` gives it a new folder.
    pub fn lock(&self) -> Result<Option<Lock>, Error> {
        let WatchSubject::Stage(StageProgram { stage, .. }) = self else { return Ok(None) };
        let name = stage.replace('/', "-");
        let path = Path::new(STORE).join(format!(".{name}.lock"));
        fs::create_dir_all(STORE).map_err(Error::path("create", STORE))?;
        File::create(&path).map_err(Error::path("create", &path))?;
        match Lock::try_alone(&path) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => Err(Error::Usage(format!(
                "{stage} is already being watched, in another terminal. Use that page, which has the lab too, or \
                 stop that command with Ctrl-C"
            ))),
            // Some file systems don't support locks.
            locked => Ok(locked.ok()),
        }
    }

    /// Builds the command line for a subcommand. `name` is `outcomes`, `shrink` or `test`.
    pub fn command(&self, name: &str, flags: &[String]) -> Command {
        match self {
            WatchSubject::Stage(program) => program.command(name, flags),
            WatchSubject::Program(watched) => watched.program.command(name, flags),
        }
    }

    /// The command that runs the [kept scenario](WatchSubject::kept_scenario).
    pub fn scenario_command(&self, flags: &[String]) -> String {
        let kept = self.kept_scenario().path.to_string_lossy().into_owned();
        let make =
            parse(flags).and_then(|options| make_scenario_command(&kept, &options, self.node()));
        make.map_or_else(|| self.test_command(&["--scenario", &kept]), |make| make.to_string())
    }

    /// The command that shrinks the kept scenario further.
    pub fn shrink_command(&self, flags: &[String]) -> Option<String> {
        let (scenario, options) = (self.kept_scenario().path, parse(flags)?);
        if let Some(node) = self.node() {
            return Some(shrink_scenario_command(&scenario, &options, node));
        }
        let simulate = make_scenario_command(&scenario.to_string_lossy(), &options, None)?;
        Some(simulate.with_goal(Goal::Shrink).to_string())
    }

    pub fn kept_scenario(&self) -> KeptScenario {
        let store = self.store();
        match self {
            WatchSubject::Stage(program) => KeptScenario {
                path: store.with_file_name(format!("{}.toml", program.stage)),
                edits: stage_crate(&program.stage).folder.join(EXPERIMENTS),
            },
            WatchSubject::Program(_) => KeptScenario {
                path: store.with_file_name("smallest.toml"),
                edits: store.with_file_name(""),
            },
        }
    }

    /// The `test` command with these flags, as a person would type it.
    pub fn test_command(&self, flags: &[&str]) -> String {
        match self {
            WatchSubject::Stage(program) => program.test_command(flags),
            WatchSubject::Program(watched) => watched.program.test_command(flags),
        }
    }

    fn node(&self) -> Option<&NodeCommand> {
        match self {
            WatchSubject::Stage(_) => None,
            WatchSubject::Program(watched) => Some(&watched.program.node),
        }
    }

    /// Starts to watch the subject's files. Also returns a phrase that tells the user when the tests rerun, such as
    /// `after every save in echo/ and common/`.
    pub fn watch(&self) -> (FileChanges, String) {
        match self {
            WatchSubject::Stage(program) => {
                let folder = stage_crate(&program.stage).folder.display().to_string();
                let mut folders = vec![folder.as_str(), COMMON];
                folders.retain(|folder| Path::new(folder).is_dir());
                let when = format!("after every save in {}/", folders.join("/ and "));
                (FileChanges::of_stage(&folders, &program.simulate), when)
            }
            WatchSubject::Program(watched) => {
                let paths = watched.paths();
                let existing = paths.iter().filter(|path| path.exists());
                let names = joined(existing.map(|path| quoted(path.display())), "or");
                let names = if names.is_empty() { self.name() } else { names };
                let folders = watched.script_folders();
                let scripts = if folders.is_empty() { "" } else { ", or to a script nearby" };
                let changes = FileChanges::of_program(watched.candidates(), paths, folders);
                (changes, format!("after every change to {names}{scripts}"))
            }
        }
    }
}

fn parse(flags: &[String]) -> Option<Options> {
    Options::parse(flags.iter().map(String::as_str)).ok()
}
