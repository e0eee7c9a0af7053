//! Warns when `make new` copies tutorial code that the reader has changed, for example by trying a mutation.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::shell;

/// A warning for the new stage `name`, if any file in `sources` differs from the last commit.
pub(super) fn warning(root: &Path, sources: &[PathBuf], name: &str) -> Option<String> {
    let files = modified_files(root, sources).filter(|files| !files.is_empty())?;
    Some(format!(
        "\nwarning: {name}/ includes your uncommitted changes to {}.\n\
         If they are left over from an experiment, run these commands, and then repeat `make new`:\n  \
         git stash push -- {}\n  \
         make remove MODULE={name}\n",
        files.join(", "),
        files.iter().map(shell::quoted).collect::<Vec<_>>().join(" ")
    ))
}

/// Returns `None` if git isn't installed, or if `root` isn't in a repository.
fn modified_files(root: &Path, sources: &[PathBuf]) -> Option<Vec<String>> {
    let mut git = Command::new("git");
    // Omit added files, because stashing them would remove them.
    git.args([
        "diff",
        "--name-only",
        "--relative",
        "--no-renames",
        "--diff-filter=a",
        "HEAD",
        "--",
    ]);
    let output = git.args(sources).current_dir(root.join(".")).output().ok()?;
    let names = String::from_utf8_lossy(&output.stdout);
    output.status.success().then(|| names.lines().map(str::to_owned).collect())
}
