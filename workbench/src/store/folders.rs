//! Finds the runs and sweeps in a *store*, which is the folder where the workbench saves their files.

use std::path::{Path, PathBuf};
use std::{fs, io};

use chrono::{DateTime, Utc};
use world::error::Error;

use super::folder_name::began;
use super::{RUN, Store};

/// The folders of the workbench's runs and sweeps in the store `root`, the newest first.
///
/// These folders are named after a timestamp. A run's folder contains `node-logs`, and a sweep's has a list of runs.
/// Maelstrom's own runs are skipped, and links are not followed.
pub fn folders(root: &Path) -> Result<Vec<Store>, Error> {
    let groups = sub_folders(root)?;
    let folders =
        groups.iter().map(|group| folders_of_group(group)).collect::<Result<Vec<_>, _>>()?;
    Ok(newest_first(folders.into_iter().flatten()))
}

fn folders_of_group(group: &Path) -> Result<Vec<(DateTime<Utc>, Store)>, Error> {
    let folders = sub_folders(group)?.into_iter().filter_map(|path| {
        let time = began(&path.file_name()?.to_string_lossy())?;
        let store = Store::folder(&path);
        let is_ours = (store.has("node-logs") || store.is_sweep()) && !store.is_maelstroms();
        is_ours.then_some((time, store))
    });
    Ok(folders.collect())
}

fn newest_first(folders: impl IntoIterator<Item = (DateTime<Utc>, Store)>) -> Vec<Store> {
    let mut folders: Vec<_> = folders.into_iter().collect();
    folders.sort_by(|(began, store), (other_began, other)| {
        other_began.cmp(began).then_with(|| store.path.cmp(&other.path))
    });
    folders.into_iter().map(|(_, store)| store).collect()
}

/// The newest run or sweep in the store `root`, finished or not.
pub fn newest(root: &Path) -> Option<Store> {
    folders(root).ok()?.into_iter().next()
}

/// The newest finished run in `folder`, which is either a store or one workload's folder in a store.
pub(super) fn newest_run(folder: &Path) -> Option<Store> {
    let of_workload = folders_of_group(folder).ok().filter(|runs| !runs.is_empty());
    let runs = of_workload.map_or_else(|| folders(folder).ok(), |runs| Some(newest_first(runs)));
    runs?.into_iter().find(|store| store.has(RUN))
}

/// The subfolders of `folder`, excluding symbolic links.
pub fn sub_folders(folder: &Path) -> Result<Vec<PathBuf>, Error> {
    let read = || -> io::Result<Vec<PathBuf>> {
        let mut found = vec![];
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            if entry.file_type()?.is_dir() {
                found.push(entry.path());
            }
        }
        Ok(found)
    };
    read().map_err(Error::path("read", folder))
}

#[cfg(test)]
mod tests {
    use super::folders;

    #[test]
    fn folders_are_sorted_by_time_whatever_their_zone_and_version() {
        let root = tempfile::tempdir().unwrap();
        // A timestamp without a time zone means local time. These timestamps are at least a day away from the others,
        // so the test passes in every time zone.
        let oldest_first = [
            "echo/20260101T120000.000",
            "echo/20260101T120000.000-2",
            "sweep/20260103T010000.000+0200",
            "broadcast/20260102T233000.000Z",
            "echo/20260102T190000.000-0500",
            "echo/20260105T120000.000",
        ];
        for name in oldest_first {
            std::fs::create_dir_all(root.path().join(name).join("node-logs")).unwrap();
        }
        let found = folders(root.path()).unwrap();
        let found = found.iter().rev().map(|store| store.path().strip_prefix(root.path()).unwrap());
        assert_eq!(found.collect::<Vec<_>>(), oldest_first.map(std::path::Path::new));
    }
}
