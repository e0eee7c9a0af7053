//! Notices that a stage's copy of a custom workload differs from the original.
//!
//! `make new` copies `workload.rs` from the stage that defines the challenge. If a teacher or an upgrade later changes
//! the original, the copy still has the old clients and checker.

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
    let lineage = workspace.lineage(challenge).into_iter().map(|name| workspace.stage_crate(name));
    let author = lineage.rev().find(|other| other.may_define(root, workload))?;
    if !own.may_define(root, workload) {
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
    let course = Course::read(workspace).ok()?;
    let is_from_course =
        workspace.lineage(challenge).last().and_then(|name| course.step(name)).is_some();
    Some(OutdatedChecker { copy, original, is_from_course })
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.trim_start_matches('\u{feff}').split_whitespace()
}

impl fmt::Display for OutdatedChecker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let copy = self.copy.display().to_string();
        let original = self.original.display().to_string();
        writeln!(f, "{copy} differs from {original}, the challenge's checker.")?;
        write!(f, "To update it: cp {} {}", shell::word(&original), shell::word(&copy))
    }
}
