//! When a node runs as a real process, its disk is a file.

use std::env;
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::DirBuilderExt;
use std::os::unix::process::parent_id;
use std::path::{Path, PathBuf};

use crate::{Host, Storage};

/// The file `disk.json` in a folder that belongs to one node of one run.
pub struct DiskFile {
    folder: PathBuf,
}

impl DiskFile {
    /// The disk of the node `id`. The workbench passes the folder in an environment variable, but Maelstrom doesn't.
    /// The fallback is a folder named after `id` and the parent process's ID, so a restarted node finds it again.
    ///
    /// This fallback fails in two cases. With Maelstrom's `--test-count`, all runs have the same parent process, so a
    /// node finds the previous run's disk. And if a wrapper script starts the node without `exec`, the node has a new
    /// parent after each restart, so it loses its disk.
    pub fn of_node(id: &str) -> DiskFile {
        let unnamed = || {
            let id = id.replace('%', "%25").replace('/', "%2F");
            env::temp_dir().join(format!("node-disk-{}-{id}", parent_id()))
        };
        DiskFile { folder: env::var_os(Host::DISK_VARIABLE).map_or_else(unnamed, PathBuf::from) }
    }

    /// Calls `work` with the file's path, and adds the path to any error.
    fn with_path<T>(&self, work: impl FnOnce(&Path) -> io::Result<T>) -> io::Result<T> {
        let path = self.folder.join("disk.json");
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&self.folder);
        let done = created.and_then(|()| work(&path));
        done.map_err(|why| io::Error::new(why.kind(), format!("{}: {why}", path.display())))
    }
}

impl Storage for DiskFile {
    fn read(&self) -> io::Result<Option<Vec<u8>>> {
        self.with_path(|path| match fs::read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            read => read.map(Some),
        })
    }

    fn save(&self, bytes: Vec<u8>) -> io::Result<()> {
        self.with_path(|path| {
            let draft = path.with_extension("new");
            let mut file = File::create(&draft)?;
            file.write_all(&bytes)?;
            unless_unsupported(file.sync_all())?;
            // A rename is atomic. It modifies the folder, so the folder must be synced too.
            fs::rename(draft, path)?;
            unless_unsupported(File::open(&self.folder)?.sync_all())
        })
    }

    fn write(&self, bytes: Vec<u8>) -> io::Result<()> {
        self.with_path(|path| fs::write(path, bytes))
    }
}

/// Ignores the error if the file system doesn't support syncing, as is common for network shares and for the shared
/// folders of virtual machines. Without a sync, the data survives a node crash, but not a power failure.
fn unless_unsupported(synced: io::Result<()>) -> io::Result<()> {
    /// The error number that macOS returns for an unsupported sync. Rust has no `ErrorKind` for it.
    const ENOTSUP: i32 = 45;
    synced.or_else(|error| match error.kind() {
        ErrorKind::InvalidInput | ErrorKind::Unsupported => Ok(()),
        _ if cfg!(target_os = "macos") && error.raw_os_error() == Some(ENOTSUP) => Ok(()),
        _ => Err(error),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unsupported_sync_is_ignored() {
        for (kind, is_ignored) in [
            (ErrorKind::InvalidInput, true),
            (ErrorKind::Unsupported, true),
            (ErrorKind::StorageFull, false),
        ] {
            assert_eq!(unless_unsupported(Err(kind.into())).is_ok(), is_ignored, "{kind}");
        }
    }
}
