//! Removes a stage of your own from the workspace.

use std::path::Path;
use std::process::Command;
use std::{fs, io};

use crate::error::{MakeError, reject};
use crate::latest_failure;
use crate::workspace::{Workspace, remove_targets};

/// Removed stages are kept here until `make clean`, so that a mistake can be undone.
const REMOVED_STAGES: &str = "target/removed";

/// Removes a stage. Returns a line that says where its backup is.
///
/// Fails without removing anything if the stage isn't one of the user's, or if another stage is based on it.
pub fn remove(workspace: &Workspace, name: &str) -> Result<String, MakeError> {
    let reject = |why: &str| reject(&format!("cannot remove `{name}`: {why}"));
    if !workspace.challenge_names().contains(&name) {
        return reject("there is no stage of that name");
    }
    if workspace.is_listed(name) {
        return reject("it belongs to the tutorial");
    }
    for other in workspace.challenges()? {
        if other.name != name && other.began_as.as_deref() == Some(name) {
            return reject(&format!("`{0}` is based on it, so remove {0} first", other.name));
        }
    }
    let kept = move_to_backup(workspace.root(), name)?;
    latest_failure::forget(name);
    // If the tutorial has a challenge of the same name, the targets belong to that challenge.
    if workspace.shadowed(name).is_none() {
        remove_targets(workspace.root(), name)?;
    }
    Ok(match kept {
        Some(kept) => format!("Removed {name}. A copy stays in {kept} until `make clean`.\n"),
        None => format!("Removed {name}.\n"),
    })
}

/// Moves the stage's folder, if it has one, into `REMOVED_STAGES`. Returns the folder's new path.
fn move_to_backup(root: &Path, name: &str) -> Result<Option<String>, MakeError> {
    let folder = root.join(name);
    if !folder.exists() {
        return Ok(None);
    }
    fs::create_dir_all(root.join(REMOVED_STAGES))
        .map_err(MakeError::path("create", REMOVED_STAGES))?;
    let names = (1..).map(|number| format!("{REMOVED_STAGES}/{name}-{number}"));
    let mut free = names.filter(|kept| !root.join(kept).exists());
    let kept = free.next().unwrap_or_default();
    move_folder(&folder, &root.join(&kept)).map_err(MakeError::path("move", &folder))?;
    Ok(Some(kept))
}

/// Unlike `fs::rename`, this also works if `target` is on another file system, such as a container's volume.
fn move_folder(from: &Path, to: &Path) -> io::Result<()> {
    let output = Command::new("mv").arg("--").args([from, to]).output()?;
    if output.status.success() {
        return Ok(());
    }
    Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim()))
}
