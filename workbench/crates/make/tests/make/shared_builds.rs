//! Which commands reuse the libraries that a reader has already built.
//!
//! Cargo compiles a library again if any of its dependencies gets another feature, so one line in a manifest can cost
//! every reader minutes. These tests notice that without compiling: cargo creates a folder for each build that it
//! plans, and the compiler here then fails. They depend on the layout of cargo's folder, so `make test-all` omits them.

use std::collections::BTreeSet;
use std::process::Command;

use crate::folder::{Folder, repository};

/// The builds of `library` that a shell command needs, each named by its hash.
fn builds(library: &str, command: &str) -> BTreeSet<String> {
    let folder = Folder::with_makefile();
    // Cargo also asks the compiler for its version and targets.
    folder
        .program("bin/no-rustc", "#!/bin/sh\ncase $* in *--emit=*) exit 1 ;; esac\nexec \"$@\"\n");
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).current_dir(repository()).env_remove("MAKEFLAGS");
    shell.env("RUSTC_WRAPPER", folder.path("bin/no-rustc"));
    let output = shell.env("CARGO_TARGET_DIR", folder.path("target")).output().unwrap();
    let planned = folder.path("target/debug/.fingerprint").read_dir().into_iter().flatten();
    let builds: BTreeSet<_> = planned
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|build| build.rsplit_once('-').is_some_and(|(name, _)| name == library))
        .collect();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(!builds.is_empty(), "`{command}` plans no build of {library}:\n{errors}");
    builds
}

#[track_caller]
fn assert_shared(library: &str, first: &str, later: &[&str]) {
    let built = builds(library, first);
    let rebuilding: Vec<_> =
        later.iter().filter(|command| !builds(library, command).is_subset(&built)).collect();
    assert!(
        rebuilding.is_empty(),
        "after `{first}`, {rebuilding:?} would compile {library} again. \
         Compare their features with `cargo tree --edges features`"
    );
}

#[test]
#[ignore = "depends on the layout of cargo's folder"]
fn later_commands_reuse_the_first_run() {
    let first = "make run MODULE=broadcast-3c";
    let later = ["make run MODULE=echo", "make run MODULE=raft-log", "make lab", "make book-serve"];
    assert_shared("workbench-runner", first, &later);
    assert_shared("serde_json", first, &["make book"]);
}

#[test]
#[ignore = "depends on the layout of cargo's folder"]
fn later_commands_reuse_the_first_simulation() {
    let later = [
        "make sweep MODULE=broadcast-3c",
        "make shrink MODULE=raft-log",
        "make watch MODULE=echo",
        "make progress",
        "make run MODULE=broadcast-3d",
        "make test",
        "make test MODULE=echo",
        "cargo run --package workbench --features allocator",
        "cargo test",
        "cargo test --package workbench",
        "cargo test --package contract-tests",
        "cargo test --package book-runs",
        "cargo test --package book-builder",
    ];
    assert_shared("workbench-runner", "make simulate MODULE=echo", &later);
}
