//! The table `[package.metadata.stage]` in the `Cargo.toml` of a stage.

use std::fs;
use std::path::Path;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::definition::Definition;
use super::spelling::typos;
use super::stage_crate::StageCrate;
use crate::error::MakeError;
use crate::toml_path::value_at;

pub(crate) const STAGE_TABLE: &str = "package.metadata.stage";

/// The start of the description that `make new` gives a package.
pub(crate) const OWN_DESCRIPTION: &str = "Your own stage";

/// Reads a stage's challenge. Returns `None` if the crate is not a stage.
pub(super) fn read(root: &Path, name: &str) -> Option<Definition> {
    let folder = root.join(StageCrate::locate(root, name).folder);
    let bytes = fs::read(folder.join("Cargo.toml")).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let (manifest, errors) = DeTable::parse_recoverable(&text);
    let table = value_at(manifest.get_ref(), STAGE_TABLE).map(Spanned::get_ref);
    if table.is_none() && !folder.join("examples/simulate.rs").exists() {
        return None;
    }
    let field = |name: &str| table?.get(name)?.get_ref().as_str();
    let mut stage = Definition::new(name, None);
    stage.previous = field("previous").map(str::to_owned);
    stage.passed = table.map(passed_challenges).unwrap_or_default();
    match (errors.first(), field("flags").filter(|flags| !flags.trim().is_empty())) {
        (Some(error), _) => {
            stage.mistake = Some(format!("{name}/Cargo.toml: {}", error.to_string().trim_end()))
        }
        // The user's stage has the same name as a stage in the book, so default to the book's challenge.
        (None, None) if StageCrate::is_shadowed(root, name) => stage.add(&format!("$({name})")),
        (None, None) => {
            stage.mistake = Some(format!(
                "{name}/Cargo.toml: [package.metadata.stage] names no challenge: write flags = \"$(echo)\""
            ));
        }
        (None, Some(flags)) if flags.contains("${") => {
            stage.mistake = Some(format!(
                "{name}/Cargo.toml: `flags` doesn't support ${{…}}: name a challenge as in $(echo)"
            ));
        }
        (None, Some(flags)) => stage.add(flags),
    }
    let mut keys = table.and_then(DeValue::as_table).into_iter().flat_map(|table| table.keys());
    if let Some(mistake) = keys.find_map(|key| misspelt_key(key.get_ref())) {
        stage.mistake.get_or_insert(format!("{name}/Cargo.toml: [{STAGE_TABLE}] {mistake}"));
    }
    Some(stage)
}

fn passed_challenges(table: &DeValue) -> Vec<String> {
    let Some(list) = table.get("passed").and_then(|list| list.get_ref().as_array()) else {
        return vec![];
    };
    list.iter().filter_map(|name| name.get_ref().as_str()).map(str::to_owned).collect()
}

/// Whether a top-level folder called `name` holds a stage that `make new` created, and that chooses its own challenge.
pub(super) fn has_own_challenge(root: &Path, name: &str) -> bool {
    let stage = StageCrate::top_level(name);
    let Ok(text) = fs::read_to_string(root.join(stage.manifest())) else { return false };
    let (manifest, _) = DeTable::parse_recoverable(&text);
    let manifest = manifest.get_ref();

    let description =
        value_at(manifest, "package.description").and_then(|text| text.get_ref().as_str());
    let is_own = description.is_some_and(|text| text.starts_with(OWN_DESCRIPTION));
    is_own && value_at(manifest, &format!("{STAGE_TABLE}.flags")).is_some()
}

/// An error for a misspelt key, which the workbench would otherwise ignore.
fn misspelt_key(key: &str) -> Option<String> {
    let advice = match key {
        "previous" => return None,
        _ if typos(key, "previous").is_some() => "write `previous`",
        _ if typos(key, "targets").is_some() => "add the targets to `flags`",
        _ => return None,
    };
    Some(format!("has no key `{key}`: {advice}"))
}

/// Replaces the challenge in the `Cargo.toml` of a user's stage, and leaves the rest of the file unchanged.
/// Returns false if the `flags` key doesn't refer to a challenge, such as `$(echo)`.
pub fn set_challenge(root: &Path, stage: &str, challenge: &str) -> Result<bool, MakeError> {
    let path = root.join(StageCrate::find(root, stage).manifest());
    let text = fs::read_to_string(&path).map_err(MakeError::path("read", &path))?;
    let Some(text) = with_challenge(&text, challenge) else { return Ok(false) };
    crate::files::replace(&path, text).map_err(MakeError::path("write", &path))?;
    Ok(true)
}

fn with_challenge(text: &str, challenge: &str) -> Option<String> {
    let manifest = DeTable::parse(text).ok()?;
    let span = value_at(manifest.get_ref(), STAGE_TABLE)?.get_ref().get("flags")?.span();
    let (before, after) = (&text[..span.start], &text[span.end..]);
    let (opening, rest) = text[span].split_once("$(")?;
    let (old, more) = rest.split_once(')')?;
    let before = before.replacen(&challenge_comment(old), &challenge_comment(challenge), 1);
    Some(format!("{before}{opening}$({challenge}){more}{after}"))
}

/// The start of a `challenge_comment`.
pub(crate) const CHALLENGE_COMMENT: &str = "# Its challenge: the flags of ";

/// The first sentence of the comment that `make new` writes above `flags` in a stage's `Cargo.toml`.
pub(crate) fn challenge_comment(challenge: &str) -> String {
    format!("{CHALLENGE_COMMENT}{challenge}.")
}
