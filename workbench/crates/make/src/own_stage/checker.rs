//! Notices that a stage's copy of a custom workload differs from the original.
//!
//! `make new` copies `workload.rs` from the stage that defines the challenge. If a teacher or an upgrade later changes
//! the original, the copy still has the old clients and checker. Only the challenges in `challenges.mk` have such an
//! original: if a reader copies a stage of their own, either file may be the newer one.

use std::fmt;
use std::path::PathBuf;

use super::name::crate_name;
use super::source::{read, rename};
use crate::course::Course;
use crate::shell;
use crate::workspace::{FlagsFor, WORKLOAD_FILE, Workspace, workload_in};

/// A `workload.rs` that is no longer the one of its challenge.
#[doc(hidden)]
#[derive(Debug)]
pub struct OutdatedChecker {
    copy: PathBuf,
    original: PathBuf,
    /// An unused path for the copy, which may contain the reader's own changes.
    backup: PathBuf,
    is_from_course: bool,
}

impl OutdatedChecker {
    /// Whether the original is ours, and not a teacher's. An upgrade may change ours, but must not break older stages.
    pub fn is_from_course(&self) -> bool {
        self.is_from_course
    }
}

/// Compares the `workload.rs` of `stage` with the one that defines `challenge`. Whitespace doesn't count.
#[doc(hidden)]
pub fn outdated_checker(
    workspace: &Workspace,
    stage: &str,
    challenge: &str,
) -> Option<OutdatedChecker> {
    let root = workspace.root();
    let flags = workspace.flags(challenge, FlagsFor::Maelstrom).ok()?.join(" ");
    let workload = workload_in(&flags);

    let own = workspace.stage_crate(stage);
    let listed = workspace.lineage(challenge).pop().filter(|name| workspace.is_listed(name))?;
    let author = workspace.stage_crate(listed);
    if !author.may_define(root, workload) || !own.may_define(root, workload) {
        return None;
    }

    let copy = own.folder.join(WORKLOAD_FILE);
    let original = author.folder.join(WORKLOAD_FILE);
    let actual = read(&root.join(&copy)).ok()?;
    let expected = read(&root.join(&original)).ok()?;
    let expected = rename(&expected, &crate_name(&author.package), &crate_name(&own.package));
    if words(&actual).eq(words(&expected)) {
        return None;
    }
    let is_from_course = Course::read(workspace).ok()?.step(listed).is_some();
    let mut backups = (1..).map(|number| copy.with_extension(format!("rs.{number}.bak")));
    let backup = backups.find(|path| !root.join(path).exists())?;
    Some(OutdatedChecker { copy, original, backup, is_from_course })
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.trim_start_matches('\u{feff}').split_whitespace()
}

impl fmt::Display for OutdatedChecker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [copy, original, backup] = [&self.copy, &self.original, &self.backup]
            .map(|path| shell::word(&path.display().to_string()));
        writeln!(f, "{copy} differs from {original}, the challenge's checker.")?;
        write!(
            f,
            "To update it, and keep a backup: mv -i {copy} {backup} && cp -i {original} {copy}"
        )
    }
}
