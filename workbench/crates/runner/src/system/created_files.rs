//! Removes the files that simulated nodes create in the working directory, which is usually a repository.
//!
//! A file is removed only if a node created it with a relative path. Files with absolute paths are kept, because the
//! node's author chose that location deliberately.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};

use common::Mutex;

struct CreatedFiles {
    paths: BTreeSet<PathBuf>,
    /// How many simulations are running.
    users: usize,
}

static CREATED: Mutex<CreatedFiles> = Mutex::new(CreatedFiles { paths: BTreeSet::new(), users: 0 });

/// A guard that each simulation holds. Dropping the last guard removes the created files.
pub struct InUse(());

impl InUse {
    pub fn new() -> InUse {
        CREATED.lock().users += 1;
        InUse(())
    }
}

impl Drop for InUse {
    fn drop(&mut self) {
        let mut created = CREATED.lock();
        created.users -= 1;
        if created.users == 0 {
            created.remove();
        }
    }
}

/// Call this before a node writes to `path`. Records the path for removal if it is relative and doesn't exist yet.
pub fn note_if_new(path: &Path) {
    if path.is_relative() && fs::symlink_metadata(path).is_err() {
        note_created([normalised(path)]);
    }
}

/// Call this before a node renames a file. A file that existed before the run is never removed, even after a rename.
pub fn note_rename(from: &Path, to: &Path) {
    let is_created = CREATED.lock().paths.contains(&normalised(from));
    if is_created {
        note_if_new(to);
    } else if fs::symlink_metadata(from).is_ok() {
        let to = normalised(to);
        CREATED.lock().paths.retain(|path| !path.starts_with(&to));
    }
}

fn normalised(path: &Path) -> PathBuf {
    path.components().filter(|part| *part != Component::CurDir).collect()
}

pub fn note_created(paths: impl IntoIterator<Item = PathBuf>) {
    CREATED.lock().paths.extend(paths);
}

/// Takes the recorded paths, so that another process can remove the files.
pub fn take_created_files() -> Vec<PathBuf> {
    std::mem::take(&mut CREATED.lock().paths).into_iter().collect()
}

/// Removes the files that simulated nodes have created. Call this if the program exits during a simulation.
pub fn remove_created_files() {
    CREATED.lock().remove();
}

impl CreatedFiles {
    /// Removes the recorded paths, each file before its directory. A directory that still has other files is kept.
    fn remove(&mut self) {
        for path in std::mem::take(&mut self.paths).iter().rev() {
            let _ = fs::remove_file(path).or_else(|_| fs::remove_dir(path));
        }
    }
}
