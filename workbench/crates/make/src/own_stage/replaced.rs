//! Makes cargo notice a source file that was replaced by an older one.
//!
//! Cargo rebuilds a crate only if one of its files is newer than the last build. But `mv` and `cp -p` keep a file's
//! time, so after `mv backup my-echo`, cargo would reuse the program of the code that was in that folder before. We keep
//! a list of the stages' files. If a file differs from its entry, but is older than the list, we update the file's time.
//!
//! The list can't show that plain `cargo` has built other code in between. So we also update the time of a file that was
//! moved into place after the list was written. An ordinary save is left alone, or editors would warn of a change.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use super::new::files;
use crate::workspace::{WORKLOAD_FILE, Workspace};

/// Some editors save a file by writing a new one, and then renaming it. That takes less time than this.
const MAX_SAVE_TIME: Duration = Duration::from_secs(1);

/// Updates the time of each source file that an older file has replaced since the last call. Call this before a build.
/// Errors are ignored, because cargo reports any file that it can't read.
pub fn touch_replaced_files(workspace: &Workspace) {
    // Workspaces can share a `CARGO_TARGET_DIR`. With a shared list, they would keep touching each other's files.
    let folder = workspace.root().join("target/make");
    let list = folder.join("sources");
    let text = fs::read_to_string(&list).unwrap_or_default();
    let listed_at = written_at(&list);
    let known: BTreeSet<&str> = text.lines().collect();
    let mut entries = String::new();
    for path in sources(workspace) {
        if let (Some(listed_at), Some(written_at)) = (listed_at, written_at(&path)) {
            let is_known = entry(&path).is_some_and(|entry| known.contains(entry.as_str()));
            let is_older_file = !is_known && written_at < listed_at;
            let since = listed_at.max(written_at + MAX_SAVE_TIME);
            if is_older_file || was_moved_after(since, &path, workspace.root()) {
                touch(&path);
            }
        }
        entries.extend(entry(&path).map(|entry| entry + "\n"));
    }
    if entries != text {
        let _ = fs::create_dir_all(folder).and_then(|()| fs::write(list, entries));
    }
}

/// Updates the times of all stages' files, if another clone was the last to build in cargo's target folder. Cargo can't
/// tell the two clones' packages apart. `record` is a file in that folder.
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
    Some(format!("{} {} {path:?}", written_at(path)?.as_nanos(), path.metadata().ok()?.len()))
}

/// The modification time, since the Unix epoch.
fn written_at(path: &Path) -> Option<Duration> {
    Some(path.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).unwrap_or_default())
}

/// Whether the file, or one of its folders below `root`, was renamed or copied with its old time after `time`.
fn was_moved_after(time: Duration, file: &Path, root: &Path) -> bool {
    let paths = file.ancestors().take_while(|path| *path != root);
    paths.filter_map(moved_at).any(|moved_at| moved_at > time)
}

/// The time of the last status change (`ctime`), unless that change was a write.
#[cfg(unix)]
fn moved_at(path: &Path) -> Option<Duration> {
    use std::os::unix::fs::MetadataExt;

    let metadata = path.metadata().ok()?;
    let seconds = metadata.ctime().try_into().ok()?;
    let changed_at = Duration::new(seconds, metadata.ctime_nsec().try_into().ok()?);
    (changed_at > written_at(path)?).then_some(changed_at)
}

/// The puzzles build this crate for WebAssembly, which has no `ctime`.
#[cfg(not(unix))]
fn moved_at(_: &Path) -> Option<Duration> {
    None
}
