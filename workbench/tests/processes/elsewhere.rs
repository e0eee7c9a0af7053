//! `workbench` as an installed program, in a folder that has nothing to do with the tutorial.

use std::path::Path;
use std::process::Stdio;

use crate::command;
use crate::harness::{RUN_AS_NODE, this_program};

crate::tests![
    every_command_on_a_run_works_in_any_folder,
    commands_that_need_the_tutorial_or_a_stage_say_so,
    stages_are_created_and_removed_where_there_are_challenges,
];

/// Runs the workbench in `folder`, and returns its exit status and output. Asserts that the output
/// doesn't suggest commands that only work in the tutorial.
#[track_caller]
fn workbench(folder: &Path, arguments: &str) -> (Option<i32>, String) {
    let mut command = command::workbench();
    command.args(arguments.split_whitespace()).current_dir(folder).stdin(Stdio::null());
    let output = command.env(RUN_AS_NODE, "good").output().expect("the workbench");
    let text =
        [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
    let text = text.concat();
    for word in ["make ", "MODULE=", "cargo run"] {
        assert!(!text.contains(word), "{arguments}: \"{word}\" in\n{text}");
    }
    (output.status.code(), text)
}

fn every_command_on_a_run_works_in_any_folder() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let version = format!("workbench {}\n", env!("CARGO_PKG_VERSION"));
    assert_eq!(workbench(folder.path(), "--version"), (Some(0), version));
    let this = this_program();
    let test = format!("test -w echo --time-limit 0.2 --rate 50 --bin {}", this.display());
    for (arguments, words) in [
        (format!("{test} --seed 7").as_str(), "store/latest/report.html"),
        ("check", "Everything looks good!"),
        ("report", "store/echo/"),
        ("diagram", "<svg"),
        ("trace", "{\"workload\":\"echo\""),
        ("prune", "Removed 0 runs and sweeps"),
    ] {
        let (code, text) = workbench(folder.path(), arguments);
        assert_eq!(code, Some(0), "{arguments}: {text}");
        assert!(text.contains(words), "{arguments}: {text}");
    }
    let run = std::fs::read_to_string(folder.path().join("store/latest/run.json")).expect("a run");
    assert!(run.contains(&format!("workbench {test} --seed 7\"")), "how to reproduce it: {run}");
}

fn commands_that_need_the_tutorial_or_a_stage_say_so() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let no_tutorial = "there is no workbench/challenges.mk: only a clone of the tutorial has";
    for (arguments, words) in [
        ("new mine --challenge echo", no_tutorial),
        ("remove mine", no_tutorial),
        ("progress", "Go to the clone's top folder, or judge any node here with `workbench test"),
        ("watch mine --simulate simulate-mine -- -w echo", "there is no folder mine here"),
        ("watch mine", "there is no folder mine here"),
        ("check", "there is no run in store/latest"),
        ("report", "there is no run in store/latest"),
        ("prune", "there is no folder store"),
    ] {
        let (code, text) = workbench(folder.path(), arguments);
        assert_eq!(code, Some(254), "{arguments}: {text}");
        assert!(text.contains(words), "{arguments}: {text}");
    }
    assert_eq!(folder.path().read_dir().expect("a folder").count(), 0, "nothing is left behind");
}

fn stages_are_created_and_removed_where_there_are_challenges() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (path, text) in
        [("workbench/challenges.mk", "a = -w echo\nb = -w kafka"), ("a/Cargo.toml", "")]
    {
        let path = folder.path().join(path);
        std::fs::create_dir(path.parent().unwrap())
            .and_then(|()| std::fs::write(path, text))
            .unwrap();
    }
    for (arguments, last) in [("new mine --from a --workload b", "mine"), ("remove mine", "b")] {
        let output = command::workbench().args(arguments.split(' ')).current_dir(&folder).output();
        let challenge = workbench_make::Workspace::read(folder.path())
            .unwrap()
            .challenges()
            .unwrap()
            .pop()
            .unwrap();
        assert_eq!((&*challenge.name, challenge.workload()), (last, "kafka"), "{output:?}");
    }
}
