//! Reads cargo's *dep-info* files, the only complete list of what a program is built from.
//!
//! Cargo writes one beside each program, in the notation of make. It includes path dependencies, modules with a
//! `#[path]`, and the files of `include_str!`. For `node`, that is `node.d`:
//!
//! ```text
//! /my\ node/target/debug/node: /my\ node/src/main.rs /my\ node/src/rpc.rs
//! ```

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The files that the last builds of some programs have read, and the manifests of their crates. A missing dep-info file
/// lists nothing.
pub fn build_inputs(dep_infos: &[PathBuf]) -> BTreeSet<PathBuf> {
    let mut inputs = BTreeSet::new();
    for dep_info in dep_infos {
        let rule = fs::read_to_string(dep_info).unwrap_or_default();
        inputs.extend(listed_in(&rule).into_iter().filter(|input| !is_generated(input, dep_info)));
    }
    let manifests: Vec<PathBuf> = inputs.iter().filter_map(|input| manifest_of(input)).collect();
    inputs.extend(manifests);
    inputs
}

/// The inputs that the text of a dep-info file lists.
pub fn listed_in(rule: &str) -> Vec<PathBuf> {
    let Some((_, list)) = rule.lines().next().unwrap_or_default().split_once(": ") else {
        return vec![];
    };
    // No path contains a NUL, so it can stand in for the escaped spaces.
    list.replace("\\ ", "\0").split(' ').map(|path| path.replace('\0', " ").into()).collect()
}

/// Whether a build script has written `input`. A program is in its profile's folder, or in `examples` below that.
fn is_generated(input: &Path, dep_info: &Path) -> bool {
    let mut folders = dep_info.ancestors().skip(1).take(2);
    folders.any(|profile| input.starts_with(profile.join("build")))
}

fn manifest_of(source: &Path) -> Option<PathBuf> {
    source.ancestors().map(|folder| folder.join("Cargo.toml")).find(|manifest| manifest.is_file())
}
