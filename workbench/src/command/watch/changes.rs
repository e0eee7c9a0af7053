//! Changes of source files, found by looking at them again and again.
//!
//! The operating system could report changes, but not for every folder: not on a network drive, nor on a
//! Windows drive under WSL, nor where it already watches too many. A look at a stage's files takes far less
//! than a millisecond.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use tokio::time::{Instant, sleep};

/// The pause between two looks. A change counts when two looks in a row find the same: an editor writes a
/// file in several steps, and a formatter soon writes it again.
const PAUSE: Duration = Duration::from_millis(50);

/// On a slow drive, a look may take this fraction of the time.
const SHARE: u32 = 20;

/// Finds out that source files have changed.
pub struct FileChanges {
    folders: Vec<PathBuf>,
    seen: SourceFiles,
}

/// When each source file was last written, in seconds and nanoseconds, and how long it is.
type SourceFiles = BTreeMap<PathBuf, (i64, i64, u64)>;

impl FileChanges {
    /// Watches these folders of crates from now on.
    pub fn of(folders: &[&str]) -> FileChanges {
        let folders: Vec<PathBuf> = folders.iter().map(PathBuf::from).collect();
        let seen = look(&folders);
        FileChanges { folders, seen }
    }

    /// Waits for the next change, or for several in a row. Dropping the future loses none.
    pub async fn next(&mut self) {
        let mut last = None;
        loop {
            let start = Instant::now();
            let found = look(&self.folders);
            let pause = PAUSE.max(start.elapsed() * SHARE);
            if found != self.seen && last.as_ref() == Some(&found) {
                self.seen = found;
                return;
            }
            last = Some(found);
            sleep(pause).await;
        }
    }
}

/// Looks at all source files in these folders. What cannot be read counts as absent.
fn look(folders: &[PathBuf]) -> SourceFiles {
    let mut files = SourceFiles::new();
    let mut folders = folders.to_vec();
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let path = entry.path();
            if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                folders.push(path);
            } else if is_source(&path)
                && let Ok(metadata) = fs::metadata(&path)
            {
                files.insert(path, (metadata.mtime(), metadata.mtime_nsec(), metadata.len()));
            }
        }
    }
    files
}

/// Whether cargo would build from that file: a manifest or Rust, but not what an editor puts next to it, nor a
/// test that the lab has made.
fn is_source(path: &Path) -> bool {
    let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
    let is_rust =
        name.ends_with(".rs") && !name.starts_with('.') && !name.starts_with("experiment-");
    is_rust || name == "Cargo.toml"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_rust_and_manifests_are_source() {
        let source = ["my-stage/src/lib.rs", "my-stage/Cargo.toml", "my-stage/src/peers/retry.rs"];
        assert_eq!(source.map(|path| is_source(Path::new(path))), [true; 3]);
        let other = [
            "src/.lib.rs.swp",
            "src/.#lib.rs",
            "src/lib.rs~",
            "src/4913",
            "src/snapshots/a.snap",
            "src",
            "tests/experiment-late-copy.rs",
        ];
        assert_eq!(other.map(|path| is_source(Path::new(path))), [false; 7]);
    }
}
