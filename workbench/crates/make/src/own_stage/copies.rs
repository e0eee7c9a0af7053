//! Turns a copied folder into a stage.
//!
//! After `cp -r my-echo second`, both folders hold a package called `my-echo`, and cargo rejects the whole workspace.
//! We give the copy the name of its folder, as `make new MODULE=second FROM=my-echo` would have done.

use std::path::Path;

use super::manifest::Manifest;
use super::name::{crate_name, package_rejection};
use super::new::{files, is_crate_name_a_module, read, rename, write};
use crate::error::{MakeError, reject};
use crate::workspace::{StageCrate, Workspace};

/// Renames the package of each of the user's stages that shares its package's name with another stage. Returns a note
/// for each such stage, which says what was changed, or what the user must do instead.
pub fn rename_copies(workspace: &Workspace) -> Vec<String> {
    let stages = workspace.stages().into_iter();
    let crates: Vec<_> = stages.map(|stage| (stage, workspace.stage_crate(stage))).collect();
    let is_renamed = |(stage, found): &&(&str, StageCrate)| {
        found.package != *stage && !workspace.is_listed(stage)
    };
    let notes = crates.iter().filter(is_renamed).filter_map(|(stage, copy)| {
        // The original is the stage that is named after the package. If every folder was renamed, it is the first one.
        let namesakes = crates.iter().filter(|(_, other)| other.package == copy.package);
        let (original, _) = namesakes.min_by_key(is_renamed).filter(|(other, _)| other != stage)?;
        let twins = format!("{stage} and {original} both had the package name `{}`", copy.package);
        Some(match rename_copy(workspace.root(), stage, copy, original) {
            Ok(()) => format!("{twins}, so the package in {stage}/ is now called `{stage}`."),
            Err(why) => format!(
                "{twins}, which cargo rejects. Rename the folder {stage}/, or move it out of the clone. \
                 Its package can't be named after it: {why}."
            ),
        })
    });
    notes.collect()
}

fn rename_copy(
    root: &Path,
    name: &str,
    copy: &StageCrate,
    original: &str,
) -> Result<(), MakeError> {
    package_rejection(name, root).map_or(Ok(()), reject)?;
    let folder = root.join(&copy.folder);
    for code in ["src", "examples", "tests", "benches"] {
        for path in files(&folder.join(code))? {
            let file = path.strip_prefix(&folder).unwrap_or(&path);
            if path.extension().is_some_and(|end| end == "rs")
                && !is_crate_name_a_module(root, copy, file)
            {
                let text = read(&path)?;
                let renamed = rename(&text, &crate_name(&copy.package), &crate_name(name));
                if renamed != text {
                    write(&path, &renamed)?;
                }
            }
        }
    }
    let path = root.join(copy.manifest());
    let mut manifest = Manifest(read(&path)?);
    manifest.rename(&copy.package, name, &format!("Your own stage, copied from {original}."));
    if !manifest.has_challenge() {
        manifest.set_challenge(original, "");
    }
    write(&path, &manifest.0)
}
