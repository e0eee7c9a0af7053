//! Turns a copied folder into a stage.
//!
//! After `cp -r my-echo second`, both folders hold a package called `my-echo`, and cargo rejects the whole workspace.
//! We give the copy the name of its folder, as `make new MODULE=second FROM=my-echo` would have done.

use std::fs;
use std::path::Path;

use super::manifest::Manifest;
use super::name::{crate_name, package_rejection};
use super::new::{files, is_crate_name_a_module};
use super::source::{read, rename, write};
use crate::error::{MakeError, reject};
use crate::workspace::{OWN_DESCRIPTION, StageCrate, Workspace};

/// Renames the package of each copied stage, which shares its package's name with another stage. Returns a note for
/// each such stage, which says what was changed, or what the user must do instead.
pub fn rename_copies(workspace: &Workspace) -> Vec<String> {
    let mut notes = vec![];
    for (stage, original) in copies(workspace) {
        let package = workspace.stage_crate(stage).package;
        let twins = format!("{stage} and {original} both had the package name `{package}`");
        let name = usual_package(workspace, stage);
        // After `mv mine old` and `cp -r backup mine`, the package in old/ still has the name that the copy needs.
        if let Some(moved) = workspace.own_stage_of(&name).filter(|moved| *moved != stage)
            && rename_package(workspace, moved, stage).is_ok()
        {
            notes.push(format!(
                "The package in {moved}/ is now called `{moved}`, instead of `{name}`."
            ));
        }
        let [source, copy] = [original, stage]
            .map(|stage| workspace.root().join(workspace.stage_crate(stage).folder));
        let renamed = replace_broken_links(&copy, &source)
            .and_then(|()| rename_package(workspace, stage, original));
        notes.push(match renamed {
            Ok(()) => format!("{twins}, so the package in {stage}/ is now called `{name}`."),
            Err(why) => format!(
                "{twins}, which cargo rejects. Rename the folder {stage}/, or move it out of the clone. \
                 Its package can't be named after it: {why}."
            ),
        });
    }
    notes
}

/// Each copied stage, with its original.
fn copies(workspace: &Workspace) -> Vec<(&str, &str)> {
    let stages = workspace.stages().into_iter();
    let packages: Vec<_> =
        stages.map(|stage| (stage, workspace.stage_crate(stage).package)).collect();
    let is_renamed =
        |(stage, package): &&(&str, String)| *package != usual_package(workspace, stage);
    let copies = packages.iter().filter(is_renamed).filter_map(|(stage, package)| {
        // The original is the stage that is named after the package. If every folder was renamed, it is the first one.
        let namesakes = packages.iter().filter(|(_, other)| other == package);
        let (original, _) = namesakes.min_by_key(is_renamed)?;
        (original != stage).then_some((*stage, *original))
    });
    copies.collect()
}

/// The package name that matches a stage's folder.
fn usual_package(workspace: &Workspace, stage: &str) -> String {
    StageCrate::locate(workspace.root(), stage).package
}

/// `cp -r` keeps a relative link, which may then lead nowhere. Replaces each such link with the original's file.
fn replace_broken_links(copy: &Path, original: &Path) -> Result<(), MakeError> {
    for entry in copy.read_dir().map_err(MakeError::path("read", copy))?.flatten() {
        let path = entry.path();
        let source = original.join(entry.file_name());
        if !path.exists() && source.is_file() {
            fs::remove_file(&path)
                .and_then(|()| crate::files::replace(&path, fs::read(source)?))
                .map_err(MakeError::path("replace", &path))?;
        } else if path.is_dir() && !path.is_symlink() {
            replace_broken_links(&path, &source)?;
        }
    }
    Ok(())
}

/// Names the package of `stage` after its folder, in its manifest and its code.
fn rename_package(workspace: &Workspace, stage: &str, original: &str) -> Result<(), MakeError> {
    let root = workspace.root();
    let copy = &workspace.stage_crate(stage);
    let name = &usual_package(workspace, stage);
    if copy.package == *name {
        return Ok(());
    }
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
    let mut manifest = Manifest::read(&path)?;
    manifest.rename(&copy.package, name, &format!("{OWN_DESCRIPTION}, copied from {original}."));
    if !manifest.has_challenge() {
        manifest.set_challenge(original, "");
    }
    write(&path, &manifest.to_string())
}
