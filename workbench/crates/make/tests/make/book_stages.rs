//! The stages in `book/stages`, and readers' stages that have the same names.

use workbench_make::own_stage::move_on;
use workbench_make::workspace::{FlagsFor, set_challenge};

use crate::folder::{Folder, assert_contains};

/// Adds two book stages: `counter`, and its successor `better-counter`.
fn with_counters(folder: Folder) -> Folder {
    folder.book_stage("counter", "-w g-counter", "starter");
    folder.line("counter_targets = --strict");
    folder.book_stage("better-counter", "-w g-counter --rate 9", "counter");
    folder
}

/// Gives the reader a stage called `counter`, whose manifest ends in `table`.
fn own_counter(folder: &Folder, table: &str) {
    folder.write("counter/Cargo.toml", &format!("[package]\nname = \"counter\"\n{table}"));
    folder.write("counter/examples/simulate.rs", "");
}

fn flags(folder: &Folder, name: &str) -> String {
    folder.workspace().flags(name, FlagsFor::Workbench { draws: false }).expect(name).join(" ")
}

#[test]
fn goals_build_the_package_and_show_the_name() {
    let folder = with_counters(Folder::new());
    for typed in ["counter", "stage-counter", "book/stages/counter/", "./book/stages/counter"] {
        assert_eq!(
            folder.does(&format!("make run MODULE={typed}")),
            "built/workbench test -w g-counter --strict --bin built/stage-counter \
             --reproduce-with <make run MODULE=counter>"
        );
    }
    for (goal, started) in [
        ("sweep", "built/simulate-stage-better-counter sweep "),
        ("lab", "watch better-counter --challenge better-counter "),
        ("lab", " --simulate built/examples/simulate-stage-better-counter "),
        ("compare", " built/simulate-stage-counter built/simulate-stage-better-counter "),
    ] {
        assert_contains(&folder.does(&format!("make {goal} MODULE=better-counter")), started);
    }
    assert_contains(&folder.does("make compare MODULE=counter"), " built/simulate-starter ");
}

#[test]
fn make_lists_tests_and_diffs_book_stages() {
    let folder = with_counters(Folder::with_makefile());
    assert_contains(
        &folder.shell("make help").succeeds(),
        " second-stage counter better-counter\n",
    );
    folder.simulation("stage-counter");
    folder.shell("make test MODULE=counter").succeeds();
    assert!(folder.called("bin/cargo").expect("a call").contains(" --package stage-counter "));
    let diff = folder.shell("make diff MODULE=better-counter").succeeds();
    assert_contains(&diff, "-//! Our counter.\n+//! Our better-counter.\n");
}

#[test]
fn a_copy_gets_the_challenge_and_is_compared_with_its_original() {
    let folder = with_counters(Folder::new());
    folder.write("book/stages/counter/src/main.rs", "use stage_counter::Server;\n");
    folder.does("make new MODULE=mine FROM=counter");
    assert_eq!(folder.read("mine/src/main.rs"), "use mine::Server;\n");
    assert_eq!(flags(&folder, "mine"), "-w g-counter --strict");
    assert_eq!(folder.workspace().stage_before("mine").unwrap(), "counter");
}

/// A workspace with the book's stage `lock`, which has a custom workload, and its copy `my-lock`.
fn with_locks() -> Folder {
    let folder = Folder::new();
    folder.book_stage("lock", "-w lock", "echo");
    folder.write("book/stages/lock/workload.rs", "const NAME: &str = \"lock\";");
    folder.write("book/stages/lock/examples/simulate.rs", "");
    folder.does("make new MODULE=my-lock FROM=lock");
    folder
}

#[test]
fn a_run_is_reproduced_with_the_workload_that_judged_it() {
    let folder = with_locks();
    for line in [
        "make run BIN=node.py CHALLENGE=my-lock",
        "make run MODULE=echo CHALLENGE=my-lock",
        "make run MODULE=my-lock CHALLENGE=lock",
    ] {
        let started = folder.does(line);
        assert_contains(&started, "built/simulate-my-lock test ");
        assert_contains(&started, &format!("--reproduce-with <{line}>"));
    }
    assert_contains(&folder.does("make run MODULE=my-lock"), " CHALLENGE=lock>");
}

#[test]
fn a_renamed_workload_is_replaced_only_on_request() {
    let folder = with_locks();
    folder.write("my-lock/workload.rs", "const NAME: &str = \"mutex\";");
    let goals = ["run", "simulate", "sweep", "shrink", "watch"];
    let lines = goals.map(|goal| format!("make {goal} MODULE=my-lock"));
    for line in lines.iter().map(String::as_str).chain(["make run BIN=node.py CHALLENGE=my-lock"]) {
        assert_contains(&folder.rejects(line), "into the flags in my-lock/Cargo.toml");
    }
    assert_contains(&folder.does("make run MODULE=my-lock CHALLENGE=lock"), "simulate-stage-lock ");
    assert_contains(&folder.does("make run MODULE=my-lock FLAGS='-w mutex'"), "simulate-my-lock ");
}

#[test]
fn a_stage_with_one_custom_workload_borrows_another() {
    let folder = with_locks();
    folder.book_stage("queue", "-w queue", "echo");
    folder.write("book/stages/queue/workload.rs", "const NAME: &'static str = \"queue\";");
    for goal in ["run", "sweep", "shrink"] {
        let started = folder.does(&format!("make {goal} MODULE=queue CHALLENGE=my-lock"));
        for part in ["built/simulate-my-lock ", " --bin built/stage-queue ", " CHALLENGE=my-lock"] {
            assert_contains(&started, part);
        }
    }
    for goal in ["simulate", "watch", "lab", "compare FROM=lock"] {
        let error = folder.rejects(&format!("make {goal} MODULE=queue CHALLENGE=lock"));
        assert_contains(&error, "queue has another NAME in its workload.rs");
    }
    folder.does("make simulate MODULE=queue FLAGS='-w g-set'");
    folder.write("book/stages/queue/workload.rs", "const NAME: &str = names::LOCK;");
    folder.does("make simulate MODULE=queue CHALLENGE=lock");
}

#[test]
fn a_comparison_is_rejected_if_a_stage_is_missing_the_custom_workload() {
    let folder = with_locks();
    for variables in
        ["MODULE=lock", "MODULE=my-lock FROM=echo", "MODULE=echo FROM=lock CHALLENGE=lock"]
    {
        let error = folder.rejects(&format!("make compare {variables}"));
        assert_contains(&error, "echo has no workload.rs, so it can't run the workload `lock`");
    }
    folder.does("make new MODULE=mine FROM=lock CHALLENGE=echo");
    for variables in [
        "MODULE=my-lock",
        "MODULE=lock CHALLENGE=echo",
        "MODULE=lock FLAGS='-w echo'",
        "MODULE=mine FROM=echo",
    ] {
        folder.does(&format!("make compare {variables}"));
    }
}

#[test]
fn watch_does_not_change_the_challenge_of_a_book_stage() {
    let folder = with_counters(Folder::new());
    assert!(!set_challenge(&folder.path(""), "counter", "better-counter").unwrap());
}

#[test]
fn a_readers_stage_with_the_same_name_wins_and_keeps_its_challenge() {
    let table = |flags: &str| format!("[package.metadata.stage]\nflags = \"{flags}\"\n");
    for (table, theirs) in [
        (table("$(echo) --rate 3"), "-w echo --node-count 1 --rate 3"),
        (table("$(counter) --rate 3"), "-w g-counter --strict --rate 3"),
        (String::new(), "-w g-counter --strict"),
    ] {
        let folder = with_counters(Folder::new());
        let challenges = folder.read("workbench/challenges.mk");
        own_counter(&folder, &table);
        let run = folder.does("make run MODULE=counter");
        assert_contains(&run, &format!(" test {theirs} --bin built/counter "));
        assert_eq!(folder.workspace().own_stages(), ["counter"]);

        folder.does("make remove MODULE=counter");
        assert_eq!(folder.read("workbench/challenges.mk"), challenges, "our lines stay");
        assert_contains(&folder.does("make run MODULE=counter"), " built/stage-counter ");
    }
}

#[test]
fn a_shadowed_stage_is_selected_by_its_package_name() {
    let folder = with_counters(Folder::new());
    own_counter(&folder, "[package.metadata.stage]\nflags = \"$(echo)\"\n");
    for typed in ["stage-counter", "book/stages/counter"] {
        let run = folder.does(&format!("make run MODULE={typed}"));
        assert_contains(&run, " test -w g-counter --strict --bin built/stage-counter ");
    }
    assert_eq!(folder.workspace().stage_before("better-counter").unwrap(), "stage-counter");

    folder.does("make new MODULE=mine FROM=stage-counter");
    folder.does("make remove MODULE=counter");
    assert_eq!(flags(&folder, "mine"), "-w g-counter --strict", "that name stays valid");
}

#[test]
fn the_stage_for_a_soak_has_no_liveness_check() {
    let workspace =
        workbench_make::Workspace::read(crate::folder::repository()).expect("a workspace");
    assert_eq!(workspace.last_stage(), Some("broadcast-restart"));
}

#[test]
fn a_stage_that_borrows_a_workload_is_shrunk_and_rerun_as_real_processes() {
    let folder = with_locks();
    folder.write("small.toml", "workload = 'lock'\n");
    for (line, program) in [
        ("shrink MODULE=echo CHALLENGE=lock SEED=1", "stage-lock shrink"),
        ("sweep MODULE=echo CHALLENGE=my-lock", "my-lock sweep"),
        ("run MODULE=echo SCENARIO=small.toml", "stage-lock test"),
        ("run MODULE=echo CHALLENGE=my-lock SCENARIO=small.toml", "my-lock test"),
    ] {
        let started = folder.does(&format!("make {line}"));
        assert!(started.starts_with(&format!("built/simulate-{program} ")), "{started}");
        assert_contains(&started, " --bin built/echo ");
        assert_contains(&started, " --reproduce-with <make run MODULE=echo ");
    }
    for line in ["simulate CHALLENGE=lock", "simulate SCENARIO=small.toml", "watch CHALLENGE=lock"]
    {
        assert_contains(&folder.rejects(&format!("make {line} MODULE=echo")), "use `make run`");
    }
    let line = "make run MODULE=my-lock CHALLENGE=lock SCENARIO=small.toml";
    assert_contains(&folder.rejects(line), "CHALLENGE= has no effect");
}

#[test]
fn a_new_stage_gets_the_books_challenge_even_if_a_readers_stage_has_its_name() {
    let folder = with_counters(Folder::with_makefile());
    own_counter(&folder, "[package.metadata.stage]\nflags = \"$(echo)\"\n");
    folder.does("make new MODULE=mine FROM=echo CHALLENGE=counter");
    assert_eq!(flags(&folder, "mine"), "-w g-counter --strict");
    let printed = folder.shell("make run MODULE=mine CHALLENGE=counter").succeeds();
    assert_contains(&printed, "write CHALLENGE=stage-counter");
}

#[test]
fn a_readers_stage_keeps_its_challenge_if_we_add_a_challenge_that_has_no_stage() {
    let folder = Folder::new();
    folder.does("make new MODULE=store-kv FROM=echo");
    folder.line("store-kv = -w lin-kv\nstore-kv_targets = --strict");
    let challenges = folder.read("workbench/challenges.mk");
    assert_eq!(flags(&folder, "store-kv"), "-w echo --node-count 1");
    assert_eq!(folder.workspace().own_stages(), ["store-kv"]);

    folder.does("make new MODULE=mine FROM=echo CHALLENGE=store-kv");
    assert_eq!(flags(&folder, "mine"), "-w lin-kv --strict");
    folder.does("make remove MODULE=store-kv");
    assert_eq!(folder.read("workbench/challenges.mk"), challenges, "our lines stay");
    assert_eq!(flags(&folder, "mine"), "-w lin-kv --strict");
}

/// A workspace in which only `better-counter` has rule tests.
fn with_rule_tests() -> Folder {
    let folder = with_counters(Folder::new());
    folder.copy("workbench/starter");
    let manifest = "book/stages/better-counter/Cargo.toml";
    let library = "\n[dev-dependencies]\nbook-rules.workspace = true\n";
    folder.write(manifest, &(folder.read(manifest) + library));
    folder.write("book/stages/better-counter/tests/rules.rs", "use stage_better_counter::Server;");
    folder
}

#[test]
fn a_new_stage_gets_the_rule_tests_of_its_challenge_from_any_start() {
    let folder = with_rule_tests();
    folder.does("make new MODULE=earlier FROM=counter");
    assert!(!folder.path("earlier/tests/rules.rs").exists());
    for (name, from) in [
        ("empty", ""),
        ("ours", " FROM=better-counter"),
        ("own", " FROM=earlier"),
        ("later", " FROM=own"),
    ] {
        let output = folder.does(&format!("make new MODULE={name} CHALLENGE=better-counter{from}"));
        assert_contains(&output, "the chapter's rules");
        assert_eq!(folder.read(&format!("{name}/tests/rules.rs")), format!("use {name}::Server;"));
        assert_contains(
            &folder.read(&format!("{name}/Cargo.toml")),
            "\nbook-rules.workspace = true\n",
        );
    }
}

#[test]
fn a_new_stage_gets_the_rule_tests_that_its_original_has_deleted() {
    let folder = with_rule_tests();
    folder.does("make new MODULE=mine CHALLENGE=better-counter");
    std::fs::remove_file(folder.path("mine/tests/rules.rs")).unwrap();
    for (name, challenge) in [("named", " CHALLENGE=better-counter"), ("inherited", "")] {
        let output = folder.does(&format!("make new MODULE={name} FROM=mine{challenge}"));
        assert_contains(&output, "the chapter's rules");
        assert_eq!(folder.read(&format!("{name}/tests/rules.rs")), format!("use {name}::Server;"));
    }
}

#[test]
fn rule_tests_return_after_a_challenge_that_has_none() {
    let folder = with_rule_tests();
    folder.does("make new MODULE=mine FROM=better-counter CHALLENGE=counter");
    assert!(!folder.path("mine/tests/rules.rs").exists());
    let note = move_on(&folder.workspace(), "mine", "better-counter", None).unwrap();
    assert_contains(&note.unwrap(), "Added its rule tests");
}
