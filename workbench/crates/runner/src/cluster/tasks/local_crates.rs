//! Finds the crates that a server's author has written: the server's crate and its path dependencies.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{env, fs};

/// The packages that test a server. A lock file lists them among its dependencies, but no node uses their statics.
const TOOLS: [&str; 8] = [
    "workbench",
    "workbench_intercept",
    "workbench_make",
    "workbench_runner",
    "workbench_world",
    "book_check",
    "book_rules",
    "known_bad",
];

/// The crate of `package`, followed by its direct and indirect path dependencies. Empty if no `Cargo.lock` above this
/// program or its working directory has such a local package.
pub fn local_crates(package: &str) -> Vec<String> {
    let manifest = env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
    let starts = [manifest, env::current_exe().ok(), env::current_dir().ok()];
    let folders = starts.iter().flatten().flat_map(|start| start.ancestors());
    let locks = folders.filter_map(|folder| fs::read_to_string(folder.join("Cargo.lock")).ok());
    locks.map(|lock| in_lock(&lock, package)).find(|crates| !crates.is_empty()).unwrap_or_default()
}

fn in_lock(lock: &str, package: &str) -> Vec<String> {
    // Every simulation starts with this search, and an unoptimised TOML parser would take longer than many runs.
    let mut local = BTreeMap::new();
    for entry in lock.split("[[package]]").filter(|entry| !entry.contains("\nsource = ")) {
        // An entry's strings are its name, its version and its dependencies.
        let strings: Vec<&str> = entry.split('"').skip(1).step_by(2).collect();
        if let [name, _version, dependencies @ ..] = &strings[..] {
            local.insert(crate_name(name), dependencies.to_vec());
        }
    }
    local.retain(|name, _| !TOOLS.contains(&name.as_str()));

    let mut crates = vec![];
    let mut pending = vec![package];
    while let Some(package) = pending.pop() {
        if let Some((name, dependencies)) = local.remove_entry(&crate_name(package)) {
            crates.push(name);
            pending.extend(dependencies);
        }
    }
    crates
}

/// In a list of dependencies, a version may follow the package's name.
fn crate_name(package: &str) -> String {
    package.split(' ').next().unwrap_or(package).replace('-', "_")
}

#[cfg(test)]
mod tests {
    use super::in_lock;

    #[test]
    fn path_dependencies_count_but_registries_tools_and_other_stages_do_not() {
        let package = |name: &str, rest: &str| {
            format!("[[package]]\nname = \"{name}\"\nversion = \"0.1.0\"\n{rest}\n")
        };
        let lock = [
            package("my-stage", r#"dependencies = ["my-gossip 0.1.0", "tokio", "workbench"]"#),
            package("my-gossip", r#"dependencies = ["my-state"]"#),
            package("my-state", ""),
            package("tokio", r#"source = "registry""#),
            package("workbench", r#"dependencies = ["echo"]"#),
            package("echo", ""),
        ];
        assert_eq!(in_lock(&lock.concat(), "my_stage"), ["my_stage", "my_gossip", "my_state"]);
        assert!(in_lock(&lock.concat(), "a_test_program").is_empty());
    }
}
