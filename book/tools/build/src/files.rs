//! Lists and reads the book's source files, ignoring editors' temporary files.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::{fs, io};

use walkdir::WalkDir;

use crate::Error;

/// All files in a folder and its subfolders, sorted. Skips broken symlinks and temporary files.
pub fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let walk = WalkDir::new(folder).min_depth(1).follow_links(true).sort_by_file_name();
    for entry in walk.into_iter().filter_entry(|entry| !is_left_over(entry.file_name())) {
        match entry {
            Ok(entry) if entry.file_type().is_dir() => {}
            Ok(entry) => files.push(entry.into_path()),
            Err(error) if error.path().is_some_and(is_broken_link) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(files)
}

fn is_broken_link(path: &Path) -> bool {
    path.is_symlink() && !path.exists()
}

/// Whether this is a temporary file of an editor or a file manager, such as `.#page.md`,
/// `.page.md.swp`, `.DS_Store`, `#page.md#`, `page.md~` or `page.md.orig`.
fn is_left_over(name: &OsStr) -> bool {
    let name = name.to_string_lossy();
    name.starts_with('.')
        || name.ends_with(['~', '#'])
        || (name.contains(".md") && !name.ends_with(".md"))
        || ["desktop.ini", "Thumbs.db"].contains(&&*name)
}

/// Reads a text file. An error names the file.
pub fn read(path: &Path) -> Result<String, Error> {
    fs::read_to_string(path).map_err(|error| Error::msg(format!("{}: {error}", path.display())))
}
