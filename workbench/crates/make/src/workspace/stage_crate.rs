//! The folder and the package name of a stage.
//!
//! | stage | folder | package |
//! |---|---|---|
//! | the first five, and users' own | `echo` | `echo` |
//! | the later ones | `book/stages/counter` | `stage-counter` |
//!
//! Cargo rejects a workspace in which two packages have the same name. The prefix `stage-` lets us add a stage to the
//! book even if a user has already created a stage with the same name.
//!
//! A stage is identified by its folder. If the user renames the folder, the package keeps its old name, so we read that
//! name from the folder's `Cargo.toml`.

use std::fs;
use std::path::{Path, PathBuf};

use toml::de::DeTable;

use crate::toml_path::value_at;

/// The folder that contains the book's stages: all stages after the first five.
pub(crate) const BOOK_STAGES: &str = "book/stages";

pub(crate) const PACKAGE_PREFIX: &str = "stage-";

/// A server that answers only `init`. It is the template for a stage that starts from scratch.
pub(crate) const STARTER: &str = "starter";
const STARTER_FOLDER: &str = "workbench/starter";

/// The file in which a stage may define its own workload. It is outside `src/`, because a node doesn't need it.
pub(crate) const WORKLOAD_FILE: &str = "workload.rs";

/// The crate of a stage.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StageCrate {
    /// Its folder, relative to the workspace.
    pub folder: PathBuf,
    /// The name of its package, and of its node's program.
    pub package: String,
}

impl StageCrate {
    /// Locates a stage's crate in the workspace `root`. The crate need not exist. A top-level folder takes precedence
    /// over `book/stages`. `stage` may also be a package name, such as `stage-counter`. Outside a clone, the crate
    /// may be `root` itself.
    pub fn find(root: &Path, stage: &str) -> StageCrate {
        let usual = StageCrate::locate(root, stage);
        if !usual.exists(root) && declared_package(root).as_deref() == Some(stage) {
            return StageCrate { folder: ".".into(), ..usual };
        }
        let package = declared_package(&root.join(&usual.folder)).unwrap_or(usual.package);
        StageCrate { package, ..usual }
    }

    /// Like [`StageCrate::find`], but reads no file. It assumes that the package has the usual name.
    pub(crate) fn locate(root: &Path, stage: &str) -> StageCrate {
        let top_level = StageCrate::top_level(stage);
        let in_book = StageCrate::in_book(stage.strip_prefix(PACKAGE_PREFIX).unwrap_or(stage));
        match stage {
            _ if top_level.exists(root) => top_level,
            _ if in_book.exists(root) => in_book,
            STARTER => StageCrate { folder: STARTER_FOLDER.into(), ..top_level },
            _ => top_level,
        }
    }

    /// The crate of one of the tutorial's stages, even if a user's stage has the same name.
    pub fn of_tutorial(root: &Path, stage: &str) -> StageCrate {
        let in_book = StageCrate::in_book(stage);
        if in_book.exists(root) { in_book } else { StageCrate::top_level(stage) }
    }

    pub(super) fn top_level(name: &str) -> StageCrate {
        StageCrate { folder: name.into(), package: name.to_owned() }
    }

    pub(super) fn in_book(name: &str) -> StageCrate {
        let folder = Path::new(BOOK_STAGES).join(name);
        StageCrate { folder, package: format!("{PACKAGE_PREFIX}{name}") }
    }

    /// Whether both the user and the book have a stage called `name`.
    pub(super) fn is_shadowed(root: &Path, name: &str) -> bool {
        StageCrate::top_level(name).exists(root) && StageCrate::in_book(name).exists(root)
    }

    /// The source file that defines the stage's server.
    pub fn server(&self) -> PathBuf {
        self.folder.join("src/lib.rs")
    }

    /// Whether the stage defines a custom workload in `workload.rs`.
    pub fn has_workload(&self, root: &Path) -> bool {
        root.join(&self.folder).join(WORKLOAD_FILE).is_file()
    }

    /// Whether the stage's `workload.rs` may define `workload`. Only a `NAME` with another literal value rules that out.
    pub(crate) fn may_define(&self, root: &Path, workload: &str) -> bool {
        let Ok(code) = fs::read_to_string(root.join(&self.folder).join(WORKLOAD_FILE)) else {
            return false;
        };
        let constants = code.split("const NAME:").skip(1);
        let values: Vec<&str> =
            constants.filter_map(|rest| rest.split(['=', ';']).nth(1)).map(str::trim).collect();
        let may_match =
            |value: &&str| !value.starts_with('"') || value.trim_matches('"') == workload;
        values.is_empty() || values.iter().any(may_match)
    }

    /// Whether the stage's simulation may contain this custom workload, in `workload.rs` or elsewhere.
    pub(crate) fn may_simulate(&self, root: &Path, workload: &str) -> bool {
        if self.has_workload(root) {
            return self.may_define(root, workload);
        }
        let example = fs::read_to_string(root.join(&self.folder).join("examples/simulate.rs"));
        example.is_ok_and(|code| code.to_lowercase().contains("workload"))
    }

    pub(crate) fn manifest(&self) -> PathBuf {
        self.folder.join("Cargo.toml")
    }

    pub(super) fn exists(&self, root: &Path) -> bool {
        root.join(self.manifest()).is_file()
    }
}

/// The name of the package in `folder`, according to its `Cargo.toml`.
pub(crate) fn declared_package(folder: &Path) -> Option<String> {
    let text = fs::read_to_string(folder.join("Cargo.toml")).ok()?;
    let (manifest, _) = DeTable::parse_recoverable(&text);
    value_at(manifest.get_ref(), "package.name")?.get_ref().as_str().map(str::to_owned)
}
