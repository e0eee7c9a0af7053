//! Makes cargo notice a source file that was replaced by an older one.
//!
//! Cargo rebuilds a crate only if one of its files is newer than the last build. But `mv` and `cp -p` keep a file's
//! time, so after `mv backup my-echo`, cargo would reuse the program of the code that was in that folder before. We keep
//! a list of the stages' sources, including their libraries. If a file differs from its entry, but is older than the list,
//! we update the file's time.
//!
//! The list can't show that plain `cargo` has built other code in between. So we also update the time of a file that was
//! moved into place after the list was written. An ordinary save is left alone, or editors would warn of a change.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use super::new::files;
use crate::build::simulation_of;
use crate::dep_info::build_inputs;
use crate::workspace::{WORKLOAD_FILE, Workspace};

/// Some editors save a file by writing a new one, and then renaming it. That takes less time than this.
const MAX_SAVE_TIME: Duration = Duration::from_secs(1);

/// Updates the time of each source file that an older file has replaced since the last call. Call this before a build.
/// `target` is the folder that has cargo's profiles. Errors are ignored, because cargo reports any file that it can't read.
pub fn touch_replaced_files(workspace: &Workspace, target: &Path) {
    // Workspaces can share a `CARGO_TARGET_DIR`. With a shared list, they would keep touching each other's files.
    let folder = workspace.root().join("target/make");
    let list = folder.join("sources");
    let text = fs::read_to_string(&list).unwrap_or_default();
    let listed_at = written_at(&list);
    let known: BTreeMap<&str, &str> =
        text.lines().filter_map(|line| line.split_once('\t')).collect();
    let mut entries = String::new();
    for path in sources(workspace, target) {
        let name = format!("{path:?}");
        if let (Some(listed_at), Some(written_at)) = (listed_at, written_at(&path)) {
            // A file that isn't listed may have been found only by the last build, which has compiled it.
            let has_changed =
                known.get(&*name).is_some_and(|known| version(&path).as_deref() != Some(known));
            let is_older_file = has_changed && written_at < listed_at;
            let since = listed_at.max(written_at + MAX_SAVE_TIME);
            if is_older_file || was_moved_after(since, &path, workspace.root()) {
                touch(&path);
            }
        }
        entries.extend(version(&path).map(|version| format!("{name}\t{version}\n")));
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
        Ok(_) => own_files(workspace).for_each(|path| touch(&path)),
        Err(_) => {}
    }
    let _ = fs::write(record, clone);
}

#[expect(clippy::disallowed_types, reason = "a file's time is real")]
fn touch(path: &Path) {
    let _ = File::open(path).and_then(|file| file.set_modified(std::time::SystemTime::now()));
}

/// The files that the stages are built from: their own, and whatever their last builds have read.
fn sources(workspace: &Workspace, target: &Path) -> BTreeSet<PathBuf> {
    let mut dep_infos = vec![];
    let profiles: Vec<_> = fs::read_dir(target).into_iter().flatten().flatten().collect();
    for stage in workspace.stages() {
        let package = workspace.stage_crate(stage).package;
        for profile in &profiles {
            dep_infos.push(profile.path().join(format!("{package}.d")));
            dep_infos.push(profile.path().join(format!("examples/{}.d", simulation_of(&package))));
        }
    }

    // Cargo's paths are absolute, so each file in the workspace would otherwise have two names.
    let root = workspace.root().join(".").canonicalize().unwrap_or_default();
    let inputs =
        build_inputs(&dep_infos).into_iter().map(|input| match input.strip_prefix(&root) {
            Ok(relative) => workspace.root().join(relative),
            Err(_) => input,
        });
    own_files(workspace).chain(inputs).collect()
}

/// The files in the stages' folders. No build may have read them yet.
fn own_files(workspace: &Workspace) -> impl Iterator<Item = PathBuf> {
    workspace.stages().into_iter().flat_map(|stage| {
        let folder = workspace.root().join(workspace.stage_folder(stage));
        let code = ["src", "examples", "tests"].map(|name| files(&folder.join(name)));
        code.into_iter().flatten().flatten().chain([folder.join(WORKLOAD_FILE)])
    })
}

/// What the list says about a file: its time and its length.
fn version(path: &Path) -> Option<String> {
    Some(format!("{} {}", written_at(path)?.as_nanos(), path.metadata().ok()?.len()))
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
