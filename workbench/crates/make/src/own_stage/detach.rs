//! Keeps a change to one stage's challenge from changing another stage's.
//!
//! Suppose that `kept` is a copy of `mine`, and has the flags `$(mine)`. When `mine` moves on from 3b to 3c, `kept` would
//! follow, and fail. *Detaching* `kept` replaces that reference with its current meaning, `$(broadcast-3b)`.

use super::manifest::Manifest;
use super::source::write;
use crate::error::MakeError;
use crate::workspace::Workspace;

/// Detaches `stage` from `original`. Returns a note that announces the edit, if one was needed.
pub(super) fn detach(
    workspace: &Workspace,
    stage: &str,
    original: &str,
) -> Result<Option<String>, MakeError> {
    let Some(flags) = workspace.flags_detached_from(stage, original) else { return Ok(None) };
    let file = workspace.stage_crate(stage).manifest();
    let path = workspace.root().join(&file);
    let mut manifest = Manifest::read(&path)?;
    manifest.set_flags(&flags);
    write(&path, &manifest.to_string())?;
    Ok(Some(format!(
        "Edited {}: it keeps its challenge if that of {original} changes.",
        file.display()
    )))
}
