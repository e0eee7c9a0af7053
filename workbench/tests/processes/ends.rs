//! If a node exits or fails to initialise, the run has no verdict, and the error says which node and why.

use crate::files;
use crate::harness::{ENDLESS, Finished, Launcher};

crate::tests![
    a_crash_shows_the_last_input_and_leaves_a_scenario_to_shrink,
    a_crash_during_set_up_is_quoted_without_colours_and_is_not_shrinkable,
    a_missing_topology_ok_is_blamed_neither_on_flushing_nor_on_output_before_init_ok,
    a_node_that_hangs_in_init_ends_the_run,
    a_reply_to_init_needs_in_reply_to,
    a_reply_to_init_that_is_not_a_valid_message_is_explained,
    a_node_that_exits_ends_the_run,
    a_node_killed_by_a_signal_ends_the_run,
    a_wrong_reply_to_init_ends_the_run,
    a_wrong_reply_to_topology_ends_the_run,
    a_child_that_holds_a_dead_nodes_pipes_does_not_delay_the_run,
];

/// A run that a bad node ends.
fn ended_by(node: &str, arguments: &[&str]) -> Finished {
    let launcher = Launcher::of(node).flags("-w echo --node-count 2").flags(ENDLESS);
    let finished = launcher.arguments(arguments.iter().copied()).run();
    assert_eq!(finished.stdout, "", "there is no verdict");
    assert!(!finished.store.join("latest/results.edn").exists(), "there is no verdict");
    files::check_history(&finished);
    finished
}

/// Asserts that the error quotes the last 32 of the 40 lines on each stream.
#[track_caller]
fn assert_quotes_the_last_lines(finished: &Finished) {
    let words = |stream: &str, first: &str, last: &str| {
        let lines: Vec<String> = (9..=40).map(|number| format!("  {first} {number}\n")).collect();
        format!("The last lines that it wrote to {stream}:\n{}\n{last}", lines.concat())
    };
    let expected = words("stdout", "out", &words("stderr", "err", "The run failed."));
    assert!(finished.stderr.contains(&expected), "{}", finished.stderr);
}

fn a_node_that_exits_ends_the_run() {
    let in_set_up = " exited with status 7, during set-up";
    for (when, words) in [
        ("start", &[in_set_up][..]),
        ("init", &[in_set_up]),
        ("echo", &[" exited with status 7, 0.", " s into the run"]),
    ] {
        let finished = ended_by("exits", &[when]).fails(255, words);
        assert_quotes_the_last_lines(&finished);
        assert!(!finished.stderr.contains("closed its stdout"), "{}", finished.stderr);
        let incident = &finished.json("run.json")["incident"];
        assert!(incident["kind"] == "exit" && incident["node"].is_string(), "{incident}");
        assert_eq!(incident["at"].is_number(), when == "echo", "{incident}");
        assert!(when != "echo" || files::check_journal(&finished).len() > 8);
    }
}

fn a_node_killed_by_a_signal_ends_the_run() {
    let finished = ended_by("exits", &["signal"]);
    let words =
        [" was killed by signal 6, 0.", "The last lines that it wrote to stdout:\n  {\"body\":"];
    finished.fails(255, &words);
}

fn a_node_that_hangs_in_init_ends_the_run() {
    let launcher = Launcher::of("answers").flags("-w echo --node-count 2");
    let finished = launcher.arguments(["init", "null", "9"]).run();
    let words = [
        "n0 did not answer with init_ok within 10 s",
        "does it flush its output?",
        "It wrote no complete line to stdout.",
    ];
    finished.fails(255, &words);
}

fn a_reply_to_init_needs_in_reply_to() {
    let reply = r#"{"src":"n0","dest":"c0","body":{"type":"init_ok"}}"#;
    let script = format!("echo '{reply}'; cat >/dev/null");
    let finished = Launcher::of_script(&script).flags("-w echo --node-count 1").run();
    let words = ["it has no in_reply_to):\n  {\"type\":\"init_ok\"}\n", "The run failed"];
    finished.fails(255, &words);
}

fn a_reply_to_init_that_is_not_a_valid_message_is_explained() {
    let reply = r#"{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1},"to":"c0"}"#;
    let script = format!("echo '{reply}'; cat >/dev/null");
    let finished = Launcher::of_script(&script).flags("-w echo --node-count 1").run();
    let reason = "It printed a line that is not a valid message (a message has no field \"to\"):";
    let finished = finished.fails(255, &[&format!("{reason}\n  {reply}\n"), "The run failed"]);
    assert!(!finished.stderr.contains("flush"), "{}", finished.stderr);
}

fn a_wrong_reply_to_init_ends_the_run() {
    let error = r#"{"type":"error","code":13,"text":"no luck"}"#;
    let finished = ended_by("answers", &["init", error, "9"]);
    finished.fails(255, &[" did not answer with init_ok: ", "\"no luck\""]);
    let other = r#"{"type":"echo_ok","echo":1}"#;
    let finished = ended_by("answers", &["init", other, "9"]);
    finished.fails(255, &[" did not answer with init_ok: ", "\"echo_ok\""]);
}

fn a_wrong_reply_to_topology_ends_the_run() {
    let launcher = Launcher::of("answers").flags("-w broadcast --node-count 1").flags(ENDLESS);
    let finished = launcher.arguments(["topology", r#"{"type":"ok"}"#, "9"]).run();
    finished.fails(255, &[" did not answer with topology_ok: ", "\"ok\""]);
}

fn a_child_that_holds_a_dead_nodes_pipes_does_not_delay_the_run() {
    let script = "sleep 10000 & echo pid $! >&2; echo last words >&2; exit 4";
    let finished = Launcher::of_script(script).flags("-w echo --node-count 1").run();
    let finished = finished.fails(255, &["n0 exited with status 4", "last words"]);
    assert_eq!(finished.pids().len(), 2);
}

fn a_crash_shows_the_last_input_and_leaves_a_scenario_to_shrink() {
    let launcher = Launcher::of("exits").flags("-w echo --node-count 1 --time-limit 100 --seed 1");
    let words =
        ["were sent to its stdin:\n  ", " bytes: {\"id\":", "To shrink this run: ", " shrink "];
    let finished = launcher.arguments(["echo"]).run().fails(255, &words);
    assert!(finished.text("scenario.toml").contains("op = \"echo\""));
}

fn a_crash_during_set_up_is_quoted_without_colours_and_is_not_shrinkable() {
    let launcher = Launcher::of_script(r"printf '\033[1;31mFATAL\033[0m no config\n' >&2; exit 1");
    let finished = launcher
        .flags("-w echo --node-count 1 --seed 1")
        .run()
        .fails(255, &["\n  FATAL no config\n"]);
    assert!(!finished.stderr.contains("smallest run"), "{}", finished.stderr);
}

fn a_missing_topology_ok_is_blamed_neither_on_flushing_nor_on_output_before_init_ok() {
    let reply = r#"{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}"#;
    let script = format!("read -r line; echo starting; echo '{reply}'; cat >/dev/null");
    let finished = Launcher::of_script(&script).flags("-w broadcast --node-count 1 --seed 1").run();
    let finished = finished.fails(255, &["did not answer with topology_ok"]);
    for hint in ["flush", "It printed"] {
        assert!(!finished.stderr.contains(hint), "{}", finished.stderr);
    }
}
