//! Makes cargo notice a source file that was replaced by an older one.
//!
//! Cargo rebuilds a crate only if one of its files is newer than the last build. But `mv` and `cp -p` keep a file's
//! time, so after `mv backup my-echo`, cargo would reuse the program of the code that was in that folder before. We keep
//! a list of the stages' files. If a file differs from its entry, but is older than the list, we update the file's time.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use super::new::files;
use crate::build::modified;
use crate::workspace::{WORKLOAD_FILE, Workspace};

/// Updates the time of each source file that an older file has replaced since the last call. Call this before a build.
/// Errors are ignored, because cargo reports any file that it can't read.
pub fn touch_replaced_files(workspace: &Workspace) {
    // Workspaces can share a `CARGO_TARGET_DIR`. With a shared list, they would keep touching each other's files.
    let folder = workspace.root().join("target/make");
    let list = folder.join("sources");
    let (text, listed_at) = (fs::read_to_string(&list).unwrap_or_default(), modified(&list));
    let known: BTreeSet<&str> = text.lines().collect();
    let mut entries = String::new();
    for path in sources(workspace) {
        let is_known = entry(&path).is_none_or(|entry| known.contains(entry.as_str()));
        if !is_known && modified(&path) < listed_at {
            touch(&path);
        }
        entries.extend(entry(&path).map(|entry| entry + "\n"));
    }
    if entries != text {
        let _ = fs::create_dir_all(folder).and_then(|()| fs::write(list, entries));
    }
}

/// Updates the times of all stages' files, if another clone was the last to build in cargo's target folder. Cargo can't
/// tell the two clones' packages apart. `record` is a file in that folder.
#[doc(hidden)]
pub fn touch_after_other_clone(workspace: &Workspace, record: &Path) {
    let Ok(clone) = workspace.root().join(".").canonicalize() else { return };
    let clone = clone.display().to_string();
    match fs::read_to_string(record) {
        Ok(last) if last == clone => return,
        Ok(_) => sources(workspace).for_each(|path| touch(&path)),
        Err(_) => {}
    }
    let _ = fs::write(record, clone);
}

#[expect(clippy::disallowed_types, reason = "a file's time is real")]
fn touch(path: &Path) {
    let _ = File::open(path).and_then(|file| file.set_modified(std::time::SystemTime::now()));
}

fn sources(workspace: &Workspace) -> impl Iterator<Item = PathBuf> {
    workspace.stages().into_iter().flat_map(|stage| {
        let folder = workspace.root().join(workspace.stage_folder(stage));
        let code = ["src", "examples", "tests"].map(|name| files(&folder.join(name)));
        code.into_iter().flatten().flatten().chain([folder.join(WORKLOAD_FILE)])
    })
}

/// A file's line in the list: its time, its length and its path.
fn entry(path: &Path) -> Option<String> {
    let metadata = path.metadata().ok()?;
    let time = metadata.modified().ok()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Some(format!("{} {} {path:?}", time.as_nanos(), metadata.len()))
}
