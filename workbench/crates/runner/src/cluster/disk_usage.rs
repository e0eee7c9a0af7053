//! Observes a node's disk from outside the node.
#![expect(clippy::disallowed_types, reason = "the files of real processes have real times")]

use std::fs;
use std::path::Path;
use std::time::SystemTime;

/// A sample of a disk's size and write activity. Two samples differ if the disk was written between them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct DiskUsage {
    pub bytes: u64,
    /// How often a simulated disk has been written.
    pub writes: u64,
    /// For a real process: when any of its files was last modified.
    pub modified: Option<SystemTime>,
}

impl DiskUsage {
    /// The usage of all files in `folder` and its subfolders. Files that vanish meanwhile are skipped, and so are links.
    pub fn of_folder(folder: &Path) -> DiskUsage {
        let (mut usage, mut folders) = (DiskUsage::default(), vec![folder.to_owned()]);
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
                match entry.metadata() {
                    Ok(metadata) if metadata.is_dir() => folders.push(entry.path()),
                    Ok(metadata) if metadata.is_file() => {
                        usage.bytes += metadata.len();
                        usage.modified = usage.modified.max(metadata.modified().ok());
                    }
                    _ => {}
                }
            }
        }
        usage
    }
}
