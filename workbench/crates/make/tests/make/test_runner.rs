//! Which tests `make test` and its relatives ask cargo to run.

use crate::folder::{Folder, assert_contains};

/// Each package's folder, its name, and the folders of its dependency and its dev-dependency.
const PACKAGES: [(&str, &str, &str, &str); 6] = [
    ("common", "common", "", ""),
    ("workbench", "workbench", "common", "second-stage"),
    ("echo", "echo", "common", "workbench"),
    ("second-stage", "second-stage", "common", "workbench"),
    ("mine", "mine", "common", "workbench"),
    ("book/tools/runs", "book-runs", "echo", ""),
];

const SIMULATION: &str = "target/debug/simulate-mine";

/// The calls that run a reader's own tests. The assessment runs the rule tests.
const OWN_TESTS: &str =
    "mine --profile dev --tests -- --exact --skip no_rule_is_broken; mine --profile dev --doc --;";

/// A committed workspace with the reader's stage `mine`. Its cargo records the calls that run tests. `cargo tree` is real.
fn workspace() -> Folder {
    let folder = Folder::with_makefile();
    for (path, name, dependency, dev_dependency) in PACKAGES {
        let mut manifest = format!("[package]\nname = '{name}'\nedition = '2024'\n");
        for (table, other) in [("dependencies", dependency), ("dev-dependencies", dev_dependency)] {
            if !other.is_empty() {
                manifest += &format!("[{table}]\n{other}.path = {:?}\n", folder.path(other));
            }
        }
        if name == "mine" {
            manifest += "[package.metadata.stage]\nflags = '$(echo)'\n";
        }
        folder.write(&format!("{path}/Cargo.toml"), &manifest);
        folder.write(&format!("{path}/src/lib.rs"), "");
        folder.write(&format!("{path}/tests/all/main.rs"), "");
    }
    let members = PACKAGES.map(|(path, ..)| path);
    folder.write("Cargo.toml", &format!("[workspace]\nresolver = '3'\nmembers = {members:?}\n"));
    let cargo = format!(
        "#!/bin/sh\n[ \"$1\" != tree ] || exec '{}' \"$@\"\n\
         [ \"$1\" != rustc ] || {{ echo '\"executable\":\"target/debug/x\"'; exit ${{BUILD:-0}}; }}\n\
         [ \"$1$2\" != build--quiet ] || exit ${{NODE:-0}}\n\
         [ \"$1\" != build ] || {{ echo '\"executable\":\"target/debug/x\"'; exit; }}\n\
         case $* in *--list*) printf %s \"${{LISTED-it_works: test}}\"; exit ${{LISTING:-0}};; esac\n\
         echo \"$*;\" >>\"$0.args\"\ncase $* in *'--profile debug'*) exit ${{FAIL:-0}};; esac\n",
        env!("CARGO")
    );
    folder.program("bin/cargo", &cargo);
    folder.simulation("mine");
    folder.write(".gitignore", "/bin\n/cargo-home\n/target\n/Cargo.lock\n");
    folder.shell("git init -q -b main && git add . && git commit -q -m Start").succeeds();
    folder
}

/// The recorded calls of cargo, without the words that most of them share.
fn calls(folder: &Folder) -> String {
    let calls = folder.called("bin/cargo").unwrap_or_default();
    let shared = ["test --no-fail-fast ", "--package "];
    shared.iter().fold(calls, |calls, words| calls.replace(words, ""))
}

#[test]
fn make_test_runs_the_top_level_stages_and_then_each_readers_stage() {
    let folder = workspace();
    folder.book_stage("later", "-w echo", "echo");
    assert_contains(&folder.shell("make test").succeeds(), "\n  passed   the challenge of mine\n");
    let calls_of_all = calls(&folder);
    assert_contains(&calls_of_all, "; verdict-tests echo second-stage --test all ");
    assert!(calls_of_all.ends_with(&format!("; {OWN_TESTS}")), "{calls_of_all}");
    folder.shell("make test MODULE=mine").succeeds();
    assert_eq!(calls(&folder), OWN_TESTS);
}

#[test]
fn make_test_fails_exactly_if_the_assessment_or_a_test_of_the_reader_does() {
    let folder = workspace();
    assert_contains(
        &folder.shell("BUILD=101 make test MODULE=mine").fails(),
        "mine does not compile",
    );
    assert_contains(&folder.shell("NODE=101 make test").fails(), "mine does not compile");

    folder.program(SIMULATION, "#!/bin/sh\nexit 1\n");
    for command in ["make test", "make test MODULE=mine"] {
        let summary = "  FAILED   the challenge of mine\n  passed   the tests of mine\n";
        assert_contains(&folder.shell(command).fails(), summary);
    }

    folder.simulation("mine");
    folder.program("bin/cargo", &folder.read("bin/cargo").replace("*'--profile debug'*", "*mine*"));
    let summary = "  passed   the challenge of mine\n  FAILED   the tests of mine\n";
    assert_contains(&folder.shell("FAIL=101 make test MODULE=mine").fails(), summary);
}

#[test]
fn a_stages_own_tests_are_skipped_after_an_unfinished_run_or_ctrl_c() {
    let folder = workspace();
    folder.program(SIMULATION, "#!/bin/sh\nexit 4\n");
    let summary = "  FAILED   the challenge of mine\n  skipped  the tests of mine: ";
    assert_contains(&folder.shell("make test MODULE=mine").fails(), summary);
    folder.program(SIMULATION, "#!/bin/sh\nexit 130\n");
    assert_contains(&folder.shell("make test MODULE=mine").fails(), "Error 130");
    assert_eq!(calls(&folder), "");
}

#[test]
fn tests_run_only_if_cargo_lists_some_or_cannot_build_them() {
    let folder = workspace();
    let printed = folder.shell("LISTED= make test MODULE=mine").succeeds();
    assert!(printed.ends_with("Summary:\n  passed   the challenge of mine\n"), "{printed}");
    assert_eq!(calls(&folder), "");

    folder.shell("LISTED= LISTING=101 make test MODULE=mine").succeeds();
    assert_eq!(calls(&folder), OWN_TESTS, "running them shows why they don't compile");
}

/// Uses the real cargo, and a program that does nothing instead of a simulation.
#[test]
fn a_failing_doctest_or_a_missing_main_function_fails_make_test() {
    let folder = Folder::with_makefile();
    folder.shell("rm -r bin target/debug").succeeds();
    folder.write("Cargo.toml", "[workspace]\nresolver = '3'\nmembers = ['echo', 'workbench']\n");
    let workbench = "[package]\nname = 'workbench'\nedition = '2024'\n[features]\nallocator = []\n";
    folder.write("workbench/Cargo.toml", workbench);
    folder.write("workbench/src/lib.rs", "");
    folder.write("echo/examples/simulate-echo.rs", "fn main() {}\n");
    folder.write("echo/src/main.rs", "fn main() {}\n");
    let printed = folder.shell("make test MODULE=echo").succeeds();
    assert!(!printed.contains("the tests of") && !printed.contains("0 tests"), "{printed}");

    folder.write("echo/src/lib.rs", "//! ```\n//! assert_eq!(1, 2);\n//! ```\n");
    let summary = "  passed   the challenge of echo\n  FAILED   the tests of echo\n";
    assert_contains(&folder.shell("make test MODULE=echo").fails(), summary);

    folder.write("echo/src/main.rs", "//! No main.\n");
    assert_contains(
        &folder.shell("make test MODULE=echo").fails(),
        "  FAILED   echo does not compile",
    );
}

#[test]
fn a_missing_verdict_is_no_failure_and_hides_none() {
    let folder = workspace();
    for status in [2, 5] {
        folder.program(SIMULATION, &format!("#!/bin/sh\nexit {status}\n"));
        let printed = folder.shell("make test MODULE=mine").fails();
        assert_contains(&printed, "  UNKNOWN  the challenge of mine has no verdict");
        assert!(!printed.contains("FAILED") && printed.ends_with("Error 2\n"), "{printed}");
        assert!(folder.shell("FAIL=101 make test").fails().ends_with("Error 1\n"));
    }
}

#[test]
fn after_ctrl_c_make_test_waits_for_the_running_program_and_starts_no_other() {
    let folder = workspace();
    // The second signal can be sent only if the parent has survived the first.
    let script = "#!/bin/sh\nkill -INT $PPID && sleep 0.1 && kill -INT $PPID && touch ended\n";
    folder.program(SIMULATION, script);
    assert_contains(&folder.shell("make test MODULE=mine").fails(), "Error 130");
    assert!(folder.path("ended").exists());
    assert_eq!(calls(&folder), "");
}

#[test]
fn a_program_is_assessed_by_the_workbench_without_any_rust_test() {
    let folder = workspace();
    let output =
        folder.shell("make test BIN=/opt/node CHALLENGE=echo SEED=7 FLAGS='-- quiet'").succeeds();
    assert_contains(&output, "\n  passed   the challenge of /opt/node\n");
    assert_eq!(
        folder.called("target/debug/workbench").unwrap(),
        "assess echo --bin /opt/node -- --reproduce-with make run BIN=/opt/node FLAGS=\"-- quiet\" DRAW=yes \
         --seed 7 -- quiet"
    );
    assert_eq!(calls(&folder), "");

    for (status, result) in [(1, "FAILED "), (2, "UNKNOWN"), (137, "ERROR  ")] {
        folder.program("target/debug/workbench", &format!("#!/bin/sh\nexit {status}\n"));
        let output = folder.shell("make test BIN=/opt/node CHALLENGE=echo").fails();
        assert_contains(&output, &format!("  {result}  the challenge of /opt/node"));
    }
    assert_contains(&folder.shell("make test BIN=/opt/node").fails(), "name a challenge");
}

#[test]
fn a_teacher_can_choose_the_challenge_the_seeds_and_flags_of_one_stage() {
    let folder = workspace();
    folder
        .shell("make test MODULE=mine/ CHALLENGE=echo SEED=7 SEEDS=5 FLAGS=--no-services")
        .succeeds();
    assert_eq!(
        folder.called(SIMULATION).unwrap(),
        "assess mine echo --seeds 5 -- --reproduce-with make simulate MODULE=mine FLAGS=\"--no-services\" DRAW=yes \
         --seed 7 --no-services"
    );

    assert_contains(&folder.shell("make test SEED=7").fails(), "name it with MODULE=");
    folder.shell("SEED=7 FLAGS=--strict make test").succeeds();
    assert!(folder.called(SIMULATION).unwrap().ends_with("MODULE=mine DRAW=yes"));
}

#[test]
fn make_test_ignores_exported_seeds_and_flags_but_shares_typed_ones_with_other_goals() {
    let folder = workspace();
    folder.shell("SEEDS=1 FLAGS=\"it's\" make test MODULE=mine").succeeds();
    let unchanged = "assess mine mine -- --reproduce-with make simulate MODULE=mine DRAW=yes";
    assert_eq!(folder.called(SIMULATION).unwrap(), unchanged);

    folder.shell("make sweep test MODULE=mine FLAGS=--strict").succeeds();
    let call = folder.called(SIMULATION).unwrap();
    assert!(call.starts_with("assess ") && call.ends_with(" --strict"), "{call}");
}

#[test]
fn another_makefile_can_build_on_our_goals() {
    let folder = workspace();
    folder.write("ci.mk", "include Makefile\nci: test sweep\n");
    folder.shell("MODULE=mine make -f ci.mk ci").succeeds();
}

#[test]
fn neither_a_usage_error_nor_the_help_is_a_verdict() {
    let folder = workspace();
    assert_contains(&folder.shell("make test MODULE=mine FLAGS=--help").succeeds(), "  skipped ");
    folder.program(SIMULATION, "#!/bin/sh\nexit 254\n");
    let text = folder.shell("make test MODULE=mine FLAGS=--typo").fails();
    assert_contains(&text, "  ERROR    the challenge of mine was not tested");
}

#[test]
fn a_server_that_is_wrong_on_purpose_does_not_fail_make_test() {
    let folder = workspace();
    folder.write("book/solutions/index.toml", "mine = { challenge = 'echo', wrong = true }\n");
    assert_contains(&folder.shell("make test").succeeds(), "  skipped  the challenge of mine: ");
    assert_eq!(folder.called(SIMULATION), None);
    assert!(calls(&folder).ends_with(OWN_TESTS));

    assert_contains(&folder.shell("make test MODULE=mine").succeeds(), "  skipped ");
    folder.program(SIMULATION, "#!/bin/sh\nexit 1\n");
    folder.shell("make test MODULE=mine CHALLENGE=echo").fails();
}

#[test]
fn a_pass_with_added_flags_is_marked_but_is_no_failure() {
    let folder = workspace();
    folder.program(SIMULATION, "#!/bin/sh\nexit 3\n");
    assert_contains(&folder.shell("make test").succeeds(), "  partial  the challenge of mine");
}

#[test]
fn make_test_all_omits_readers_stages_and_builds_unit_tests_only_for_stages_that_have_some() {
    let folder = workspace();
    folder.write("second-stage/src/log.rs", "#[tokio::test]\nasync fn appends() {}\n");
    folder.shell("make test-all").succeeds();
    let after_stages = "book-runs second-stage workbench --tests -- --skip .md; \
        book-runs second-stage workbench --test book; book-runs common echo second-stage workbench --doc;";
    let common = "common --tests --profile debug";
    assert_eq!(calls(&folder), format!("{common}; echo --test *; {after_stages}"));
    folder.shell("make test-rest").succeeds();
    let slow = "verdict-tests echo second-stage --test all -- after_faults::every_check_finds \
        table::every_invalid_run requirements::a_sweep storms::";
    assert_eq!(calls(&folder), format!("{slow}; {after_stages}"));
    folder.write("echo/tests/other.rs", "");
    folder.shell("make test-rest").succeeds();
    assert_eq!(calls(&folder), format!("{slow}; echo --test *; {after_stages}"));
}

#[test]
fn a_failure_fails_the_goal_and_the_other_tests_still_run() {
    let folder = workspace();
    let text = folder.shell("FAIL=101 make test").fails();
    assert_contains(&text, "\n  FAILED   common\n  passed   the top-level stages");
    assert_contains(&folder.shell("FAIL=101 make test-all").fails(), "Error 101");
    assert!(calls(&folder).ends_with(" --doc;"));
}

#[test]
fn a_unit_test_that_the_manifest_disables_is_an_error() {
    let folder = workspace();
    folder.shell("printf '[lib]\\ntest = false\\n' >>book/tools/runs/Cargo.toml").succeeds();
    folder.shell("make test-all").succeeds();
    folder.write("book/tools/runs/src/lib.rs", "#[test]\nfn adds() {}\n");
    assert_contains(&folder.shell("make test-all").fails(), "book-runs has unit tests, but ");
}

#[test]
fn make_test_changed_tests_the_changed_packages_and_those_that_depend_on_them() {
    let folder = workspace();
    assert_contains(&folder.shell("make test-changed").succeeds(), "Nothing has changed");
    let everything = "book-runs common echo second-stage workbench";
    for (change, tested) in [
        ("echo >>echo/src/lib.rs", "book-runs echo"),
        ("git mv echo/src/lib.rs echo/src/main.rs", "book-runs echo"),
        ("touch echo/tests/new.rs", "echo"),
        ("echo >>echo/tests/all/main.rs && git commit -q -a -m Test", "echo"),
        // Only the workbench's tests use this stage, so the workbench's other users are not affected.
        ("echo >>second-stage/src/lib.rs", "second-stage workbench"),
        ("echo >>workbench/src/lib.rs", "echo second-stage workbench"),
        ("echo >>common/src/lib.rs", everything),
        ("mkdir book/src && touch book/src/page.md", "book-runs"),
        ("touch echo/workload.rs", everything),
        ("touch unknown.toml", everything),
    ] {
        let branch = "git reset -q --hard && git clean -q -d -f && git checkout -q -B work main";
        let text = folder.shell(&format!("{branch} && {change} && make test-changed")).succeeds();
        assert!(text.contains(&format!(": {tested}\n")), "{change}: {text}");
        assert!(calls(&folder).ends_with(&format!("; {tested} --doc;")), "{change}");
    }
}
