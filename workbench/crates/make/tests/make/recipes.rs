//! What each goal builds, and what it starts.

use workbench_make::Build;
use workbench_make::build::Profile;

use crate::dry_run::{DryRun, shown};
use crate::folder::{Folder, assert_contains};

/// Pairs of lines: what is typed, and what is started.
const CALLS: &str = include_str!("calls.txt");

#[test]
fn each_goal_starts_its_program_with_what_was_typed() {
    let folder = Folder::new();
    folder.own_stage("mine", "$(second-stage)");
    folder.line("harder = -w echo --rate 99\nharder_targets = --strict");
    folder.program("maelstrom/maelstrom", "");
    folder.write("store/index.html", "");
    for call in CALLS.trim_end().split("\n\n") {
        let (typed, started) = call.split_once('\n').expect("two lines");
        assert_eq!(folder.does(typed), started, "{typed}");
    }
}

#[test]
fn each_goal_builds_only_what_it_needs() {
    let folder = Folder::new();
    folder.program("maelstrom/maelstrom", "");
    let workbench = || Build::programs(&["workbench"]);
    let dev = |stage| Build::simulation(stage, Profile::Dev);
    for (typed, builds) in [
        ("run MODULE=echo", vec![Build::programs(&["workbench", "echo"])]),
        ("run BIN=node.py WORKLOAD=echo", vec![workbench()]),
        ("run BENCH=maelstrom MODULE=echo", vec![Build::programs(&["echo"])]),
        ("run BENCH=maelstrom BIN=node.py WORKLOAD=echo", vec![]),
        ("simulate MODULE=echo", vec![dev("echo")]),
        ("shrink MODULE=echo", vec![dev("echo")]),
        ("sweep MODULE=echo", vec![dev("echo")]),
        ("sweep MODULE=echo SEEDS=10000", vec![Build::simulation("echo", Profile::Sweep)]),
        ("sweep MODULE=echo SEEDS=100000", vec![Build::simulation("echo", Profile::LongSweep)]),
        ("watch MODULE=echo", vec![workbench()]),
        ("sweep BIN=node.py WORKLOAD=echo", vec![workbench()]),
        ("lab", vec![Build::programs(&["book-puzzles"])]),
        ("compare MODULE=second-stage", vec![workbench(), dev("echo"), dev("second-stage")]),
        ("new MODULE=mine FROM=echo", vec![]),
        ("diff MODULE=mine", vec![]),
        ("remove MODULE=mine", vec![]),
    ] {
        let dry_run = DryRun::default();
        dry_run.follow(&folder, &format!("make {typed}")).expect(typed);
        assert_eq!(dry_run.builds.take(), builds, "{typed}");
    }
}

#[test]
fn the_default_workbench_is_not_optimised_but_simulations_are() {
    let simulation = shown(&Build::simulation("echo", Profile::Dev).command(&["--quiet"]));
    assert_contains(&simulation, " rustc --package echo --example simulate-echo --quiet -- ");
    let workbench = shown(&Build::programs(&["workbench"]).command(&[]));
    assert_contains(&workbench, " --bins --profile debug ");
}

#[test]
fn prune_uses_the_most_recently_built_program() {
    let folder = Folder::new();
    assert_contains(&folder.rejects("make prune"), "there is no store");
    folder.write("store/index.html", "");
    let dry_run = DryRun { last_built: Some("simulate-echo".into()), ..DryRun::default() };
    assert_eq!(dry_run.follow(&folder, "make prune").unwrap(), "simulate-echo prune --keep 20");
    assert_eq!(dry_run.builds.take(), []);
    assert_eq!(folder.does("make prune KEEP="), "built/workbench prune --keep ", "not the default");
}

#[test]
fn maelstrom_is_named_by_its_program_or_its_folder() {
    let folder = Folder::new();
    folder.program("maelstrom/maelstrom", "");
    folder.program("my own/maelstrom", "");
    folder.write("other/a.jar", "");
    let line = |path| format!("make run BENCH=maelstrom MODULE=echo MAELSTROM='{path}'");
    for path in ["my own", "my own/", "my own/maelstrom"] {
        assert_contains(&folder.does(&line(path)), "<my own/maelstrom> test ");
    }
    for (path, missing) in
        [("no-such", "no-such"), ("other", "other/maelstrom"), ("other/a.jar", "other/a.jar")]
    {
        assert_contains(
            &folder.rejects(&line(path)),
            &format!("there is no program {missing}. `make maelstrom` downloads it"),
        );
    }
}

/// Maelstrom would pass such flags to the node, and run the test without them.
#[test]
fn flags_with_typographic_dashes_do_not_reach_maelstrom() {
    let folder = Folder::new();
    folder.program("maelstrom/maelstrom", "");
    let line = |flags| format!("make run BENCH=maelstrom MODULE=echo FLAGS='{flags}'");
    for flags in ["–-nemesis partition", "--rate 5 —nemesis partition", "“--nemesis partition”"]
    {
        assert_contains(&folder.rejects(&line(flags)), "Maelstrom would pass ");
    }
    assert_contains(&folder.does(&line("-- –-nemesis")), " -- –-nemesis");
}

#[test]
fn words_for_maelstrom_do_not_become_arguments_of_the_node() {
    let folder = Folder::new();
    folder.program("maelstrom/maelstrom", "");
    let line = |flags| format!("make run BENCH=maelstrom MODULE=echo FLAGS='{flags}'");
    for (flags, word) in [
        ("--nemesis partition kill", "kill"),
        ("--nemesis=partition, kill", "kill"),
        ("--rate 5 SEED=1", "SEED=1"),
    ] {
        assert_contains(&folder.rejects(&line(flags)), &format!("would pass {word} to the node"));
    }
    for flags in ["fast --nemesis partition --rate 5", "--nemesis partition -- kill"] {
        assert_contains(&folder.does(&line(flags)), flags);
    }
}
