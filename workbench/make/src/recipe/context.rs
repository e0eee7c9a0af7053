//! What a recipe works with: the variables, checked against the workspace, and a way to build.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::build::Build;
use crate::error::{MakeError, one_of, refuse};
use crate::goal::Variable::{Bench, Bin, Challenge, From, Stage};
use crate::invocation::Invocation;
use crate::workspace::Workspace;

/// Cargo, or what takes its place in a test.
pub trait Builder {
    /// Builds, and gives the folder of the programs.
    fn build(&self, build: &Build) -> Result<PathBuf, MakeError>;

    /// Builds the fastest simulation of a stage for a sweep with these flags, and gives its folder.
    fn build_for_long_sweep(&self, stage: &str, flags: &[String]) -> Result<PathBuf, MakeError>;

    /// The workbench or the simulation that was built last.
    fn last_built(&self) -> Option<PathBuf>;

    /// Makes `Cargo.lock` list the stages that there are now. If it fails, it says why, and the next build catches up.
    fn update_lock(&self);
}

/// What a recipe works with.
pub struct Context<'a> {
    /// The goal and its variables.
    pub asked: &'a Invocation,
    /// The words that the shell has made of `FLAGS=`.
    pub more_flags: &'a [String],
    /// The folder in which the command was typed. Under `make -C`, that is not the workspace.
    pub typed_in: &'a Path,
    /// The stages and challenges.
    pub workspace: &'a Workspace,
    /// What builds programs.
    pub builder: &'a dyn Builder,
}

/// What `make run` starts as nodes.
pub(super) enum NodeProgram<'a> {
    OfStage(&'a str),
    At(PathBuf),
}

impl Context<'_> {
    pub(super) fn stage(&self) -> Result<&str, MakeError> {
        one_of(Stage.name(), self.asked.get(Stage), "stage", &self.workspace.stages())
    }

    /// The stage that `FROM=` names, or else the one before.
    pub(super) fn other_stage(&self) -> Result<&str, MakeError> {
        match self.asked.get(From) {
            None => self.workspace.stage_before(self.stage()?),
            named => one_of(From.name(), named, "stage", &self.workspace.stages()),
        }
    }

    /// The challenge that is named, or else the stage's own.
    pub(super) fn challenge(&self) -> Result<&str, MakeError> {
        let name = self.asked.get(Challenge).or(self.asked.get(Stage));
        one_of(Challenge.name(), name, "challenge", &self.workspace.challenge_names())
    }

    pub(super) fn is_for_maelstrom(&self) -> Result<bool, MakeError> {
        let name = self.asked.get(Bench).or(Some("workbench"));
        Ok(one_of(Bench.name(), name, "bench", &["workbench", "maelstrom"])? == "maelstrom")
    }

    /// A relative `BIN=` is looked for where it was typed, and then in the workspace.
    pub(super) fn node(&self) -> Result<NodeProgram<'_>, MakeError> {
        let Some(path) = self.asked.get(Bin) else { return self.stage().map(NodeProgram::OfStage) };
        if self.asked.get(Stage).is_some() {
            return refuse("BIN= takes the place of MODULE=: set one of them");
        }
        let folder =
            if self.typed_in.join(path).exists() { self.typed_in } else { self.workspace.root() };
        let here = std::env::current_dir().map_err(MakeError::path("find", path))?;
        Ok(NodeProgram::At(here.join(folder).join(path)))
    }

    /// Builds the workbench, with the nodes of these stages. Gives a call of it, and the folder that they are in.
    pub(super) fn workbench(&self, stages: &[&str]) -> Result<(Command, PathBuf), MakeError> {
        let folder = self.builder.build(&Build::programs(&[&["workbench"], stages].concat()))?;
        Ok((Command::new(folder.join("workbench")), folder))
    }
}
