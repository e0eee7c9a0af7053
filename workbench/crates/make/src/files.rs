//! Writes the user's files, so that a full disk or a kill never leaves a partial one.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Creates or replaces a file atomically, and creates its folder if necessary. An existing file keeps its permissions.
/// If `path` is a symbolic link, its target is replaced.
///
/// Fails without changing the file if it is read-only, or if the new contents cannot be written.
pub fn replace(path: &Path, contents: impl AsRef<[u8]>) -> io::Result<()> {
    static DRAFTS: AtomicUsize = AtomicUsize::new(0);

    // Renaming alone would replace a read-only file too. Opening also fails for a loop of links.
    let permissions = match File::options().write(true).open(path) {
        Ok(file) => Some(file.metadata()?.permissions()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => None,
        Err(error) => return Err(error),
    };
    let path = follow_links(path);
    fs::create_dir_all(path.parent().unwrap_or(Path::new("")))?;
    let number = DRAFTS.fetch_add(1, Ordering::Relaxed);
    let draft = path.with_file_name(format!(".draft-{}-{number}", process::id()));

    let write = || {
        let mut file = File::create(&draft)?;
        if let Some(permissions) = permissions {
            file.set_permissions(permissions)?;
        }
        file.write_all(contents.as_ref())?;
        file.sync_all()?;
        fs::rename(&draft, &path)
    };
    write().inspect_err(|_| drop(fs::remove_file(&draft)))
}

/// Unlike `fs::canonicalize`, this also works if the target doesn't exist yet.
fn follow_links(path: &Path) -> PathBuf {
    let mut path = path.to_owned();
    while let Ok(target) = fs::read_link(&path) {
        path.pop();
        path.push(target);
    }
    path
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    #[test]
    fn the_old_contents_are_never_overwritten_in_place() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("src/lib.rs");
        replace(&path, "old").unwrap();
        let old = File::open(&path).unwrap();
        replace(&path, "new").unwrap();
        assert_eq!(io::read_to_string(old).unwrap(), "old");
        assert_eq!(fs::read_to_string(&path).unwrap(), "new");
        assert_eq!(folder.path().join("src").read_dir().unwrap().count(), 1);
    }

    #[test]
    fn a_link_and_its_targets_permissions_are_kept() {
        let folder = tempfile::tempdir().unwrap();
        let [link, target] = ["link", "target"].map(|name| folder.path().join(name));
        symlink("target", &link).unwrap();
        replace(&link, "old").unwrap();
        fs::set_permissions(&target, fs::Permissions::from_mode(0o750)).unwrap();
        replace(&link, "new").unwrap();
        assert!(link.is_symlink());
        assert_eq!(fs::read_to_string(&target).unwrap(), "new");
        assert_eq!(target.metadata().unwrap().permissions().mode() & 0o777, 0o750);
    }
}
