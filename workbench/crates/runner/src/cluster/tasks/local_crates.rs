//! Tells the crates that a server's author has written from the other crates in this program.
//!
//! A crate is local if it belongs to a package that has no source in `Cargo.lock`. Any other crate is external: nothing lists
//! the crates that come with Rust, or the library names of downloaded packages.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use super::renamed_libraries::renamed_libraries;

/// The crates that test a server. No node uses their statics.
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

/// How the names of two kinds of program start: a stage's simulation, of which `watch` runs a renamed copy, and the
/// program that rustdoc generates.
const PROGRAM_PREFIXES: [&str; 2] = ["simulate_", "doctest_"];

/// Where a crate comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// A library on this machine, whose statics a server may use.
    Local,
    /// A test, an example or one of our tools.
    Harness,
    /// The standard library, a registry or git.
    External,
}

/// What is known about the crates in this program.
#[derive(Debug)]
pub struct Crates {
    /// The names of the local packages' crates.
    local: BTreeSet<String>,
    /// The crate that has the `main` function.
    program: String,
}

impl Crates {
    /// Returns `None` if no `Cargo.lock` above this program or its working directory lists the workbench.
    pub fn of_this_program() -> Option<Crates> {
        let program = env::current_exe().ok();
        let manifest = env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
        let starts = [manifest, program.clone(), env::current_dir().ok()];
        let mut folders = starts.iter().flatten().flat_map(|start| start.ancestors());
        let program = program.unwrap_or_default();
        folders.find_map(|workspace| {
            let lock = fs::read_to_string(workspace.join("Cargo.lock")).ok()?;
            lock.contains(env!("CARGO_PKG_NAME")).then(|| Crates::new(workspace, &lock, &program))
        })
    }

    /// The crates of a `program` that was built in the folder `workspace`, whose `Cargo.lock` has the text `lock`.
    pub(super) fn new(workspace: &Path, lock: &str, program: &Path) -> Crates {
        let mut local = renamed_libraries(workspace);
        // Every simulation starts with this search, and an unoptimised TOML parser would take longer than many runs.
        for entry in lock.split("[[package]]").filter(|entry| !entry.contains("\nsource = ")) {
            // An entry's first string is its name.
            local.extend(entry.split('"').nth(1).map(|name| name.replace('-', "_")));
        }
        Crates { local, program: crate_of(program) }
    }

    /// Where the crate with this name comes from.
    pub fn origin(&self, name: &str) -> Origin {
        let is_program =
            name == self.program || PROGRAM_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        if TOOLS.contains(&name) {
            Origin::Harness
        } else if self.local.contains(name) {
            Origin::Local
        } else if is_program {
            Origin::Harness
        } else {
            Origin::External
        }
    }
}

/// The crate from which cargo has built `program`. A test's file name ends with a hash.
fn crate_of(program: &Path) -> String {
    const HASH_DIGITS: usize = 16;
    let file = program.file_stem().unwrap_or_default().to_string_lossy();
    let name = match file.rsplit_once('-') {
        Some((name, hash)) if hash.len() == HASH_DIGITS => name,
        _ => &file,
    };
    name.replace('-', "_")
}
