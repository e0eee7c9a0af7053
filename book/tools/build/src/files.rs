//! The files of the book, without what editors leave among them.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// All files in a folder and its subfolders, sorted. What editors and file managers leave there does not count, nor
/// does a link to nowhere.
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

/// Whether an editor or a file manager gives files such a name: `.#page.md`, `.page.md.swp`, `.DS_Store`, `#page.md#`,
/// `page.md~`, `page.md.orig`.
fn is_left_over(name: &OsStr) -> bool {
    let name = name.to_string_lossy();
    name.starts_with('.')
        || name.ends_with(['~', '#'])
        || (name.contains(".md") && !name.ends_with(".md"))
        || ["desktop.ini", "Thumbs.db"].contains(&&*name)
}
