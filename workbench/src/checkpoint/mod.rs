//! A *checkpoint* is a scenario that a server must pass to meet a challenge. It is either a step on the way, or a final
//! test, and says which: `checkpoint = "final"`.
//!
//! A challenge's checkpoints are the files in `workbench/checkpoints/CHALLENGE`, in the order of the numbers that start
//! their names. Outside a clone of the repository, the workbench uses its built-in copies.

mod built_in;

use std::fs::File;
use std::path::{Path, PathBuf};
use std::{env, fs, process};

use common::Mutex;
use serde::Deserialize;
use world::encoding::read_text;
use world::error::Error;
use world::plan::scenario::{CHECKPOINT, DEPENDS_ON, ScenarioFile};

use self::built_in::BUILT_IN;
use crate::challenge::challenges_file;

/// In a simulation, a checkpoint is reached if the seeds from 1 to this number are valid. Each seed gives the nodes
/// other random numbers, and costs almost nothing.
pub const SEEDS: u64 = 10;

/// When a checkpoint runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckpointKind {
    /// A partly written server can pass it, so it runs before the sweep. This is the default.
    Step,
    /// It tests a corner case, so it runs after the sweep. Otherwise, it would report every common mistake.
    Final,
}

/// What a checkpoint's outcome depends on, apart from the server's correctness.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Dependency {
    /// Which node is elected. For example, killing `n0` tests a failover only if `n0` is the leader.
    Election,
    /// Exactly these steps. With fewer or closer steps, a correct server could fail too.
    Timing,
}

/// One of a challenge's scenarios.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpoint {
    /// The scenario's file.
    pub path: PathBuf,
    /// The file's name in words: `first step` for `1-first-step.toml`.
    pub name: String,
    /// The comment at the top of the file, which says what happens and what is required.
    pub description: String,
    /// When it runs.
    pub kind: CheckpointKind,
    depends_on: Option<Dependency>,
    /// Whether the file is a copy of a built-in checkpoint, and not part of a clone.
    pub(crate) is_built_in: bool,
}

impl Checkpoint {
    /// The checkpoints of a challenge in the workspace `root`, in order. Most challenges have none.
    ///
    /// Fails if their folder exists, but can't be read.
    pub fn of_challenge(root: &Path, challenge: &str) -> Result<Vec<Checkpoint>, Error> {
        // A challenge gets this prefix if one of the user's stages has taken its name.
        let challenge = challenge.strip_prefix("stage-").unwrap_or(challenge);
        let folder = challenges_file(root).with_file_name("checkpoints").join(challenge);
        if !folder.is_dir() {
            return Ok(vec![]);
        }
        let entries = fs::read_dir(&folder).map_err(Error::path("read", &folder))?;
        let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
        paths.retain(|path| path.is_file() && path.extension() == Some("toml".as_ref()));
        paths.sort_by_key(|path| (leading_number(path), path.clone()));
        paths.into_iter().map(Checkpoint::read).collect()
    }

    /// How often real processes must pass it. Their runs take real time, so they are repeated only for a reason.
    pub fn real_runs(&self) -> u64 {
        match self.depends_on {
            Some(Dependency::Election) => SEEDS,
            Some(Dependency::Timing) | None => 1,
        }
    }

    /// Whether a smaller version of it would still be fair to a correct server.
    pub fn is_shrinkable(&self) -> bool {
        self.depends_on != Some(Dependency::Timing)
    }

    /// Whether [`Checkpoint::find`] would find any checkpoint. This writes no file.
    pub(crate) fn exists_for(challenge: &str) -> Result<bool, Error> {
        if is_in_clone() {
            return Ok(!Checkpoint::of_challenge(Path::new(""), challenge)?.is_empty());
        }
        Ok(BUILT_IN.iter().any(|(name, ..)| *name == challenge))
    }

    /// The checkpoints of a challenge: those of the clone in the current folder, or else the built-in ones.
    pub(crate) fn find(challenge: &str) -> Result<Vec<Checkpoint>, Error> {
        if is_in_clone() {
            return Checkpoint::of_challenge(Path::new(""), challenge);
        }
        let mut checkpoints = vec![];
        for (_, file, text) in BUILT_IN.iter().filter(|(name, ..)| *name == challenge) {
            let path = target_folder().join("checkpoints").join(challenge).join(file);
            write_unless_present(&path, text)?;
            checkpoints.push(Checkpoint { is_built_in: true, ..Checkpoint::parse(path, text)? });
        }
        Ok(checkpoints)
    }

    fn read(path: PathBuf) -> Result<Checkpoint, Error> {
        let text = File::open(&path).and_then(read_text).map_err(Error::path("read", &path))?;
        Checkpoint::parse(path, &text)
    }

    fn parse(path: PathBuf, text: &str) -> Result<Checkpoint, Error> {
        let file = ScenarioFile::new(path.display().to_string(), text);
        let kind = file.choice(CHECKPOINT)?.unwrap_or(CheckpointKind::Step);
        let depends_on = file.choice(DEPENDS_ON)?;
        let comment: Vec<&str> =
            text.trim_start().lines().map_while(|line| line.strip_prefix("# ")).collect();
        let words = path.file_stem().unwrap_or_default().to_string_lossy().replace('-', " ");
        let name = words.trim_start_matches(char::is_numeric).trim().to_owned();
        let description = comment.join(" ");
        Ok(Checkpoint { path, name, description, kind, depends_on, is_built_in: false })
    }
}

/// The number that starts a file's name: 10 for `10-last-step.toml`. A name without a number sorts last.
fn leading_number(path: &Path) -> u64 {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let digits: String = name.chars().take_while(char::is_ascii_digit).collect();
    digits.parse().unwrap_or(u64::MAX)
}

fn is_in_clone() -> bool {
    challenges_file(Path::new("")).exists()
}

/// Cargo's target folder. Built-in checkpoints are written there, so that a printed command can name their files.
fn target_folder() -> PathBuf {
    let program = env::current_exe().unwrap_or_default();
    let target = program.ancestors().find(|folder| folder.join("CACHEDIR.TAG").is_file());
    target.unwrap_or(Path::new("target")).to_owned()
}

/// Tests run in parallel, so none may rewrite a file that another is reading.
fn write_unless_present(path: &Path, text: &str) -> Result<(), Error> {
    static WRITING: Mutex<()> = Mutex::new(());
    let _lock = WRITING.lock();
    if fs::read_to_string(path).is_ok_and(|present| present == text) {
        return Ok(());
    }
    let draft = path.with_extension(process::id().to_string());
    fs::create_dir_all(path.parent().unwrap_or(Path::new("")))
        .and_then(|()| fs::write(&draft, text))
        .and_then(|()| fs::rename(&draft, path))
        .map_err(Error::path("write", path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_saved_on_windows_keeps_its_description() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("1-first.toml");
        fs::write(&path, "\u{feff}# One node\r\n# fails.\r\nworkload = 'echo'\r\n").unwrap();
        assert_eq!(Checkpoint::read(path).unwrap().description, "One node fails.");
    }

    #[test]
    fn real_processes_repeat_a_checkpoint_only_if_it_depends_on_an_election() {
        let real_runs = |text| Checkpoint::parse("1-first.toml".into(), text).unwrap().real_runs();
        assert_eq!(real_runs("workload = 'echo'"), 1);
        assert_eq!(real_runs("workload = 'echo'\ndepends-on = 'election'"), SEEDS);
        assert_eq!(real_runs("workload = 'echo'\ndepends-on = 'timing'"), 1);
    }

    #[test]
    fn the_tenth_checkpoint_comes_after_the_second() {
        let root = tempfile::tempdir().unwrap();
        let folder = root.path().join("workbench/checkpoints/mine");
        fs::create_dir_all(&folder).unwrap();
        for file in ["extra.toml", "10-tenth.toml", "2-second.toml", "another.toml"] {
            fs::write(folder.join(file), "workload = 'echo'").unwrap();
        }
        let checkpoints = Checkpoint::of_challenge(root.path(), "mine").unwrap();
        let names: Vec<&str> = checkpoints.iter().map(|one| one.name.as_str()).collect();
        assert_eq!(names, ["second", "tenth", "another", "extra"]);
    }
}
