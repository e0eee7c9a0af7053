//! Lists and removes the contents of a run's or a sweep's folder.

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

use world::error::Error;

use super::{JUDGEMENT, MEMBERSHIP, RUNS, Store, UNFINISHED, scenario_hash};

const SCENARIO: &str = "scenario.toml";

/// The names of all files that the workbench writes for a run or a sweep, or that earlier versions wrote.
pub(crate) const FILES: [&str; 30] = [
    "conflict.json",
    "converged.svg",
    "history.json",
    "history.txt",
    "journal.jsonl",
    JUDGEMENT,
    "latency-quantiles.svg",
    "latency.svg",
    "logs.txt",
    MEMBERSHIP,
    "messages-per-second.svg",
    "messages.svg",
    "msgs-per-op.svg",
    "queues.svg",
    "report.html",
    "results.edn",
    "results.json",
    "run.json",
    "runs.jsonl",
    SCENARIO,
    "spread.svg",
    "stable-max.svg",
    "stable-median.svg",
    "states.json",
    "story.txt",
    "summary.json",
    "sweep.json",
    "trace.json",
    UNFINISHED,
    "work.svg",
];

/// The subfolders of a run or a sweep. A sweep's `example` has the same layout as a run.
const FOLDERS: [&str; 2] = ["example", "node-logs"];

impl Store {
    /// Writes `scenario.toml`, and a hash by which [`Store::edited_scenario`] recognises the original.
    pub fn write_scenario(&self, text: &str) -> Result<(), Error> {
        let hash = scenario_hash::path(Path::new(SCENARIO)).display().to_string();
        self.write(&hash, |file| file.write_all(&scenario_hash::of(text.as_bytes())))?;
        self.write(SCENARIO, |file| file.write_all(text.as_bytes()))
    }

    /// Finds a scenario that the user has edited, in this folder or in a sweep's example.
    pub fn edited_scenario(&self) -> Result<Option<PathBuf>, Error> {
        for folder in ["", "example"] {
            let scenario = Path::new(folder).join(SCENARIO);
            let path = self.path.join(&scenario);
            if path.is_file() && is_edited(&path).map_err(Error::path("read", &path))? {
                return Ok(Some(scenario));
            }
        }
        Ok(None)
    }

    /// Finds a file that doesn't come from the workbench. Links, hidden files and the nodes' disks are ignored.
    pub fn foreign_file(&self) -> Result<Option<PathBuf>, Error> {
        let found = foreign_file(&self.path).map_err(Error::path("read", &self.path))?;
        Ok(found.map(|path| path.strip_prefix(&self.path).unwrap_or(&path).to_owned()))
    }

    /// Removes the folder. `runs.jsonl` and `node-logs` are removed last, because the workbench recognises its folders
    /// by them. If the removal is interrupted, a later attempt can then still find the folder.
    pub fn remove(&self) -> Result<(), Error> {
        for name in FILES.iter().filter(|name| **name != "runs.jsonl") {
            let _ = fs::remove_file(self.path.join(name));
        }
        fs::remove_dir_all(&self.path).map_err(Error::path("remove", &self.path))
    }
}

fn is_edited(scenario: &Path) -> io::Result<bool> {
    /// A scenario may be written just after the run's record.
    const MARGIN: Duration = Duration::from_secs(2);

    if let Some(is_original) = scenario_hash::matches(scenario) {
        return Ok(!is_original);
    }
    // Without a hash, compare its time with a file that `check` and `report` never rewrite.
    let record = ["journal.jsonl", RUNS].map(|name| scenario.with_file_name(name));
    let Some(record) = record.iter().find(|path| path.is_file()) else { return Ok(false) };
    Ok(scenario.metadata()?.modified()? > record.metadata()?.modified()? + MARGIN)
}

fn foreign_file(folder: &Path) -> io::Result<Option<PathBuf>> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let (path, kind, name) = (entry.path(), entry.file_type()?, entry.file_name());
        let name = name.to_string_lossy();
        if kind.is_symlink() || name.starts_with('.') || name == "node-disks" {
            continue;
        }
        let is_log = folder.ends_with("node-logs") && name.ends_with(".log");
        let is_known = match kind.is_dir() {
            true => FOLDERS.contains(&&*name),
            false => is_log || FILES.contains(&name.strip_suffix(".part").unwrap_or(&name)),
        };
        if !is_known {
            return Ok(Some(path));
        }
        if kind.is_dir()
            && let Some(inside) = foreign_file(&path)?
        {
            return Ok(Some(inside));
        }
    }
    Ok(None)
}
