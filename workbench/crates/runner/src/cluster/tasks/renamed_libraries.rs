//! Finds the local libraries that have a name of their own. `Cargo.lock` has only the names of their packages.
//!
//! Every simulation starts with this search, so it scans the manifests' lines instead of parsing them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The library names that the manifests declare, in the members of a `workspace` and in their path dependencies.
pub fn renamed_libraries(workspace: &Path) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    let mut visited = BTreeSet::new();
    let mut pending = vec![workspace.to_owned()];
    while let Some(folder) = pending.pop() {
        if let Ok(manifest) = fs::read_to_string(folder.join("Cargo.toml"))
            && let Ok(folder) = folder.canonicalize()
            && visited.insert(folder.clone())
        {
            names.extend(library_name(&manifest).map(str::to_owned));
            // Any string may be the path of a member or of a dependency. The others lead to no manifest.
            for path in manifest.lines().flat_map(strings) {
                pending.extend(possible_folders(&folder, path));
            }
        }
    }
    names
}

/// The value of `name` in the table `lib`.
fn library_name(manifest: &str) -> Option<&str> {
    let mut is_in_table = false;
    for line in manifest.lines() {
        let code: String = line.split_whitespace().collect();
        if code.starts_with('[') {
            is_in_table = code.starts_with("[lib]");
        } else if (is_in_table && code.starts_with("name=")) || code.starts_with("lib.name=") {
            return strings(line).next();
        } else if code.starts_with("lib={") {
            return strings(line.split_once("name")?.1).next();
        }
    }
    None
}

/// The quoted strings in a line of TOML.
fn strings(line: &str) -> impl Iterator<Item = &str> {
    let code = if line.trim_start().starts_with('#') { "" } else { line };
    let quote = code.chars().find(|character| matches!(character, '"' | '\'')).unwrap_or('"');
    code.split(quote).skip(1).step_by(2)
}

/// The folders that `path` may mean in the manifest of `folder`. A pattern, such as `crates/*`, may mean any subfolder.
fn possible_folders(folder: &Path, path: &str) -> Vec<PathBuf> {
    let Some((start, _)) = path.split_once('*') else { return vec![folder.join(path)] };
    let parent = start.rsplit_once('/').map_or("", |(parent, _)| parent);
    let entries = fs::read_dir(folder.join(parent)).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_in_members_and_in_their_path_dependencies() {
        let root = tempfile::tempdir().unwrap();
        for (folder, manifest) in [
            ("clone", "[workspace]\nmembers = [\n  \"*/src/..\",\n  'crates/x*',\n]"),
            ("clone/stage", "[package]\nname = 'stage'\n[dependencies]\na = { path = '../../a' }"),
            ("clone/crates/x", "lib.name = \"dotted\""),
            ("clone/y", "lib = { path = 'y.rs', name = 'inline' }"),
            ("a", "[lib] # Ours.\nname = 'beside'\n[[bin]]\nname = 'tool'\nb.path = '../clone/y'"),
            ("unrelated", "[lib]\nname = 'unrelated'"),
        ] {
            fs::create_dir_all(root.path().join(folder)).unwrap();
            fs::write(root.path().join(folder).join("Cargo.toml"), manifest).unwrap();
        }
        let names = renamed_libraries(&root.path().join("clone"));
        assert_eq!(Vec::from_iter(names), ["beside", "dotted", "inline"]);
    }
}
