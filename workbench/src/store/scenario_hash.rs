//! Recognises a scenario that the user has edited. The workbench stores the SHA-256 of each scenario that it writes, in a
//! hidden file beside it.

use std::fs;
use std::path::{Path, PathBuf};

use hmac_sha256::Hash;

/// The contents of the hash file for a scenario with this `text`.
pub fn of(text: &[u8]) -> [u8; 32] {
    Hash::hash(text)
}

/// The hash file of a scenario: `.scenario.sha256` for `scenario.toml`.
pub fn path(scenario: &Path) -> PathBuf {
    let name = scenario.file_stem().unwrap_or_default().display();
    scenario.with_file_name(format!(".{name}.sha256"))
}

/// Whether the scenario is as the workbench wrote it. `None` if it has no hash.
pub fn matches(scenario: &Path) -> Option<bool> {
    let hash = fs::read(path(scenario)).ok()?;
    Some(fs::read(scenario).is_ok_and(|text| hash == of(&text)))
}
