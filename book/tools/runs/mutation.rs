//! An entry of `mutations.toml`. `build.rs` applies it, and `book/tools/check` shows it.

use std::path::{Path, PathBuf};

use serde::Deserialize;
use workbench_make::workspace::StageCrate;

/// A change to a stage, and the command that shows its effect.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Mutation {
    /// The name of the stage.
    pub stage: String,
    /// The changed file, relative to the stage's `src/`. The default is `lib.rs`.
    file: Option<String>,
    /// A sentence for the book that describes the change.
    pub says: String,
    /// The lines to replace. They must occur in the file exactly once.
    pub find: String,
    /// The lines that replace them.
    pub replace: String,
    /// The command that a reader types after the change. Empty if no page shows the change.
    #[serde(default)]
    pub run: String,
}

impl Mutation {
    /// The crate that is changed, in the repository at `root`.
    pub fn stage_crate(&self, root: &Path) -> StageCrate {
        StageCrate::of_tutorial(root, &self.stage)
    }

    /// The changed file, relative to the repository's root.
    pub fn path(&self, root: &Path) -> PathBuf {
        let server = self.stage_crate(root).server();
        self.file.as_ref().map_or_else(|| server.clone(), |file| server.with_file_name(file))
    }
}
