//! A long sweep gets a profile-guided build, if Rust has the tools. Scripts replace them here.

use crate::folder::{Folder, assert_contains};

const LONG_SWEEP: &str = "make sweep MODULE=echo SEEDS=100000 FLAGS=--strict";
const SIMULATION: &str = "target/debug/simulate-echo";

const RUSTC: &str = r#"#!/bin/sh
if [ "$1" = -vV ]; then echo 'LLVM version: 22.1.2'; else echo "$PWD/rust/some-host/lib"; fi
"#;

/// A fake simulation. It appends its arguments to a file, and creates the profile's folder when it is profiled.
const COUNTING: &str = r#"#!/bin/sh
echo "$@" >>"$0.args"
[ -z "$LLVM_PROFILE_FILE" ] || mkdir "$(dirname "$LLVM_PROFILE_FILE")"
"#;

/// A workspace whose Rust has LLVM 22, with an `llvm-profdata` of `version` at `path`.
fn with_merger(path: &str, version: &str) -> Folder {
    let folder = Folder::with_makefile();
    folder.program("bin/rustc", RUSTC);
    folder.write("rust/some-host/lib/libprofiler_builtins-1.rlib", "");
    let merger = format!(
        "#!/bin/sh\nif [ $1 = merge ]; then touch \"$4\"; else echo '  LLVM version {version}'; fi\n"
    );
    folder.program(path, &merger);
    folder.program(SIMULATION, COUNTING);
    folder
}

#[test]
fn the_first_seeds_are_profiled_again_only_when_the_program_changes() {
    let folder = with_merger("rust/some-host/bin/llvm-profdata", "22.1.2-rust");
    let profiles = || {
        folder.shell(LONG_SWEEP).succeeds();
        let builds = folder.called("bin/cargo").expect("builds");
        let (first, second) = builds.split_once(" rustc ").expect("two builds");
        assert_contains(
            first,
            r#"--target some-host --config target."cfg(not(any()))".rustflags=["-Cprofile-generate"]"#,
        );
        assert_contains(second, r#"["-Cprofile-use=/"#);
        assert_contains(second, r#"/target/debug/simulate-echo.profdata"]"#);
        let calls = folder.called(SIMULATION).expect("a sweep");
        let (before, flags) = calls.split_once("sweep --seeds 100000 ").expect("a long sweep");
        assert!(before.is_empty() || before == format!("outcomes {flags} --seeds 100 "), "{calls}");
        !before.is_empty()
    };
    assert!(profiles());
    assert!(!profiles());
    folder.shell(&format!("touch -t 200001010000 {SIMULATION}.profdata")).succeeds();
    assert!(profiles());
}

#[test]
fn flags_that_limit_a_sweep_are_not_passed_to_the_profiling_run() {
    let folder = with_merger("bin/llvm-profdata", "22.1.2");
    folder
        .shell("make sweep MODULE=echo SEEDS=100000 FLAGS='--strict --fail-fast --jobs 2'")
        .succeeds();
    let calls = folder.called(SIMULATION).expect("a sweep");
    assert_contains(&calls, " --strict --seeds 100 sweep ");
    assert!(calls.ends_with(" --strict --fail-fast --jobs 2"), "{calls}");
}

#[test]
fn llvm_profdata_must_match_the_compilers_llvm_version() {
    let folder = with_merger("bin/llvm-profdata", "22.0.1");
    assert_contains(&folder.shell(LONG_SWEEP).succeeds(), "The build is profile-guided");
    let folder = with_merger("bin/llvm-profdata", "19.1.7");
    assert_contains(&folder.shell(LONG_SWEEP).succeeds(), "rustup component add llvm-tools");
    let build = folder.called("bin/cargo").expect("a build");
    assert!(build.contains("--profile sweep") && !build.contains("rustflags"), "{build}");
}

#[test]
fn without_a_profile_the_sweep_still_runs_and_with_wrong_flags_nothing_more_is_built() {
    let folder = with_merger("bin/llvm-profdata", "22.1.2");
    folder.program(SIMULATION, "#!/bin/sh\necho \"$@\"\n");
    let printed = folder.shell(LONG_SWEEP).succeeds();
    assert_contains(&printed, "Is RUSTFLAGS set?");
    assert_contains(&printed, "sweep --seeds 100000 ");
    assert!(!folder.called("bin/cargo").expect("builds").contains("profile-use"));

    folder.program(SIMULATION, "#!/bin/sh\necho no such flag >&2\nexit 2\n");
    assert_contains(&folder.shell(LONG_SWEEP).fails(), "no such flag");
    assert_eq!(folder.called("bin/cargo").expect("a build").matches("--example").count(), 1);
}

/// Uses the real cargo, to see how it merges our setting with the user's.
#[test]
fn the_users_rustflags_are_kept_however_they_are_configured() {
    for config in [
        "[build]\nrustflags = '--cfg mine'",
        "[build]\nrustflags = ['--cfg', 'mine']",
        "[target.'cfg(all())']\nrustflags = '--cfg mine'",
    ] {
        let folder = with_merger("bin/llvm-profdata", "22.1.2");
        folder.write(".cargo/config.toml", config);
        folder.shell(LONG_SWEEP).succeeds();
        let builds = folder.called("bin/cargo").expect("builds");
        let setting = builds.split(' ').find(|word| word.contains("rustflags=")).expect(&builds);

        folder.write("Cargo.toml", "[workspace]\nmembers = ['echo']\n");
        let check = format!("rm -r bin && cargo check --verbose --config '{setting}'");
        let printed = folder.shell(&check).succeeds();
        assert_contains(&printed, " --cfg mine");
        assert_contains(&printed, " -Cprofile-generate");
    }
}

#[test]
fn the_rustflags_of_all_config_files_are_joined() {
    let folder = with_merger("bin/llvm-profdata", "22.1.2");
    folder.write("cargo-home/config.toml", "[build]\nrustflags = ['--cfg=home']");
    folder.write(".cargo/config.toml", "[build]\nrustflags = ['--cfg=near']");
    folder.shell(&format!("CARGO_BUILD_RUSTFLAGS=--cfg=set {LONG_SWEEP}")).succeeds();
    let builds = folder.called("bin/cargo").expect("builds");
    assert_contains(&builds, r#"["--cfg=home","--cfg=near","--cfg=set","-Cprofile-generate"]"#);
}
