//! Which commands reuse the libraries that a reader has already built.
//!
//! Cargo compiles a library again if any of its dependencies gets another feature, so one line in a manifest can cost
//! every reader minutes. These tests notice that without compiling: cargo creates a folder for each build that it
//! plans, and the compiler here then fails. They depend on the layout of cargo's folder, so `make test-all` omits them.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use crate::folder::{Folder, repository};

/// A cargo that claims to have built a program, so that a command continues with its later builds.
const OPTIMISTIC_CARGO: &str = r#"#!/bin/sh
cargo "$@" || echo '"executable":"/nonexistent/program"'
"#;

/// The builds that a shell command needs, each named by its package and its hash. In the command, `$OPTIMISTIC_CARGO`
/// is the path of that script.
fn all_builds(command: &str) -> BTreeSet<String> {
    let folder = Folder::with_makefile();
    // Cargo also asks the compiler for its version and targets.
    folder
        .program("bin/no-rustc", "#!/bin/sh\ncase $* in *--emit=*) exit 1 ;; esac\nexec \"$@\"\n");
    folder.program("bin/optimistic-cargo", OPTIMISTIC_CARGO);
    let mut shell = Command::new("sh");
    shell.args(["-c", command]).current_dir(repository()).env_remove("MAKEFLAGS");
    shell.env("RUSTC_WRAPPER", folder.path("bin/no-rustc"));
    shell.env("OPTIMISTIC_CARGO", folder.path("bin/optimistic-cargo"));
    let output = shell.env("CARGO_TARGET_DIR", folder.path("target")).output().unwrap();
    let (planned, mut builds) = (folder.path("target/debug/build"), BTreeSet::new());
    for package in names_in(&planned) {
        let hashes = names_in(&planned.join(&package));
        builds.extend(hashes.iter().map(|hash| format!("{package}-{hash}")));
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(!builds.is_empty(), "`{command}` plans no build:\n{errors}");
    builds
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = folder.read_dir().into_iter().flatten();
    entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

fn is_build_of(package: &str, build: &str) -> bool {
    build.rsplit_once('-').is_some_and(|(name, _)| name == package)
}

/// The builds of `library` that a shell command needs.
fn builds(library: &str, command: &str) -> BTreeSet<String> {
    let mut builds = all_builds(command);
    builds.retain(|build| is_build_of(library, build));
    assert!(!builds.is_empty(), "`{command}` plans no build of {library}");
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

#[test]
#[ignore = "depends on the layout of cargo's folder"]
fn testing_one_stage_compiles_no_library_again() {
    let built = all_builds("CARGO=$OPTIMISTIC_CARGO make test");
    for stage in ["echo", "broadcast-3c"] {
        let needed = all_builds(&format!("CARGO=$OPTIMISTIC_CARGO make test MODULE={stage}"));
        assert!(needed.iter().any(|build| is_build_of("insta", build)), "its tests are planned");
        let again: Vec<_> =
            needed.difference(&built).filter(|build| !is_build_of(stage, build)).collect();
        assert!(again.is_empty(), "after `make test`, testing {stage} would compile {again:?}");
    }
}

#[test]
#[ignore = "depends on the layout of cargo's folder"]
fn a_stages_node_and_tests_reuse_its_simulation() {
    let later = ["CARGO=$OPTIMISTIC_CARGO make test MODULE=echo"];
    for library in ["tokio", "common", "workbench"] {
        assert_shared(library, "make simulate MODULE=echo", &later);
    }
}
