//! `workbench watch --bin` and `assess --bin`, outside a clone. The program is a script that starts one of this program's nodes.

use std::fs::{self, File, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Stdio;

use rustix::process::Signal;
use serde_json::{Value as Json, json};

use crate::command;
use crate::harness::{Launcher, RUN_AS_NODE, is_gone, this_program, wait_until};
use crate::watch::{Watch, open_terminal};

crate::tests![
    a_failing_program_is_shrunk_and_its_fix_is_noticed,
    a_crash_is_shown_at_once_and_then_shrunk,
    watch_waits_for_a_fix_if_the_program_is_missing_or_exits,
    files_among_the_arguments_and_watched_folders_start_a_round,
    #[cfg(target_os = "linux")]
    a_program_that_is_still_open_for_writing_is_retried,
    ctrl_c_shows_the_smallest_run_so_far,
    a_program_that_meets_its_challenge_can_continue_to_the_next,
    watch_and_assess_run_a_programs_checkpoints,
    neither_a_change_nor_a_signal_leaves_a_process_behind,
    mistakes_are_rejected_before_anything_runs,
    h_gets_a_reaction_during_a_round,
    h_says_that_hints_need_a_clone,
];

const GOOD: &str = "good";
const WRONG: &str = r#"answers echo '{"type":"echo_ok","echo":"wrong"}' 1000"#;

const SHORT: &str = "--challenge echo --time-limit 0.3 --rate 20 --seeds 2";
const ENDLESS: &str = "-w echo --node-count 2 --time-limit 100000 --rate 1 --seeds 2 --no-draw";

/// `workbench watch` with `flags`, in the folder `project`, where the script `./node` runs `node`.
fn launcher(node: &str, flags: &str) -> Launcher {
    Launcher::of("good").without_program().with(|command, folder| {
        for name in ["project/lib", "tmp"] {
            fs::create_dir_all(folder.join(name)).expect("a folder");
        }
        save(folder, node);
        *command = command::workbench();
        command.current_dir(folder.join("project")).env("TMPDIR", folder.join("tmp"));
        let flags = flags.replace("PROJECT", &folder.join("project").to_string_lossy());
        command.args(["watch", "--port", "0"]).args(flags.split(' '));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped())
    })
}

fn start(node: &str, flags: &str) -> Watch {
    Watch::of(launcher(node, &format!("--bin ./node {flags}")))
}

/// Replaces the script atomically. The script records its process ID and its parent's, which runs the sweep.
fn save(folder: &Path, node: &str) {
    let (name, arguments) = node.split_once(' ').unwrap_or((node, ""));
    let (pids, this, new) = (folder.join("pids"), this_program(), folder.join("new"));
    let script = format!(
        "#!/bin/sh\nprintf '%s\\n' $$ $PPID >>{pids:?}\n{RUN_AS_NODE}={name} exec {this:?} {arguments}\n"
    );
    fs::write(&new, script).expect("a file");
    fs::set_permissions(&new, Permissions::from_mode(0o755)).expect("our file");
    fs::rename(new, folder.join("project/node")).expect("our file");
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("a folder").flatten();
    let mut names: Vec<_> = entries.map(|entry| entry.file_name().display().to_string()).collect();
    names.sort();
    names
}

#[track_caller]
fn assert_contains(text: &Json, words: &str) {
    assert!(text.as_str().is_some_and(|text| text.contains(words)), "no \"{words}\" in {text}");
}

fn a_failing_program_is_shrunk_and_its_fix_is_noticed() {
    let watch = start(WRONG, SHORT);
    let state = watch.wait_for("invalid");
    assert_contains(&state["headline"], "Invalid: ");
    assert_eq!(state["has_lab"], false);
    let smallest = state["smallest"].as_str().expect("a scenario");
    assert_eq!(smallest.matches("op = ").count(), 1, "{smallest}");
    assert!(watch.get("/report").contains("wrong"));

    save(&watch.folder, GOOD);
    let state = watch.wait_for("valid");
    assert_contains(
        &state["headline"],
        "node passes 2 seeds of echo with --time-limit 0.3 --rate 20. That isn't the whole challenge",
    );
    assert_contains(&state["headline"], "(--challenge unique-ids)");
    assert!(state["smallest"].is_null() && state["report_version"].is_number(), "{state}");

    let kept =
        watch.folder.join("tmp").join(&names_in(&watch.folder.join("tmp"))[0]).join("store/echo");
    let runs = names_in(&kept).into_iter().filter(|name| name != "latest");
    assert_eq!(runs.count(), 2, "the smallest run is kept while the watch runs");

    let finished = watch.end();
    assert!(finished.stdout.contains("./node has changed."), "{}", finished.stdout);
    assert_eq!(names_in(&finished.folder.path().join("project")), ["lib", "node"]);
    let left = kept.ancestors().nth(2).expect("the folder of the watch");
    assert_eq!(names_in(left), [".smallest.sha256", "smallest.toml"], "a printed command names it");
}

fn a_crash_is_shown_at_once_and_then_shrunk() {
    // The node exits at its third request.
    let watch =
        start("exits echo", "--challenge echo --time-limit 1 --rate 50 --concurrency 10 --seeds 1");
    let state = watch.wait_for("invalid");
    let smallest = state["smallest"].as_str().expect("a scenario");
    assert_eq!(smallest.matches("op = ").count(), 3, "{smallest}");
    assert!(watch.get("/report").contains("err 40"));
    let stdout = watch.end().stdout;
    let (before_shrinking, _) = stdout.split_once("What happens").expect("a shrunk run");
    assert!(before_shrinking.contains("err 40"), "{stdout}");
}

fn watch_waits_for_a_fix_if_the_program_is_missing_or_exits() {
    let watch = start("exits start", SHORT);
    assert_contains(&watch.wait_for("invalid")["text"], "err 40");
    fs::remove_file(watch.folder.join("project/node")).expect("our file");
    wait_until("its absence", || {
        (watch.state()["headline"] == "No verdict: the program is missing.").then_some(())
    });
    save(&watch.folder, GOOD);
    watch.wait_for("valid");
    watch.end();
}

fn files_among_the_arguments_and_watched_folders_start_a_round() {
    let launcher =
        launcher("exits start", &format!("--bin sh --watch lib data PROJECT/node {SHORT}"));
    let watch = Watch::of(launcher.with(|command, folder| {
        fs::create_dir(folder.join("project/data")).expect("a folder");
        command
    }));
    for file in ["lib/peers.py", "data/peers.json", "helpers.sh"] {
        let version = watch.wait_for("invalid")["version"].clone();
        fs::write(watch.folder.join("project").join(file), "").expect("a file");
        wait_until("another round", || (watch.state()["version"] != version).then_some(()));
    }
    save(&watch.folder, GOOD);
    assert_contains(&watch.wait_for("valid")["title"], "sh node under echo");
    let stdout = watch.end().stdout;
    assert!(stdout.contains("lib/peers.py has changed."), "{stdout}");
}

#[cfg(target_os = "linux")]
fn a_program_that_is_still_open_for_writing_is_retried() {
    let mut build = None;
    let watch =
        Watch::of(launcher(GOOD, &format!("--bin ./node {SHORT}")).with(|command, folder| {
            build = fs::File::options().append(true).open(folder.join("project/node")).ok();
            command
        }));
    assert_contains(&watch.wait_for("broken")["text"], "busy");
    drop(build);
    watch.wait_for("valid");
    watch.end();
}

fn ctrl_c_shows_the_smallest_run_so_far() {
    // This node forwards nothing. Each round takes over ten seconds, so the signal arrives before the last one ends.
    let watch =
        start(GOOD, "-w broadcast --node-count 2 --time-limit 1 --strict --no-draw --seeds 1");
    let is_in_round_two = || watch.state()["doing"].as_str()?.contains("in round 2").then_some(());
    wait_until("the second round of shrinking", is_in_round_two);
    let stdout = watch.end().stdout;
    assert!(
        stdout.contains("What happens") && stdout.contains("To shrink it further: "),
        "{stdout}"
    );
}

fn a_program_that_meets_its_challenge_can_continue_to_the_next() {
    let launcher =
        launcher(GOOD, "--bin ./node --challenge small --seeds 1").with(|command, folder| {
            let challenges = "small = -w echo --node-count 1 --time-limit 0.3 --rate 50\n\
                          large = -w echo --node-count 2 --time-limit 0.3 --rate 50\n";
            fs::create_dir(folder.join("project/workbench")).expect("a folder");
            fs::write(folder.join("project/workbench/challenges.mk"), challenges).expect("a file");
            command
        });
    let watch = Watch::of(launcher);
    assert_eq!(watch.wait_for("valid")["next"], "large");
    assert_eq!(watch.post("/next", &json!({})).0, 200);
    wait_until("the next challenge", || {
        (watch.state()["title"] == "node under large").then_some(())
    });
    assert_contains(&watch.wait_for("valid")["headline"], "node meets large with 1 seed.");
    watch.end();
}

fn watch_and_assess_run_a_programs_checkpoints() {
    let launcher =
        launcher(WRONG, "--bin ./node --challenge small --seeds 1").with(|command, folder| {
            let challenge = "small = -w echo --node-count 1 --time-limit 0.3 --rate 50";
            let checkpoint = "workload = 'echo'\nnode-count = 1
                steps = [{ at = 0, node = 'n0', op = 'echo', value = 'hello' }]";
            let workbench = folder.join("project/workbench");
            fs::create_dir_all(workbench.join("checkpoints/small")).expect("a folder");
            fs::write(workbench.join("challenges.mk"), challenge).expect("a file");
            fs::write(workbench.join("checkpoints/small/1-hello.toml"), checkpoint)
                .expect("a file");
            command
        });
    let watch = Watch::of(launcher);
    let assess = || {
        let make = r#"make run BIN=node FLAGS="--no-services -- quiet" DRAW=yes"#;
        let mut command = command::workbench();
        command.current_dir(watch.folder.join("project"));
        command.args(["assess", "small", "--bin", "./node", "--seeds", "1", "--"]);
        command.args(["--reproduce-with", make, "--no-services", "--", "quiet"]);
        let output = command.output().expect("the workbench");
        (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
    };

    watch.wait_for("invalid");
    let (status, report) = assess();
    assert_eq!(status, Some(1), "{report}");
    assert!(report.starts_with("node quiet fails small"), "{report}");
    let reproduce = r#"make run BIN=node SCENARIO=workbench/checkpoints/small/1-hello.toml FLAGS="-- quiet" SEED="#;
    assert!(report.contains(reproduce), "{report}");

    save(&watch.folder, GOOD);
    assert_contains(&watch.wait_for("valid")["headline"], "node meets small with 1 seed.");
    let (status, report) = assess();
    assert_eq!(status, Some(0), "{report}");
    let stdout = watch.end().stdout;
    assert!(stdout.contains("Checkpoint 1 of 1 (hello) is not reached."), "{stdout}");
    assert!(stdout.contains("Checkpoint 1 of 1 (hello) is reached."), "{stdout}");
}

/// Whether a node's parent is a sweep. If the sweep was killed before the node's script started, the parent is init or
/// a subreaper, which never exits.
fn is_sweep(parent: i32) -> bool {
    let name = fs::read_to_string(format!("/proc/{parent}/comm"));
    parent != 1 && !name.is_ok_and(|name| name != "workbench\n")
}

/// Waits until a running sweep has started several nodes. Returns all nodes and sweeps so far.
fn wait_for_nodes(watch: &Watch) -> Vec<i32> {
    wait_until("the nodes of a sweep", || {
        let pids = watch.pids("pids");
        let (nodes, mut sweeps): (Vec<_>, Vec<_>) =
            pids.as_chunks().0.iter().map(|&[first, second]| (first, second)).unzip();
        sweeps.retain(|parent| is_sweep(*parent));
        let last = *sweeps.last()?;
        let started = sweeps.iter().filter(|sweep| **sweep == last).count();
        (started > 2 && !is_gone(last)).then(|| [nodes, sweeps].concat())
    })
}

fn neither_a_change_nor_a_signal_leaves_a_process_behind() {
    let wait_for_end = |pids: Vec<i32>| {
        for pid in pids {
            wait_until(&format!("the end of process {pid}"), || is_gone(pid).then_some(()));
        }
    };
    for signal in [Signal::INT, Signal::TERM, Signal::HUP, Signal::KILL] {
        let watch = start(GOOD, ENDLESS);
        let first_round = wait_for_nodes(&watch);
        save(&watch.folder, GOOD);
        wait_for_end(first_round);
        let pids = wait_for_nodes(&watch);
        // Without its folder, a sweep that was left behind would fail and exit.
        let _kept = watch.end_with(signal);
        wait_for_end(pids);
    }
}

fn mistakes_are_rejected_before_anything_runs() {
    for (flags, words) in [
        ("--bin ./node", "name a challenge"),
        ("./node --challenge echo", "write `--bin ./node`"),
        ("--bin lib --challenge echo", "--bin lib is a folder"),
        ("--bin ./node --challenge echo --test-count 3", "--seeds"),
        ("--bin ./node --challenge 3c", "did you mean broadcast-3c?"),
        ("--bin ./node --challenge echo --lab", "the lab simulates a Rust stage"),
        ("--bin ./node --challenge echo --simulate x", "cannot be used with"),
        ("--bin ./node --challenge echo --store x", "--store has no effect"),
        ("--bin ./node --challenge echo --log-stderr", "are for a single run"),
        ("--bin ./node --challenge echo --faults clock", "clock faults need a simulation"),
        ("--bin ./node --challenge echo --faults partition kill", "`--faults partition,kill`"),
        ("--bin ./node --challenge echo --watch src", "--watch src: there is no such file"),
    ] {
        let finished = launcher(GOOD, flags).run().fails(254, &[words]);
        assert_eq!(names_in(finished.folder.path()), ["project", "tmp"], "{flags}");
        assert_eq!(names_in(&finished.folder.path().join("tmp")), [""; 0], "{flags}");
    }
}

/// Watches a correct program in a terminal, and types `h`. The output goes to the file `screen`.
fn ask_for_a_hint(flags: &str) -> (File, Watch) {
    let (mut keyboard, terminal) = open_terminal();
    let launcher = launcher(GOOD, &format!("--bin ./node {flags}")).with(|command, folder| {
        command.stdin(terminal).stdout(File::create(folder.join("screen")).expect("a file"))
    });
    let watch = Watch::of(launcher);
    keyboard.write_all(b"h\n").expect("keys");
    (keyboard, watch)
}

fn h_gets_a_reaction_during_a_round() {
    let (_keyboard, mut watch) = ask_for_a_hint(ENDLESS);
    watch.running.wait_for("The hint follows this round.");
    watch.end();
}

fn h_says_that_hints_need_a_clone() {
    let (_keyboard, watch) = ask_for_a_hint(SHORT);
    wait_until("the answer", || {
        let screen = fs::read_to_string(watch.folder.join("screen")).ok()?;
        screen.contains("Hints come from the book").then_some(())
    });
    watch.end();
}
