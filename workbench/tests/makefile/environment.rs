//! Variables of the environment: they count where a target takes them, and what is typed after `make` wins.

use crate::makefile::workspace::{RECORDER, Workspace, assert_contains};

const SIMULATION: &str = "target/debug/examples/simulate-echo";
const WORKBENCH: &str = "target/debug/workbench";

/// Variables as they are written in front of a command: `KEEP=100 SEED=7`.
fn variables(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split_whitespace().map(|variable| variable.split_once('=').expect("NAME=value"))
}

#[test]
fn a_variable_of_the_environment_counts_and_is_named() {
    let workspace = Workspace::new();
    workspace.program(SIMULATION, RECORDER);
    for (exported, typed, program, call) in [
        ("KEEP=100", "prune", WORKBENCH, "prune --keep 100"),
        (
            "SEEDS=5",
            "progress",
            WORKBENCH,
            "progress --draw --seeds 5 --programs target/debug/examples",
        ),
        (
            "MODULE=echo SEEDS=5",
            "sweep",
            SIMULATION,
            "sweep --seeds 5 -w echo --node-count 1 --draw \
             --reproduce-with make simulate MODULE=echo DRAW=yes",
        ),
        (
            "FLAGS=--strict SEED=7 WORKLOAD=second-stage",
            "simulate MODULE=echo",
            SIMULATION,
            "test -w broadcast --rate 10 --reproduce-with make simulate MODULE=echo \
             WORKLOAD=second-stage FLAGS=\"--strict\" --seed 7 --strict",
        ),
        (
            "BIN=/opt/node",
            "run WORKLOAD=echo",
            WORKBENCH,
            "test -w echo --node-count 1 --bin /opt/node \
             --reproduce-with make run BIN=/opt/node WORKLOAD=echo",
        ),
        (
            "PORT=80 SEEDS=5",
            "watch MODULE=echo",
            WORKBENCH,
            "watch echo --challenge echo --draw --seeds 5 --port 80 --simulate \
             target/debug/examples/simulate-echo -- --reproduce-with make simulate MODULE=echo DRAW=yes",
        ),
    ] {
        let arguments: Vec<&str> = typed.split(' ').collect();
        let text = workspace.make_changed(&arguments, |make| make.envs(variables(exported)));
        let come = if exported.contains(' ') { "come" } else { "comes" };
        assert_contains(&text.succeeds(), &format!("{exported} {come} from the environment\n"));
        assert_eq!(workspace.called(program).as_deref(), Some(call), "{exported} make {typed}");
    }
}

#[test]
fn what_is_typed_wins_over_the_environment() {
    let workspace = Workspace::new();
    workspace.program("bin/maelstrom", RECORDER);
    for (exported, typed, program, call) in [
        ("KEEP=100", "prune KEEP=3", WORKBENCH, "prune --keep 3"),
        // What the other excludes.
        (
            "BIN=/usr/bin SCENARIO=other.toml",
            "run MODULE=echo WORKLOAD=echo",
            WORKBENCH,
            "test -w echo --node-count 1 --bin target/debug/echo --reproduce-with make run MODULE=echo",
        ),
        (
            "MODULE=echo",
            "run BIN=/opt/node WORKLOAD=echo",
            WORKBENCH,
            "test -w echo --node-count 1 --bin /opt/node \
             --reproduce-with make run BIN=/opt/node WORKLOAD=echo",
        ),
        (
            "SEED=7",
            "run MODULE=echo BENCH=maelstrom",
            "bin/maelstrom",
            "test -w echo --node-count 1 --bin target/debug/echo",
        ),
        // What the target does not take, or what is empty.
        ("MODULE=echo KEEP= PORT=80", "prune", WORKBENCH, "prune --keep 20"),
    ] {
        let arguments: Vec<&str> = typed.split(' ').collect();
        let text = workspace.make_changed(&arguments, |make| make.envs(variables(exported)));
        let text = text.succeeds();
        assert!(!text.contains("environment"), "{exported} make {typed}: {text}");
        assert_eq!(workspace.called(program).as_deref(), Some(call), "{exported} make {typed}");
    }
}

/// `make soak` calls make, which takes more variables than it does.
#[test]
fn soak_sweeps_its_own_challenge_whatever_the_environment_says() {
    let workspace = Workspace::new();
    let simulate = "target/debug/examples/simulate-second-stage";
    workspace.program(simulate, RECORDER);
    let exported = variables("WORKLOAD=echo SCENARIO=cut.toml SEED=7 FLAGS=--strict SEEDS=5");
    let text = workspace.make_changed(&["soak"], |make| make.envs(exported)).succeeds();
    assert_contains(&text, "SEEDS=5 comes from the environment\n");
    let call = workspace.called(simulate).expect("a sweep");
    assert!(call.starts_with("sweep --seeds 5 -w broadcast --rate 10 "), "{call}");
    assert!(!call.contains("--strict") && !call.contains("--seed 7"), "{call}");
}

/// A node may have a PORT of its own.
#[test]
fn nodes_get_the_environment_unchanged() {
    let workspace = Workspace::new();
    workspace.program(WORKBENCH, "#!/bin/sh\necho \"$PORT, $KEEP, $BENCH, $FROM\" >\"$0.args\"\n");
    let exported = variables("PORT=8080 KEEP=5 FROM=~/here");
    workspace.make_changed(&["run", "MODULE=echo"], |make| make.envs(exported)).succeeds();
    assert_eq!(workspace.called(WORKBENCH).as_deref(), Some("8080, 5, , ~/here"));
}

#[test]
fn a_forwarded_port_has_a_name_of_its_own() {
    let workspace = Workspace::new();
    let host = "ALLOWED_HOST=name.example";
    workspace.make(&["watch", "MODULE=echo", host]).succeeds();
    let watch = workspace.called(WORKBENCH).expect("a call");
    assert_contains(&watch, " --port 3001 --allowed-host name.example --simulate ");
    workspace.called("bin/cargo");
    workspace.make(&["book-serve", host]).succeeds();
    let serve = workspace.called("bin/cargo").expect("a call of cargo");
    assert!(serve.ends_with(" -- serve book 3000 --allowed-host name.example"), "{serve}");
    workspace.make(&["book-serve"]).succeeds();
    let serve = workspace.called("bin/cargo").expect("a call of cargo");
    assert!(serve.ends_with(" -- serve book 3000"), "{serve}");
}

#[test]
fn faults_are_part_of_the_command_that_reproduces_a_run() {
    let workspace = Workspace::new();
    workspace.make(&["run", "MODULE=echo", "FAULTS=kill,pause"]).succeeds();
    let run = workspace.called(WORKBENCH).expect("a call");
    assert!(run.ends_with(" MODULE=echo FAULTS=kill,pause --faults kill,pause"), "{run}");
}

#[test]
fn the_lab_only_begins_with_its_scenario() {
    let workspace = Workspace::new();
    workspace.make(&["lab", "MODULE=echo", "SCENARIO=my run.toml"]).succeeds();
    let lab = workspace.called(WORKBENCH).expect("a call");
    assert_contains(&lab, " --lab --open my run.toml --simulate ");
    assert!(lab.ends_with(" -- --reproduce-with make simulate MODULE=echo DRAW=yes"), "{lab}");
}
