//! Notices that a stage's copy of a custom workload differs from the original.
//!
//! `make new` copies `workload.rs` from the stage that defines the challenge. If a teacher or an upgrade later changes
//! the original, the copy still has the old clients and checker. Only the challenges in `challenges.mk` have such an
//! original: if a reader copies a stage of their own, either file may be the newer one.
//!
//! An upgrade must not take credit away by rewording a checker. So [`VERSIONS_FILE`] lists the released versions of ours,
//! and a copy is outdated only if its verdicts differ.

use std::fmt;
use std::path::{Path, PathBuf};

use super::name::crate_name;
use super::source::{read, read_code, rename};
use crate::course::Course;
use crate::shell;
use crate::workspace::{FlagsFor, WORKLOAD_FILE, Workspace, workload_in};

/// Each line has the [fingerprints](checker_fingerprint) of versions that give the same verdicts.
const VERSIONS_FILE: &str = "book/checkers.txt";

/// A `workload.rs` that is no longer the one of its challenge.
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
    let actual = read_code(&root.join(&copy)).ok()?;
    let expected = read_code(&root.join(&original)).ok()?;
    let expected = rename(&expected, &crate_name(&author.package), &crate_name(&own.package));
    if words(&actual).eq(words(&expected)) || have_same_verdicts(root, [&actual, &expected]) {
        return None;
    }
    let is_from_course = Course::read(workspace).ok()?.step(listed).is_some();
    let mut backups = (1..).map(|number| copy.with_extension(format!("rs.{number}.bak")));
    let backup = backups.find(|path| !root.join(path).exists())?;
    Some(OutdatedChecker { copy, original, backup, is_from_course })
}

fn have_same_verdicts(root: &Path, versions: [&str; 2]) -> bool {
    let fingerprints = versions.map(checker_fingerprint);
    let listed = read(&root.join(VERSIONS_FILE)).unwrap_or_default();
    listed.lines().any(|line| fingerprints.iter().all(|fingerprint| line.contains(fingerprint)))
}

/// The 64-bit FNV-1a hash of the words in `code`. Unlike the standard library's hashes, it never changes.
pub fn checker_fingerprint(code: &str) -> String {
    let mut hash: u64 = 0xcbf2_9ce4_8422_2325;
    for byte in words(code).collect::<Vec<_>>().join(" ").bytes() {
        hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
    }
    format!("{hash:016x}")
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.trim_start_matches('\u{feff}').split_whitespace()
}

impl fmt::Display for OutdatedChecker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [copy, original, backup] =
            [&self.copy, &self.original, &self.backup].map(|path| shell::quoted(path.display()));
        writeln!(f, "{copy} differs from {original}, the challenge's checker.")?;
        write!(
            f,
            "To update it, and keep a backup: mv -i {copy} {backup} && cp -i {original} {copy}"
        )
    }
}
