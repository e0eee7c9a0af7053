//! Tests that need the real make: its help, the variables it forwards, and the Makefile's recipes.

use crate::folder::{Folder, RECORDER, assert_contains, repository};

const WORKBENCH: &str = "target/debug/workbench";

#[test]
fn make_alone_fits_a_terminal_and_lists_the_stages_in_order() {
    let folder = Folder::with_makefile();
    folder.own_stage("a-readers-own", "$(echo)");
    let text = format!("\n{}", folder.shell("make").succeeds());
    let targets = "run simulate sweep shrink watch report diff new remove test progress book help";
    for target in targets.split(' ') {
        assert_contains(&text, &format!("\nmake {target} "));
    }
    assert!(text.lines().count() < 24, "it scrolls away: {text}");
    let all = format!("\n{}", folder.shell("make help").succeeds());
    for target in "compare prune build book-serve test-browser lint bench fuzz soak maelstrom clean"
        .split(' ')
    {
        assert_contains(&all, &format!("\nmake {target} "));
    }
    assert!(all.lines().all(|line| line.chars().count() <= 80), "wider than a terminal: {all}");
    assert_contains(&all, "\nStages: echo second-stage a-readers-own\n");
}

#[test]
fn the_workbench_is_optimised_for_a_high_rate_and_beside_simulations() {
    let folder = Folder::with_makefile();
    folder.stage("busy", "-w echo --rate 1000");
    for (typed, is_optimised) in [
        ("run MODULE=echo", false),
        ("run MODULE=second-stage", false),
        ("run MODULE=busy", true),
        ("run MODULE=echo CHALLENGE=busy", true),
        ("run MODULE=echo FLAGS=--rate=100", true),
        ("run MODULE=busy FLAGS='--rate 99.5'", false),
        ("run MODULE=echo FLAGS='-- --rate 100'", false),
        ("run BIN=node.py CHALLENGE=busy", true),
        ("sweep BIN=node.py CHALLENGE=busy", true),
        ("shrink BIN=node.py CHALLENGE=busy", true),
        ("watch BIN=node.py CHALLENGE=busy", true),
        ("watch MODULE=echo", true),
        ("progress", true),
    ] {
        folder.shell(&format!("make {typed}")).succeeds();
        let build = folder.called("bin/cargo").expect("a call of cargo");
        assert_eq!(!build.contains("--profile debug"), is_optimised, "{typed}: {build}");
    }
}

#[test]
fn maelstrom_is_downloaded_completely_or_not_at_all() {
    let folder = Folder::with_makefile();
    let archive = "maelstrom.part/maelstrom.tar.bz2";
    let address = "https://github.com/jepsen-io/maelstrom/releases/download/v0.2.4/\
                   maelstrom.tar.bz2";
    folder.program("other/README", "");
    folder.program("bin/curl", "");
    let before = folder.listing();
    for (curl, message) in [
        ("exit 22".to_owned(), "Could not fetch"),
        (format!("echo half >{archive}"), "Could not unpack"),
        (format!("tar -cf {archive} other"), "does not hold what it should"),
    ] {
        folder.program("bin/curl", &format!("#!/bin/sh\n{curl}\n"));
        let text = folder.shell("make maelstrom").fails();
        assert_contains(&text, message);
        assert_contains(&text, address);
        assert_eq!(folder.listing(), before);
    }

    folder.program("release/maelstrom/maelstrom", RECORDER);
    let curl = format!("#!/bin/sh\ntar -cf {archive} -C release maelstrom\n");
    folder.program("bin/curl", &curl);
    assert_contains(&folder.shell("make maelstrom").succeeds(), "BENCH=maelstrom");
    folder.shell("make run MODULE=echo BENCH=maelstrom").succeeds();
    assert!(folder.called("maelstrom/maelstrom").is_some());
}

#[test]
fn maelstrom_is_downloaded_once() {
    let folder = Folder::with_makefile();
    folder.program("bin/curl", "#!/bin/sh\nexit 22\n");
    folder.write("maelstrom/README", "");
    assert_contains(&folder.shell("make maelstrom").fails(), "Remove the folder");
    folder.program("maelstrom/maelstrom", RECORDER);
    assert_contains(&folder.shell("make maelstrom").succeeds(), "already there");
}

#[test]
fn the_help_lists_the_stages_that_the_program_knows_and_builds_nothing() {
    let folder = Folder::with_makefile();
    folder.line("harder=-w echo\necho = -w echo");
    folder.write("inline/Cargo.toml", "package.metadata = { stage.flags = '$(echo)' }");
    folder.write("inline/examples/simulate.rs", "");
    folder.write("broken/Cargo.toml", "[package.metadata.stage]\nflags = \"");
    folder.write("library/Cargo.toml", "[package.metadata.docs]\n");
    let stages = "echo second-stage broken inline";
    assert_eq!(folder.workspace().stages().join(" "), stages);
    let help = folder.shell("rm -r target && make help NO_COLOR=1").succeeds();
    assert_contains(
        &help,
        &format!("\nStages: {stages}\nChallenges that have no stage yet: harder\n"),
    );
    assert_eq!(folder.called("bin/cargo"), None);
}

#[test]
fn the_program_is_built_when_it_is_missing_or_older_than_its_source() {
    let folder = Folder::with_makefile();
    for (before, is_built) in [
        ("rm -r target/make", true),
        ("true", false),
        ("touch -t 200001010000 target/make/program", true),
        ("true", false),
    ] {
        folder.shell(&format!("{before} && make report")).succeeds();
        let build = folder.called("bin/cargo");
        assert_eq!(
            build.as_deref(),
            is_built.then_some("build --package workbench-make --profile make"),
            "{before}"
        );
    }
}

#[test]
fn flags_can_refer_to_a_variable_but_not_to_a_challenge() {
    let folder = Folder::with_makefile();
    for goal in ["run", "test"] {
        for word in ["$(second-stage)", "${second-stage}", "$(MODULE)/$(second-stage)"] {
            let text =
                folder.shell(&format!("make {goal} MODULE=echo FLAGS='--strict {word}'")).fails();
            assert_contains(&text, "FLAGS= refers to `second-stage`, which is not a variable");
        }
    }
    folder.shell("RATE=5 make run MODULE=echo FLAGS='--rate $(RATE)'").succeeds();
    let call = folder.called(WORKBENCH).expect("a run");
    assert!(call.ends_with(" --rate 5"), "{call}");
}

#[test]
fn a_word_of_flags_can_be_more_than_one_variable() {
    let folder = Folder::with_makefile();
    for word in ["$(RUNS)/$(MODULE)", "${RUNS}/${MODULE}", "$(RUNS:%=%/echo)"] {
        folder.shell(&format!("RUNS=runs make run MODULE=echo FLAGS='--store {word}'")).succeeds();
        let call = folder.called(WORKBENCH).expect("a run");
        assert!(call.ends_with(" --store runs/echo"), "{word}: {call}");
    }
}

#[test]
fn a_command_leaves_a_reference_to_a_readers_stage_as_it_is() {
    let folder = Folder::with_makefile();
    folder.does("make new MODULE=mine FROM=echo");
    folder.does("make new MODULE=copy FROM=mine");
    let manifest = folder.read("copy/Cargo.toml").replace("$(echo)", "$(mine) --rate 5");
    folder.write("copy/Cargo.toml", &manifest);
    folder.shell("make run MODULE=copy").succeeds();
    assert_eq!(folder.read("copy/Cargo.toml"), manifest);
    assert_contains(&folder.called(WORKBENCH).expect("a run"), " --node-count 1 --rate 5 ");
}

#[test]
fn flags_are_parsed_as_shell_words_in_a_run_and_its_reproduction() {
    let folder = Folder::with_makefile();
    folder.program(WORKBENCH, "#!/bin/sh\nprintf '<%s>' \"$@\"\n");
    let typed = r#"make run CHALLENGE=echo 'BIN=~/my node' FLAGS='-- "a  b" ~/c $$HOME'"#;
    let call = folder.shell(&format!("HOME=/me {typed}")).succeeds();
    assert_contains(&call, "<--bin></me/my node>");
    assert!(call.ends_with("<--><a  b></me/c></me>"), "{call}");
    let again = call.split("><").find(|word| word.starts_with("make ")).expect("a command");
    assert_eq!(folder.shell(&format!("HOME=/me {again}")).succeeds(), call);
}

/// A node may use PORT for its own purposes.
#[test]
fn nodes_get_the_environment_unchanged() {
    let folder = Folder::with_makefile();
    folder.program(WORKBENCH, "#!/bin/sh\necho \"$PORT, $MODULE, $BENCH, $FROM\"\n");
    let text = folder.shell("PORT=8080 MODULE=echo/ FROM='~/here' make run").succeeds();
    assert_eq!(text, "8080, echo/, , ~/here\nMODULE=echo/ comes from the environment\n");
}

#[test]
fn every_goal_rejects_a_variable_without_effect() {
    let folder = Folder::with_makefile();
    let makefile = folder.read("Makefile").replace("\\\n", "");
    let goals = makefile.lines().find_map(|line| line.strip_prefix(".PHONY:")).expect("goals");
    folder.program("bin/curl", "#!/bin/sh\nexit 22\n");
    for goal in goals.split_whitespace() {
        let text = folder.shell(&format!("make {goal} MODUL=echo")).fails();
        assert_contains(&text, &format!("MODUL= has no effect on `make {goal}`"));
    }
    assert_contains(&folder.shell("make MODULE=echo").fails(), "`make`, which takes no variables");
    assert_eq!(folder.called("bin/cargo"), None);
}

#[test]
fn the_included_files_are_found_from_another_folder_and_below_a_path_with_spaces() {
    let folder = Folder::with_makefile();
    folder.write("my files/Makefile", &folder.read("Makefile"));
    for typed in ["cd echo && make -n -f ../Makefile lint", "make -n -f 'my files/Makefile' lint"] {
        assert_contains(&folder.shell(typed).succeeds(), "cargo fmt --all --check");
    }
}

#[test]
fn a_stray_word_is_rejected_before_the_run_starts() {
    let folder = Folder::with_makefile();
    for (typed, word) in [
        ("run MODULE=echo FAULTS=partition kill", "kill"),
        ("simulate MODULE=echo FAULTS=partition, kill", "kill"),
        ("sweep MODULE=echo FLAGS=--strict false", "false"),
        ("run MODULE=echo –seed 1", "–seed"),
        ("run echo", "echo"),
        ("test echo", "echo"),
    ] {
        let text = folder.shell(&format!("make {typed}")).fails();
        assert_contains(&text, &format!("`{word}` is neither a goal nor part of a variable"));
        assert_eq!(folder.called("bin/cargo"), None, "{typed}");
    }
    folder.shell("make build run MODULE=echo").succeeds();
}

#[test]
fn variables_reach_the_calls_of_cargo() {
    let folder = Folder::with_makefile();
    folder.write("echo/tests/protocol.rs", "");
    folder.simulation("echo");
    for (typed, call) in [
        ("run MODULE=echo CARGO='cargo +nightly'", "+nightly build "),
        ("test MODULE=echo CARGO='cargo +nightly'", "+nightly test "),
        ("test STAGE=echo/ RUST_BACKTRACE=1", " --package echo"),
        ("book-serve ALLOWED_HOST=name.example", " serve book 3000 --allowed-host name.example"),
    ] {
        folder.shell(&format!("make {typed}")).succeeds();
        assert_contains(&folder.called("bin/cargo").expect(typed), call);
    }
    folder.program("bin/cargo", "#!/bin/sh\nprintenv CHROMIUM | tr '\\n' ' '\necho \"$@\"\n");
    let text = folder.shell("HOME=/me make test-browser 'CHROMIUM=~/chromium'").succeeds();
    assert_contains(&text, "/me/chromium test --no-fail-fast --package browser-tests");
}

#[test]
fn variables_for_other_programs_reach_the_build() {
    let folder = Folder::with_makefile();
    folder.program("bin/cargo", "#!/bin/sh\nenv >&2\nexit 101\n");
    for variable in [
        "CC=gcc",
        "CC_aarch64_apple_darwin=clang",
        "TARGET_CFLAGS=-O1",
        "AR=llvm-ar",
        "MACOSX_DEPLOYMENT_TARGET=13.0",
        "LIBRARY_PATH=/opt/lib",
        "https_proxy=proxy.example",
    ] {
        for goal in ["run MODULE=echo", "build"] {
            let text = folder.shell(&format!("make {goal} {variable}")).fails();
            assert!(text.lines().any(|line| line == variable), "{variable}: {text}");
        }
    }
}

#[test]
fn a_relative_program_is_relative_to_the_caller() {
    let folder = Folder::with_makefile();
    folder.write("it's mine/node.py", "");
    folder.program("bin/maelstrom", RECORDER);
    folder
        .shell("cd it*mine && make -C .. run BENCH=maelstrom CHALLENGE=echo BIN=node.py")
        .succeeds();
    assert_contains(&folder.called("bin/maelstrom").expect("a run"), "/it's mine/node.py");
}

#[test]
fn a_bare_name_that_is_no_file_is_left_for_the_path() {
    let folder = Folder::with_makefile();
    folder.program("bin/maelstrom", RECORDER);
    folder.shell("make run BENCH=maelstrom CHALLENGE=echo BIN=python3").succeeds();
    let called = folder.called("bin/maelstrom").expect("a run");
    assert_contains(&called, "python3");
    assert!(!called.contains("/python3"), "{called}");
}

#[test]
fn a_failed_build_or_verdict_is_reported_with_its_status() {
    let folder = Folder::with_makefile();
    folder.program(WORKBENCH, "#!/bin/sh\nexit 1\n");
    assert_contains(&folder.shell("make run MODULE=echo").fails(), "Error 1\n");
    folder.program("bin/cargo", "#!/bin/sh\necho does not compile >&2\nexit 101\n");
    let text = folder.shell("mkdir -p other/src other/examples && make run MODULE=echo").fails();
    for part in ["Cargo takes other/ for a stage", "does not compile", "Error 101\n"] {
        assert_contains(&text, part);
    }
}

#[test]
fn cargo_is_not_told_of_a_jobserver_that_it_cannot_reach() {
    let folder = Folder::with_makefile();
    let cargo = folder.read("bin/cargo") + "echo \"cargo got: $MAKEFLAGS$MFLAGS.\" >&2\n";
    folder.program("bin/cargo", &cargo);
    for command in
        ["make -j8 run MODULE=echo", "MAKEFLAGS=-j8 make run MODULE=echo", "make -j8 build"]
    {
        assert_contains(&folder.shell(command).succeeds(), "cargo got: .");
    }
}

#[test]
fn a_clone_without_symbolic_links_gets_advice_that_restores_them() {
    let folder = Folder::with_makefile();
    let commit = "mkdir -p book/theme && ln -s ../../workbench book/theme/lab && \
        git init -q && git add book && git commit -q -m Start";
    let check_out = "git config core.symlinks false && rm book/theme/lab && git restore book";
    folder.shell(&format!("{commit} && {check_out}")).succeeds();

    folder.simulation("echo");
    for command in ["make run MODULE=echo", "make test MODULE=echo"] {
        assert_eq!(folder.shell(command).succeeds().matches("core.symlinks").count(), 1);
    }
    let advice = folder.shell("make book").fails();
    let commands: Vec<&str> = advice.lines().filter(|line| line.starts_with("  git ")).collect();
    folder.shell(&commands.join(" && ")).succeeds();
    assert!(!folder.shell("make book").succeeds().contains("core.symlinks"));
}

/// Uses the real cargo, and a small program instead of a simulation.
#[test]
fn programs_are_run_from_where_cargo_puts_them() {
    let folder = Folder::with_makefile();
    let print = "fn main() { println!(\"{:?}\", std::env::args()); }\n";
    folder.write("echo/examples/simulate-echo.rs", print);
    folder.write("Cargo.toml", "[workspace]\nmembers = [\"echo\"]\n");
    folder.write(".cargo/config.toml", "[build]\ntarget-dir = \"else where\"\n");
    let text = folder.shell("rm -r bin target/debug && make simulate MODULE=echo").succeeds();
    assert_contains(&text, "The first build takes a minute or two");
    assert_contains(&text, "[\"else where/debug/examples/simulate-echo\", \"test\", ");
}

#[test]
fn prune_finds_a_built_program_without_cargo() {
    let folder = Folder::with_makefile();
    folder.shell("mkdir store && make prune").succeeds();
    assert_eq!(folder.called(WORKBENCH).as_deref(), Some("prune --keep 20"));
    let simulation = "target/debug/examples/simulate-echo";
    folder.program(simulation, RECORDER);
    folder.shell(&format!("touch {simulation}.d && rm {WORKBENCH} && make prune")).succeeds();
    assert_eq!(folder.called(simulation).as_deref(), Some("prune --keep 20"));
    assert_eq!(folder.called("bin/cargo"), None);
}

#[test]
fn diff_shows_and_counts_what_changed() {
    let folder = Folder::with_makefile();
    let diff = || folder.shell("make diff MODULE=second-stage").succeeds();
    assert_eq!(diff(), "echo -> second-stage: no difference\n");
    folder.write("second-stage/src/lib.rs", "//! A server.\nfn more() {}\n");
    assert_contains(
        &diff(),
        "\n+fn more() {}\necho -> second-stage: 1 file changed, 1 insertion(+)\n",
    );
}

#[test]
fn diff_starts_with_the_file_that_gains_the_most_lines() {
    let folder = Folder::with_makefile();
    folder.write("second-stage/src/helper.rs", "fn help() {}\n");
    folder.write("second-stage/src/vote.rs", "fn ask() {}\nfn grant() {}\n");
    let text = folder.shell("make diff MODULE=second-stage").succeeds();
    let added: Vec<_> = text.lines().filter(|line| line.starts_with("+fn")).collect();
    assert_eq!(added, ["+fn ask() {}", "+fn grant() {}", "+fn help() {}"]);
}

#[test]
fn diff_says_when_a_stage_starts_a_new_series() {
    let folder = Folder::with_makefile();
    folder.copy("workbench/starter");
    folder.copy("echo/Cargo.toml");
    let diff = |stage| folder.shell(&format!("make diff MODULE={stage}")).succeeds();
    assert_contains(&diff("echo"), "\necho starts a new series");
    assert!(!diff("second-stage").contains("new series"));
}

#[test]
fn diff_shows_added_removed_and_changed_files_but_not_the_crates_name() {
    let folder = Folder::with_makefile();
    folder.write("echo/src/main.rs", "use echo::Server;\n");
    folder.write("echo/src/log.rs", "fn append() {}\n");
    folder.write("echo/src/vote.rs", "fn vote() {}\n");
    folder.does("make new MODULE=my-copy FROM=echo");
    let diff = || folder.shell("make diff MODULE=my-copy").succeeds();
    assert_eq!(diff(), "echo -> my-copy: no difference\n");
    folder.shell("cd my-copy/src && mv vote.rs vote.rs~").succeeds();
    folder.write("my-copy/src/log.rs", "fn truncate() {}\n");
    folder.write("my-copy/src/state/disk.rs", "fn save() {}\nfn load() {}\n");
    let text = diff();
    for part in ["\n+fn truncate", "\n-fn vote", "my-copy/src/state/disk.rs\n", "\n+fn load"] {
        assert_contains(&text, part);
    }
    assert!(text.ends_with(": 3 files changed, 3 insertions(+), 2 deletions(-)\n"), "{text}");
}

#[test]
fn soak_sweeps_the_last_stage_with_network_faults_whatever_the_environment_says() {
    let folder = Folder::with_makefile();
    folder.own_stage("mine", "$(echo)");
    let simulation = "target/debug/simulate-second-stage";
    folder.program(simulation, RECORDER);
    folder.program("bin/python3", RECORDER);
    folder
        .shell("WORKLOAD=echo SCENARIO=cut.toml SEED=7 FLAGS=--strict SEEDS=5 make soak")
        .succeeds();
    assert_contains(&folder.called("bin/cargo").expect("calls"), " -- --ignored");
    assert_contains(&folder.called("bin/python3").expect("a call"), "follow_book.py");
    let call = folder.called(simulation).expect("a sweep");
    assert!(call.starts_with("sweep --seeds 5 -w broadcast --rate 10 "), "{call}");
    assert_contains(&call, "\" --loss 0.2 --duplicate 0.2 --latency 50 --latency-dist exponential");
    // Hide the real rustc, which may have the tools for a profile-guided build.
    folder.program("bin/rustc", "#!/bin/sh\n");
    folder.program(simulation, "#!/bin/sh\necho \"$@\"\nexit 1\n");
    assert_contains(&folder.shell("make soak").fails(), "sweep --seeds 100000 ");
}

#[test]
fn soak_continues_after_a_failed_part_and_names_it_at_the_end() {
    let folder = Folder::with_makefile();
    folder.simulation("second-stage");
    folder.program("bin/python3", "#!/bin/sh\nexit 1\n");
    let output = folder.shell("make soak SEEDS=5").fails();
    let (_, summary) = output.split_once("\nSummary:\n").expect("a summary");
    let result_of = |part| summary.lines().find(|line| line.ends_with(part)).expect(part).trim();
    assert!(result_of(" course").starts_with("FAILED"), "{summary}");
    assert!(result_of(" sweep").starts_with("passed"), "{summary}");
}

#[test]
fn an_interrupted_soak_stops_and_lists_the_finished_parts() {
    let folder = Folder::with_makefile();
    folder.program("bin/python3", "#!/bin/sh\nkill $PPID\n");
    let output = folder.shell("make soak SEEDS=5").fails();
    let (_, summary) = output.split_once("\nInterrupted during course. Summary:\n").expect(&output);
    assert!(summary.contains(" library\n") && !summary.contains("sweep"), "{summary}");
}

/// The option of `cargo test` that selects the test program with this source file.
fn selector_of(file: &str) -> String {
    let Some((package, inside)) = file.split_once("/tests/") else { return "--lib".to_owned() };
    let (folder, _) = inside.split_once('/').unwrap_or_default();
    let main = repository().join(package).join("tests").join(folder).join("main.rs");
    let is_own_program = !folder.is_empty() && main.exists();
    format!("--test {}", if is_own_program { folder } else { "all" })
}

#[test]
fn soak_selects_every_test_program_that_has_an_ignored_test() {
    let folder = Folder::with_makefile();
    folder.simulation("second-stage");
    folder.program("bin/python3", RECORDER);
    folder.shell("make soak SEEDS=5").succeeds();
    let calls = folder.called("bin/cargo").expect("calls");
    let sources = "common workbench book/elsewhere book/stages book/tools";
    let search = format!(
        "cd '{}' && grep -rl --include '*.rs' '^ *#.ignore' {sources}",
        repository().display()
    );
    for file in folder.shell(&search).succeeds().lines() {
        let path = repository().join(file);
        let manifest = path
            .ancestors()
            .find_map(|parent| std::fs::read_to_string(parent.join("Cargo.toml")).ok())
            .expect("a manifest");
        let name = manifest.lines().find_map(|line| line.strip_prefix("name = ")).expect("a name");
        let package = format!("--package {} ", name.trim_matches('"'));
        let runs_it = |call: &str| {
            call.contains(&package)
                && (call.contains("--tests") || call.contains(&selector_of(file)))
                && call.contains("--ignored")
        };
        assert!(calls.lines().any(runs_it), "make soak omits {file}");
    }
}

#[test]
fn stages_are_rebuilt_after_another_clone_has_used_the_target_folder() {
    let folder = Folder::with_makefile();
    let touched_after = |command: &str| {
        let aged = "touch -t 202001010000 echo/src/lib.rs then && rm -f target/make/sources";
        folder.shell(&format!("{aged} && {command} && make report")).succeeds();
        folder.shell("find echo/src/lib.rs -newer then").succeeds()
    };
    assert_eq!(touched_after("make report"), "");
    assert_eq!(touched_after("echo /other >target/make/last-clone"), "echo/src/lib.rs\n");
}

#[test]
fn make_debug_repeats_the_latest_failure_unless_another_run_is_chosen() {
    const PROGRAM: &str = "target/debugger/simulate-echo";
    let folder = Folder::with_makefile();
    folder.program(PROGRAM, RECORDER);
    let debug = |more: &str| folder.shell(&format!("make debug MODULE=echo DEBUGGER=none {more}"));
    assert_contains(&debug("").fails(), "no failing simulation of echo");

    folder.write("target/failures/echo", "make simulate MODULE=echo FLAGS='--rate 3' SEED=9");
    debug("AT=n0@1.5").succeeds();
    let called = folder.called(PROGRAM).unwrap();
    assert!(
        called.contains(" --at=n0@1.5 -w echo ") && called.ends_with(" --seed 9 --rate 3"),
        "{called}"
    );
    debug("SEED=2").succeeds();
    assert!(folder.called(PROGRAM).unwrap().ends_with(" --seed 2"));
    assert_contains(&debug("FAULTS=kill").fails(), "choose a run with SEED=");
}

#[test]
fn a_debugger_without_python_is_explained_or_passed_over() {
    const PROGRAM: &str = "target/debugger/simulate-echo";
    let folder = Folder::with_makefile();
    folder.program(PROGRAM, RECORDER);
    folder.program("bin/gdb", "#!/bin/sh\necho 'Undefined command' >&2\n");
    folder.program("bin/lldb", "#!/bin/sh\necho 'Has Python: True'\n");

    let error = folder.shell("make debug MODULE=echo SEED=1 DEBUGGER=gdb").fails();
    assert_contains(&error, "bin/gdb can't run the scripts of `make debug`");
    assert!(!error.contains("Undefined"), "{error}");
    folder.shell("make debug MODULE=echo SEED=1").succeeds();
    assert_contains(&folder.called(PROGRAM).unwrap(), "bin/lldb ");
}

#[test]
fn a_copy_of_a_built_clone_runs_its_own_program() {
    let folder = Folder::with_makefile();
    folder.shell("rm -r target/make && make report && mkdir copy && cp -RP target copy").succeeds();
    folder.shell("rm -r target/debug && test -x copy/target/make/program").succeeds();
}
