//! The scenario of the latest smallest run. It survives the next change, so that the user can test a fix with it.
//!
//! The user may also edit the file. The next failing round would then destroy their work, so it first moves an edited
//! file to a folder where it stays.

use std::fs;
use std::path::{Path, PathBuf};

use workbench_make::files;
use workbench_make::shell::quoted;
use world::error::Error;

use crate::store::scenario_hash;

pub struct KeptScenario {
    pub path: PathBuf,
    /// Where edited versions go.
    pub edits: PathBuf,
}

impl KeptScenario {
    /// Replaces the scenario with a copy of `source`. If the user had edited it, returns a line that says where their
    /// version is now.
    pub fn replace_with(&self, source: &Path) -> Result<Option<String>, Error> {
        let text = fs::read(source).map_err(Error::path("read", source))?;
        let is_edited = self.path.exists() && scenario_hash::matches(&self.path) != Some(true);
        let moved = is_edited.then(|| self.move_away()).transpose()?;

        let hash_path = scenario_hash::path(&self.path);
        files::replace(&hash_path, scenario_hash::of(&text))
            .map_err(Error::path("write", &hash_path))?;
        files::replace(&self.path, text).map_err(Error::path("write", &self.path))?;
        Ok(moved.map(|path| format!("Your edited scenario is now {}\n", quoted(path.display()))))
    }

    /// Copies the file to a new name. A rename wouldn't work if `target` is on another file system.
    fn move_away(&self) -> Result<PathBuf, Error> {
        let text = fs::read(&self.path).map_err(Error::path("read", &self.path))?;
        let mut names = (1..).map(|number| self.edits.join(format!("edited-{number}.toml")));
        let path = names.find(|path| path.symlink_metadata().is_err()).expect("an unused name");
        files::replace(&path, text).map_err(Error::path("write", &path))?;
        Ok(path)
    }
}
