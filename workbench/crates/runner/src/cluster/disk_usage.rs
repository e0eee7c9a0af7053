//! Observes a node's disk from outside the node.
#![expect(clippy::disallowed_types, reason = "the files of real processes have real times")]

use std::fs::{self, Metadata};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use world::json::fields::Fields;

/// A sample of a disk's size and write activity. Two samples differ if the disk was written between them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DiskUsage {
    pub bytes: u64,
    /// How often a simulated disk has been written.
    pub writes: u64,
    /// For a real process: when any of its files was last modified.
    pub modified: Option<SystemTime>,
}

/// The name and size in bytes of each part of a disk. A part is a file, or a JSON field of a simulated disk.
pub(crate) type Parts = Vec<(String, u64)>;

impl DiskUsage {
    pub fn of_folder(folder: &Path) -> DiskUsage {
        let files = files(folder);
        let modified = files.iter().filter_map(|(_, file)| file.modified().ok()).max();
        DiskUsage { bytes: files.iter().map(|(_, file)| file.len()).sum(), writes: 0, modified }
    }
}

/// The files of a real process's disk.
pub(crate) fn parts_of_folder(folder: &Path) -> Parts {
    let name = |path: &Path| path.strip_prefix(folder).unwrap_or(path).display().to_string();
    files(folder).iter().map(|(path, file)| (name(path), file.len())).collect()
}

/// Splits a simulated disk's JSON into parts, such as `log` and `snapshot.sessions`. An object is split only if it
/// looks like a struct. A map with keys such as `n0` stays in one part.
pub(crate) fn parts_of_json(json: &str) -> Parts {
    let is_field = |name: &str| name.chars().all(|letter| letter.is_alphabetic() || letter == '_');
    let (mut parts, mut objects) = (vec![], vec![(String::new(), json)]);
    while let Some((path, json)) = objects.pop() {
        match Fields::read(json) {
            Ok(fields) if !path.contains('.') && fields.iter().all(|(name, _)| is_field(name)) => {
                let dot = if path.is_empty() { "" } else { "." };
                objects.extend(
                    fields.iter().map(|(name, value)| (format!("{path}{dot}{name}"), value.get())),
                );
            }
            _ => parts.extend((!path.is_empty()).then_some((path, json.len() as u64))),
        }
    }
    parts
}

/// All files in `folder` and its subfolders. Files that vanish meanwhile are skipped, and so are links.
fn files(folder: &Path) -> Vec<(PathBuf, Metadata)> {
    let (mut files, mut folders) = (vec![], vec![folder.to_owned()]);
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            match entry.metadata() {
                Ok(metadata) if metadata.is_dir() => folders.push(entry.path()),
                Ok(metadata) if metadata.is_file() => files.push((entry.path(), metadata)),
                _ => {}
            }
        }
    }
    files
}

#[cfg(test)]
mod tests {
    #[test]
    fn structs_are_divided_into_fields_and_maps_are_not() {
        let mut parts =
            super::parts_of_json(r#"{"term":12,"state":{"sessions":{"n0":1},"log":[]}}"#);
        parts.reverse();
        assert_eq!(
            format!("{parts:?}"),
            r#"[("term", 2), ("state.sessions", 8), ("state.log", 2)]"#
        );
        assert_eq!(super::parts_of_json("[1, 2]"), []);
    }
}
