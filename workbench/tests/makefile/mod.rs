//! What make does, in small copies of a workspace: hardly anything is compiled, and the programs that make
//! calls are scripts that write down how they were called.

use std::process::Command;

mod compare;
mod environment;
mod maelstrom;
mod new;
mod own_stages;
mod update;
mod workspace;

use self::workspace::{RECORDER, Workspace, assert_contains};

/// For real processes, the workbench need not be fast.
const BUILD_WORKBENCH: &str =
    "build --package workbench --bins --config profile.dev.package.workbench.opt-level=0";

#[test]
fn make_alone_fits_a_terminal_and_lists_the_stages_in_order() {
    let workspace = Workspace::new();
    workspace.stage("a-readers-own", "$(echo)");
    let text = format!("\n{}", workspace.make(&[]).succeeds());
    let targets = "run simulate sweep shrink watch report diff compare new remove test book help";
    for target in targets.split(' ') {
        assert_contains(&text, &format!("\nmake {target} "));
    }
    assert!(text.lines().count() < 24, "it scrolls away: {text}");
    let all = format!("\n{}", workspace.make(&["help"]).succeeds());
    for target in
        "prune build book-serve test-browser lint bench fuzz soak maelstrom clean".split(' ')
    {
        assert_contains(&all, &format!("\nmake {target} "));
    }
    assert!(all.lines().all(|line| line.chars().count() <= 80), "wider than a terminal: {all}");
    assert!(text.ends_with("\nStages: echo second-stage a-readers-own\n"), "{text}");
}

#[test]
fn a_stage_faces_its_own_challenge() {
    let workspace = Workspace::new();
    workspace.make(&["run", "MODULE=second-stage"]).succeeds();
    let build = format!("{BUILD_WORKBENCH} --package second-stage");
    assert_eq!(workspace.called("bin/cargo"), Some(build));
    let test = "test -w broadcast --rate 10 --bin target/debug/second-stage \
                --reproduce-with make run MODULE=second-stage";
    assert_eq!(workspace.called("target/debug/workbench").as_deref(), Some(test));
}

#[test]
fn a_readers_own_stage_faces_the_challenge_of_the_stage_it_began_as() {
    let workspace = Workspace::new();
    workspace.stage("mine", "$(second-stage)");
    workspace.make(&["run", "MODULE=mine"]).succeeds();
    let test = workspace.called("target/debug/workbench").expect("a run");
    assert!(test.starts_with("test -w broadcast --rate 10 --bin target/debug/mine "), "{test}");
}

#[test]
fn targets_are_for_the_workbench_also_where_a_line_refers_to_another() {
    let workspace = Workspace::new();
    workspace.stage("mine", "$(second-stage)");
    let lines = workspace.read("workbench/challenges.mk");
    let targets = "second-stage_targets = --max-msgs-per-op 30\n";
    workspace.write("workbench/challenges.mk", &format!("{lines}{targets}"));
    for stage in ["second-stage", "mine"] {
        workspace.make(&["run", &format!("MODULE={stage}")]).succeeds();
        let test = workspace.called("target/debug/workbench").expect("a run");
        let flags = "test -w broadcast --rate 10 --max-msgs-per-op 30 --bin ";
        assert!(test.starts_with(flags), "{test}");
    }
    workspace.stage("yours", "$(mine) --rate 20 --loss 0.1");
    workspace.make(&["run", "MODULE=yours"]).succeeds();
    let test = workspace.called("target/debug/workbench").expect("a run");
    let flags = "test -w broadcast --rate 10 --max-msgs-per-op 30 --rate 20 --loss 0.1 --bin ";
    assert!(test.starts_with(flags), "{test}");
    workspace.program("bin/maelstrom", RECORDER);
    workspace.make(&["run", "MODULE=second-stage", "BENCH=maelstrom"]).succeeds();
    let test = "test -w broadcast --rate 10 --bin target/debug/second-stage";
    assert_eq!(workspace.called("bin/maelstrom").as_deref(), Some(test));
}

#[test]
fn a_challenge_needs_no_stage() {
    let workspace = Workspace::new();
    let lines = workspace.read("workbench/challenges.mk");
    workspace.write("workbench/challenges.mk", &format!("{lines}harder = -w echo --rate 99\n"));
    let named = "\nStages: echo second-stage\nChallenges that have no stage yet: harder\n";
    assert_contains(&workspace.make(&[]).succeeds(), named);
    workspace.make(&["run", "MODULE=second-stage", "WORKLOAD=harder"]).succeeds();
    let test = workspace.called("target/debug/workbench").expect("a run");
    assert!(test.starts_with("test -w echo --rate 99 --bin target/debug/second-stage "), "{test}");
    assert_contains(&workspace.make(&["run", "MODULE=harder"]).fails(), "no such stage");
}

#[test]
fn workload_is_another_challenge_then_come_the_seed_and_more_flags() {
    let workspace = Workspace::new();
    workspace.program("target/debug/workbench", "#!/bin/sh\nprintf '<%s>' \"$@\"\n");
    let flags = "FLAGS=--rate 20 -- --name 'two words'";
    // With a slash, as the shell completes a folder's name.
    let arguments = ["run", "MODULE=echo/", "WORKLOAD=second-stage/", "SEED=7", flags];
    let expected = "<test><-w><broadcast><--rate><10><--bin><target/debug/echo><--reproduce-with>\
                    <make run MODULE=echo WORKLOAD=second-stage FLAGS=\"--rate 20 -- --name \
                    'two words'\"><--seed><7><--rate><20><--><--name><two words>";
    assert_contains(&workspace.make(&arguments).succeeds(), expected);
}

#[test]
fn a_scenario_takes_the_place_of_the_challenge() {
    let workspace = Workspace::new();
    workspace.make(&["run", "MODULE=echo", "SCENARIO=two words.toml"]).succeeds();
    let test = "test --scenario two words.toml --bin target/debug/echo \
                --reproduce-with make run MODULE=echo SCENARIO=\"two words.toml\"";
    assert_eq!(workspace.called("target/debug/workbench").as_deref(), Some(test));
    let both = ["run", "MODULE=echo", "SCENARIO=cut.toml", "WORKLOAD=second-stage"];
    assert_contains(&workspace.make(&both).fails(), "WORKLOAD= has no effect with SCENARIO=");
    let maelstrom = ["run", "MODULE=echo", "SCENARIO=cut.toml", "BENCH=maelstrom"];
    assert_contains(&workspace.make(&maelstrom).fails(), "Maelstrom has no scenarios");
}

#[test]
fn watch_is_told_where_cargo_puts_the_simulation() {
    let workspace = Workspace::new();
    workspace.make(&["watch", "MODULE=echo/", "WORKLOAD=second-stage", "SEED=7"]).succeeds();
    let called = workspace.called("bin/cargo");
    assert_eq!(called.as_deref(), Some(BUILD_WORKBENCH), "watch builds the stage");
    let simulate = "--simulate target/debug/examples/simulate-echo -- \
                    --reproduce-with make simulate MODULE=echo DRAW=yes --seed 7";
    let watch =
        format!("watch echo --challenge second-stage --draw --seeds 100 --port 3001 {simulate}");
    assert_eq!(workspace.called("target/debug/workbench"), Some(watch));
    workspace.make(&["watch", "MODULE=echo", "SEEDS=5", "PORT=80", "DRAW=no"]).succeeds();
    let watch = workspace.called("target/debug/workbench").expect("a call");
    assert!(watch.starts_with("watch echo --challenge echo --seeds 5 --port 80 "), "{watch}");
}

#[test]
fn each_target_calls_its_command_with_what_was_typed() {
    const SIMULATION: &str = "target/debug/examples/simulate-echo";
    const WORKBENCH: &str = "target/debug/workbench";
    let workspace = Workspace::new();
    workspace.program(SIMULATION, RECORDER);
    for (typed, program, call) in [
        (
            "simulate MODULE=echo SEED=7 FLAGS=--rate=5",
            SIMULATION,
            "test -w echo --node-count 1 \
             --reproduce-with make simulate MODULE=echo FLAGS=\"--rate=5\" --seed 7 --rate=5",
        ),
        (
            "simulate MODULE=echo SCENARIO=cut.toml",
            SIMULATION,
            "test --scenario cut.toml \
             --reproduce-with make simulate MODULE=echo SCENARIO=cut.toml",
        ),
        (
            "shrink MODULE=echo SEED=7 FLAGS=--rate=5",
            SIMULATION,
            "shrink -w echo --node-count 1 \
             --reproduce-with make simulate MODULE=echo FLAGS=\"--rate=5\" --seed 7 --rate=5",
        ),
        (
            "shrink MODULE=echo SCENARIO=cut.toml",
            SIMULATION,
            "shrink --scenario cut.toml \
             --reproduce-with make simulate MODULE=echo SCENARIO=cut.toml",
        ),
        ("progress", WORKBENCH, "progress --draw --seeds 100 --programs target/debug/examples"),
        (
            "shrink MODULE=echo",
            SIMULATION,
            "shrink -w echo --node-count 1 --draw --reproduce-with make simulate MODULE=echo DRAW=yes",
        ),
        (
            "sweep MODULE=echo SCENARIO=cut.toml",
            SIMULATION,
            "sweep --seeds 1000 --scenario cut.toml \
             --reproduce-with make simulate MODULE=echo SCENARIO=cut.toml",
        ),
        (
            "progress SEEDS=5 DRAW=no",
            WORKBENCH,
            "progress --seeds 5 --programs target/debug/examples",
        ),
        ("prune", WORKBENCH, "prune --keep 20"),
        ("prune KEEP=3", WORKBENCH, "prune --keep 3"),
        ("report", WORKBENCH, "report --open"),
    ] {
        workspace.make(&typed.split(' ').collect::<Vec<_>>()).succeeds();
        assert_eq!(workspace.called(program).as_deref(), Some(call), "make {typed}");
    }
}

#[test]
fn cargo_may_have_arguments_of_its_own() {
    let workspace = Workspace::new();
    for target in ["run", "test"] {
        workspace.make(&[target, "MODULE=echo", "CARGO=cargo +nightly"]).succeeds();
        let call = workspace.called("bin/cargo").expect("a call of cargo");
        assert!(call.starts_with("+nightly "), "make {target}: {call}");
    }
}

#[test]
fn the_browser_tests_are_told_which_browser_to_take() {
    let workspace = Workspace::new();
    workspace.program("bin/cargo", "#!/bin/sh\necho \"$CHROMIUM\" \"$@\" >\"$0.args\"\n");
    for (typed, chromium) in
        [("/opt/chromium", "/opt/chromium"), ("~/chromium", "/home/me/chromium")]
    {
        let typed = format!("CHROMIUM={typed}");
        let at_home =
            workspace.make_changed(&["test-browser", &typed], |make| make.env("HOME", "/home/me"));
        at_home.succeeds();
        let tests = format!("{chromium} test --package browser-tests");
        assert_eq!(workspace.called("bin/cargo"), Some(tests));
    }
}

#[test]
fn a_variable_without_effect_is_refused() {
    let workspace = Workspace::new();
    workspace.program("bin/maelstrom", RECORDER);
    for (arguments, variable, reason) in [
        (
            "run modul=echo",
            "modul=",
            "which takes MODULE= WORKLOAD= SEED= FLAGS= FAULTS= SCENARIO= BIN=",
        ),
        ("simulate BIN=node.py WORKLOAD=echo", "BIN=", "no effect on `make simulate`"),
        ("simulate MODULE=echo SEEDS=5", "SEEDS=", "no effect on `make simulate`"),
        ("sweep MODULE=echo BENCH=maelstrom", "BENCH=", "no effect on `make sweep`"),
        ("lint MODULE=echo", "MODULE=", "which takes no variables"),
        ("MODULE=echo", "MODULE=", "no effect on `make`"),
        ("run BIN=node.py MODULE=echo", "BIN=", "takes the place of MODULE="),
        ("run BENCH=maelstrom MODULE=echo SEED=7", "SEED=", "Maelstrom has no seeds"),
    ] {
        let arguments: Vec<_> = arguments.split(' ').collect();
        let text = workspace.make(&arguments).fails();
        assert_contains(&text, variable);
        assert_contains(&text, reason);
    }
    assert_eq!(workspace.called("bin/cargo"), None);
    workspace.make(&["build", "CARGO_TARGET_DIR=elsewhere", "RUST_BACKTRACE=1"]).succeeds();
}

#[test]
fn an_unknown_stage_is_refused_with_those_there_are() {
    let workspace = Workspace::new();
    for (arguments, wrong) in [
        ("run MODULE=third", "MODULE=third: there is no such stage"),
        ("run MODULE=workbench", "MODULE=workbench: there is no such stage"),
        ("run", "MODULE=: name a stage"),
        ("run MODULE=echo WORKLOAD=third", "WORKLOAD=third: there is no such challenge"),
        ("run BIN=node.py WORKLOAD=third", "WORKLOAD=third: there is no such challenge"),
        ("run BIN=node.py", "WORKLOAD=: name a challenge"),
        ("simulate MODULE=third", "MODULE=third: there is no such stage"),
        ("diff MODULE=third", "MODULE=third: there is no such stage"),
        ("diff MODULE=echo FROM=third", "FROM=third: there is no such stage"),
        ("compare MODULE=echo FROM=third", "FROM=third: there is no such stage"),
        ("new MODULE=fourth FROM=third", "FROM=third: there is no such stage"),
        ("test MODULE=third", "MODULE=third: there is no such stage"),
    ] {
        let arguments: Vec<_> = arguments.split(' ').collect();
        let expected = format!("{wrong}. There are: echo second-stage.");
        assert_contains(&workspace.make(&arguments).fails(), &expected);
    }
    assert_eq!(workspace.called("bin/cargo"), None);
}

#[test]
fn a_program_in_any_language_is_judged_and_no_stage_is_built() {
    let workspace = Workspace::new();
    workspace.write("mine/node.py", "");
    workspace.make(&["run", "WORKLOAD=echo", "BIN=mine/node.py"]).succeeds();
    assert_eq!(workspace.called("bin/cargo").as_deref(), Some(BUILD_WORKBENCH));
    let program = workspace.path("mine/node.py").canonicalize().expect("a file");
    let test = format!("test -w echo --node-count 1 --bin {} ", program.display());
    let called = workspace.called("target/debug/workbench").expect("a run");
    assert!(called.starts_with(&test), "{called}");
    assert!(
        called.ends_with("--reproduce-with make run BIN=mine/node.py WORKLOAD=echo"),
        "{called}"
    );

    workspace.make(&["run", "WORKLOAD=echo", "BIN=/opt/my node"]).succeeds();
    let test = "test -w echo --node-count 1 --bin /opt/my node \
                --reproduce-with make run BIN=\"/opt/my node\" WORKLOAD=echo";
    assert_eq!(workspace.called("target/debug/workbench").as_deref(), Some(test));
}

#[test]
fn a_relative_program_is_relative_to_the_caller() {
    let workspace = Workspace::new();
    let elsewhere = Workspace::empty();
    elsewhere.write("node.py", "");
    let folder = workspace.path("");
    let arguments =
        ["-C", folder.to_str().expect("a plain name"), "run", "WORKLOAD=echo", "BIN=node.py"];
    let caller = elsewhere.path("");
    workspace
        .make_changed(&arguments, |make| make.current_dir(&caller).env("PWD", &caller))
        .succeeds();
    let test = workspace.called("target/debug/workbench").expect("a call");
    assert_contains(&test, &format!(" --bin {}/node.py ", caller.display()));
}

#[test]
fn soak_runs_the_last_stage_with_every_fault_and_the_long_tests() {
    let workspace = Workspace::new();
    let simulate = "target/debug/examples/simulate-second-stage";
    workspace.program(simulate, RECORDER);
    workspace.make(&["soak"]).succeeds();
    let calls = workspace.called("bin/cargo").expect("calls of cargo");
    assert_contains(&calls, "test --package workbench --test processes -- --ignored");
    let invalid_output = "--loss 0.2 --duplicate 0.2 --latency 50 --latency-dist exponential";
    let call = workspace.called(simulate).expect("a sweep");
    assert!(call.starts_with("sweep --seeds 100000 -w broadcast --rate 10 "), "{call}");
    assert!(call.ends_with(invalid_output), "{call}");

    workspace.make(&["soak", "SEEDS=5"]).succeeds();
    assert_contains(&workspace.called(simulate).expect("a sweep"), "sweep --seeds 5 ");
    workspace.program(simulate, "#!/bin/sh\nexit 1\n");
    workspace.make(&["soak"]).fails();
}

#[test]
fn a_failed_build_or_verdict_fails_the_run() {
    let workspace = Workspace::new();
    workspace.program("target/debug/workbench", "#!/bin/sh\necho the verdict\nexit 1\n");
    assert_contains(&workspace.make(&["run", "MODULE=echo"]).fails(), "the verdict");
    workspace.program("bin/cargo", "#!/bin/sh\necho does not compile >&2\nexit 101\n");
    let text = workspace.make(&["run", "MODULE=echo"]).fails();
    assert_contains(&text, "does not compile");
    assert!(!text.contains("the verdict"), "{text}");
}

/// With the real cargo, and small programs instead of the workbench and a stage.
#[test]
fn programs_are_run_from_where_cargo_puts_them() {
    let workspace = Workspace::empty();
    workspace.stage("workbench", "-w none");
    workspace.stage("echo", "-w echo");
    let print = "fn main() { println!(\"{:?}\", std::env::args().collect::<Vec<_>>()); }\n";
    workspace.write("workbench/src/main.rs", print);
    workspace.write("echo/src/main.rs", print);
    workspace.write("Cargo.toml", "[workspace]\nmembers = [\"workbench\", \"echo\"]\n");
    let version = Command::new("rustc").arg("-vV").output().expect("rustc starts").stdout;
    let version = String::from_utf8(version).expect("text");
    let host = version.lines().find_map(|line| line.strip_prefix("host: ")).expect("a host");
    let first =
        "The first build takes a minute or two, and so does that of the first simulation.\n";
    for (settings, folder, is_first) in [
        ("target-dir = \"else where\"".to_owned(), "else where/debug".to_owned(), true),
        ("target-dir = \"else where\"".to_owned(), "else where/debug".to_owned(), false),
        (String::new(), "target/debug".to_owned(), true),
        ("build-dir = \"parts\"".to_owned(), "target/debug".to_owned(), false),
        (format!("target = \"{host}\""), format!("target/{host}/debug"), false),
    ] {
        workspace.write(".cargo/config.toml", &format!("[build]\n{settings}\n"));
        let text = workspace.make(&["run", "MODULE=echo"]).succeeds();
        assert_contains(&text, &format!("[\"{folder}/workbench\", \"test\", "));
        assert_contains(&text, &format!("\"--bin\", \"{folder}/echo\""));
        assert_eq!(text.contains(first), is_first, "{text}");
    }
    let elsewhere = ["run", "MODULE=echo", "CARGO_TARGET_DIR=given"];
    let text = workspace.make(&elsewhere).succeeds();
    assert_contains(&text, &format!("[\"given/{host}/debug/workbench\", "));
}

#[test]
fn a_path_may_begin_with_the_home_folder() {
    let workspace = Workspace::new();
    let arguments = ["run", "WORKLOAD=echo", "BIN=~/go/my node"];
    workspace.make_changed(&arguments, |make| make.env("HOME", "/home/me")).succeeds();
    let test = "test -w echo --node-count 1 --bin /home/me/go/my node \
                --reproduce-with make run BIN=\"/home/me/go/my node\" WORKLOAD=echo";
    assert_eq!(workspace.called("target/debug/workbench").as_deref(), Some(test));
}

/// The lines of `challenges.mk` are variables of the Makefile, too.
#[test]
fn no_variable_of_the_makefile_has_the_name_of_a_stage() {
    let workspace = Workspace::empty();
    let makefile = workspace.read("Makefile");
    let lines = makefile.lines().filter(|line| !line.starts_with('#'));
    // As in `name := value` and `target: NAME = value`.
    let assigned = lines.filter_map(|line| {
        line.split_once('=')?.0.trim_end_matches([' ', ':', '?']).rsplit(": ").next()
    });
    let looped = makefile.split("$(foreach ").skip(1).filter_map(|rest| rest.split(',').next());
    let defined = makefile.lines().filter_map(|line| line.strip_prefix("define "));
    let is_stage = |name: &str| {
        name.starts_with(|c: char| c.is_ascii_lowercase())
            && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
    };
    let names = assigned.chain(looped).chain(defined).map(str::trim);
    let stages: Vec<&str> = names.filter(|name| is_stage(name)).collect();
    assert_eq!(stages, [""; 0]);
}

#[test]
fn the_projects_own_tests_do_not_wait_for_a_readers_stage() {
    let workspace = Workspace::new();
    workspace.stage("mine", "$(echo)");
    workspace.make(&["test"]).succeeds();
    let tests = workspace.called("bin/cargo").expect("a call of cargo");
    assert!(tests.ends_with(" --workspace --exclude browser-tests --exclude mine"), "{tests}");
    workspace.make(&["test", "MODULE=mine"]).succeeds();
    let tests = "test --no-fail-fast --lib --test * --package mine";
    assert_eq!(workspace.called("bin/cargo").as_deref(), Some(tests));
}

#[test]
fn a_failed_unit_test_fails_make_test_and_the_other_tests_are_run() {
    let workspace = Workspace::new();
    let cargo = "#!/bin/sh\necho \"$@\" >>\"$0.args\"\ncase $* in *--lib*) exit 101;; esac\n";
    workspace.program("bin/cargo", cargo);
    workspace.make(&["test"]).fails();
    let calls = workspace.called("bin/cargo").expect("calls of cargo");
    for tests in ["--lib", "--test *", "--test book", "--doc"] {
        assert_contains(&calls, &format!("test --no-fail-fast {tests} "));
    }
}
