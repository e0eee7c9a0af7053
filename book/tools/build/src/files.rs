//! Lists the book's source files, ignoring editors' temporary files.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// All files in a folder and its subfolders, sorted. Skips broken symlinks and temporary files.
pub fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut folders = vec![folder.to_path_buf()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            let path = entry.path();
            if is_left_over(&entry.file_name()) {
                continue;
            }
            if path.is_dir() {
                folders.push(path);
            } else if path.exists() {
                files.push(path);
            }
        }
    }
    files.sort();
    Ok(files)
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
