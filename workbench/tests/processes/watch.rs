//! `workbench watch` as make starts it. Tests save real files, and check the page and the terminal.
//!
//! Cargo is faked by a script. The stage's "source" only names a simulation of this program.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::thread;

use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::Signal;
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{Winsize, tcsetwinsize};
use serde_json::Value as Json;

use crate::command;
use crate::harness::{Finished, Launcher, Running, is_gone, this_program, wait_until};
use crate::simulated::RUN_AS_SIMULATION;

crate::tests![
    every_save_is_built_and_swept_and_shown,
    an_edited_scenario_survives_the_next_round,
    a_save_during_a_build_cancels_the_build,
    a_stage_that_meets_its_challenge_can_continue_to_the_next,
    enter_continues_to_the_next_challenge,
    a_pass_leads_only_to_the_rest_of_its_chapter,
    the_button_keeps_a_stage_that_the_book_leaves_behind,
    a_build_shows_what_cargo_is_doing,
    #[cfg(target_os = "linux")]
    watch_ends_with_its_terminal_even_if_nobody_forwards_the_hangup,
    the_first_missed_checkpoint_is_explained_and_fails_the_challenge,
    a_challenge_is_met_only_if_no_rule_test_fails,
    a_failing_sweep_also_shows_a_broken_rule,
    valid_runs_that_may_mislead_say_so,
    a_storm_is_reported_at_once,
    a_stall_is_shown_once_and_not_run_again,
    a_failure_ends_with_its_clues_and_its_hints,
    warnings_do_not_push_a_pass_off_the_screen,
    h_shows_the_next_hint_and_starts_with_the_missed_checkpoint,
    h_does_not_continue_to_the_next_challenge,
    a_missed_checkpoint_is_shrunk,
    a_checkpoint_whose_requests_have_merely_failed_is_shown_whole,
    a_checkpoint_that_depends_on_timing_is_shown_whole_with_its_violation,
    a_round_stops_at_its_first_failing_seed,
    a_terminal_shows_a_failure_and_its_fix_on_clear_screens,
    a_server_that_prints_gets_a_report,
    a_simulation_that_does_not_finish_is_reported,
    a_run_that_a_node_ends_says_why,
    flags_without_effect_on_watch_are_rejected,
    a_port_in_use_is_reported,
    a_stage_is_watched_only_once_at_a_time,
];

/// A fake cargo. The source `broken` fails to compile, and the source `slow` makes the build hang. Rule tests
/// are a shell script.
const CARGO: &str = "#!/bin/sh
case $* in
    test*--no-run) exec sh -n my-stage/tests/rules.rs;;
    test*) exec sh my-stage/tests/rules.rs >&2;;
esac
echo $$ >>cargo.pids
case $* in *--quiet*) ;; *) echo '    Blocking waiting for file lock on build directory' >&2;; esac
source=$(cat my-stage/src/lib.rs)
case $source in
    broken) echo 'error: my-stage/src/lib.rs is broken' >&2; exit 101;;
    slow) trap 'echo $$ >>cleaned.pids; exit 1' TERM; sleep 100 & echo $! >>sleep.pids; wait;;
esac
[ -f warnings ] && cat warnings >&2
echo $source >built
";

const FLAGS: &str = "-- -w broadcast --node-count 2 --time-limit 2";

/// A running `workbench watch` in a temporary folder, and the address of its page.
pub struct Watch {
    pub running: Running,
    pub folder: PathBuf,
    address: String,
    token: String,
}

/// Two challenges. The reader's stage starts with the first.
const CHALLENGES: &str = "small = -w broadcast --node-count 2 --time-limit 2
large = -w broadcast --node-count 3 --time-limit 2
";
const MANIFEST: &str =
    "[package]\nname = \"my-stage\"\n\n[package.metadata.stage]\nflags = \"$(small)\"\n";

/// `workbench watch` with `flags`, on a stage whose lib.rs contains `source`.
pub fn launcher(source: &str, flags: &str) -> Launcher {
    let watch = "watch my-stage --simulate ./simulate-my-stage --port 0 --seeds 10";
    in_workspace(source, &format!("{watch} {flags}"))
}

/// `workbench` with `arguments`, in a workspace with one stage whose lib.rs contains `source`.
pub fn in_workspace(source: &str, arguments: &str) -> Launcher {
    Launcher::of("good").without_program().with(|command, folder| {
        let this = this_program();
        let simulate = format!(
            "#!/bin/sh\necho $1 >>commands\n{RUN_AS_SIMULATION}=$(cat built) exec '{}' \"$@\"\n",
            this.display()
        );
        for path in ["my-stage/src", "common/src", "workbench"] {
            fs::create_dir_all(folder.join(path)).expect("a folder");
        }
        for (path, text) in [
            ("my-stage/src/lib.rs", source),
            ("my-stage/Cargo.toml", MANIFEST),
            ("workbench/challenges.mk", CHALLENGES),
        ] {
            fs::write(folder.join(path), text).expect("a file");
        }
        for (name, script) in [("cargo", CARGO), ("simulate-my-stage", &simulate)] {
            let path = folder.join(name);
            fs::write(&path, script).expect("a file");
            fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).expect("a file of ours");
        }
        *command = command::workbench();
        command.current_dir(folder).env("CARGO", folder.join("cargo"));
        command.args(arguments.split(' '));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped())
    })
}

impl Watch {
    /// Starts watching a stage whose lib.rs contains `source`.
    pub fn start(source: &str) -> Watch {
        Watch::start_with(source, FLAGS)
    }

    /// Starts watching a stage that defines the custom workload `tickets`.
    pub fn start_with_tickets() -> Watch {
        let launcher = launcher("static:tickets", "-- -w tickets --node-count 1 --time-limit 1");
        Watch::of(launcher.with(|command, folder| {
            let workload = include_str!("../known_bad/tickets.rs");
            fs::write(folder.join("my-stage/workload.rs"), workload).expect("a file");
            command
        }))
    }

    fn start_with(source: &str, flags: &str) -> Watch {
        Watch::of(launcher(source, flags))
    }

    /// Starts the command, and waits until its page is served.
    pub fn of(launcher: Launcher) -> Watch {
        let mut running = launcher.start();
        let line = running.wait_for("The page is at http://");
        let address = line.split("http://").nth(1).and_then(|rest| rest.split(' ').next());
        let (address, token) =
            address.and_then(|url| url.split_once("/?token=")).expect("an address");
        let (address, token) = (address.to_owned(), token.to_owned());
        let folder = running.folder().to_owned();
        Watch { running, folder, address, token }
    }

    /// Replaces the source atomically, because a build may be reading it.
    pub fn save(&self, source: &str) {
        let new = self.folder.join("new");
        fs::write(&new, source).expect("a file");
        fs::rename(new, self.folder.join("my-stage/src/lib.rs")).expect("our file");
    }

    /// The body of the response to a GET of `path`.
    pub fn get(&self, path: &str) -> String {
        let [host, _, token] = self.headers_of_page();
        let (status, body) = self.send("GET", path, &[&host, &token], "");
        assert_eq!(status, 200, "{path}: {body}");
        body
    }

    /// Sends a POST with the page's headers. Returns the response's status and body.
    pub fn post(&self, path: &str, body: &Json) -> (u16, String) {
        let [host, origin, token] = self.headers_of_page();
        self.send("POST", path, &[&host, &origin, &token], &body.to_string())
    }

    pub fn headers_of_page(&self) -> [String; 3] {
        let Watch { address, token, .. } = self;
        [
            format!("Host: {address}"),
            format!("Origin: http://{address}"),
            format!("X-Token: {token}"),
        ]
    }

    /// Sends any request. Returns the response's status and body.
    pub fn send(&self, method: &str, path: &str, headers: &[&str], body: &str) -> (u16, String) {
        let mut stream = TcpStream::connect(&self.address).expect("a connection");
        let (headers, length) = (headers.join("\r\n"), body.len());
        write!(
            stream,
            "{method} {path} HTTP/1.1\r\n{headers}\r\nContent-Length: {length}\r\n\r\n{body}"
        )
        .expect("a request");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("an answer");
        let (head, body) = answer.split_once("\r\n\r\n").expect("a head");
        let status = head.split(' ').nth(1).and_then(|status| status.parse().ok());
        (status.expect("a status"), body.to_owned())
    }

    /// The state that the page polls.
    pub fn state(&self) -> Json {
        serde_json::from_str(&self.get("/state")).expect("JSON")
    }

    /// Waits until a round ends with the outcome `kind`, and returns the state.
    pub fn wait_for(&self, kind: &str) -> Json {
        wait_until(kind, || {
            let state = self.state();
            (state["doing"].is_null() && state["kind"] == kind).then_some(state)
        })
    }

    pub fn wait_for_end_of_round(&self) {
        wait_until("the end of the round", || {
            let state = self.state();
            (state["doing"].is_null() && state["kind"].is_string()).then_some(())
        });
    }

    /// The process IDs that a script has written to the file `name`.
    pub fn pids(&self, name: &str) -> Vec<i32> {
        let text = fs::read_to_string(self.folder.join(name)).unwrap_or_default();
        text.lines().map(|line| line.parse().expect("a number")).collect()
    }

    /// Waits until the nth slow build has started.
    fn wait_for_slow_build(&self, nth: usize) {
        wait_until("a slow build", || (self.pids("sleep.pids").len() == nth).then_some(()));
    }

    /// Sends a signal, and waits until the command exits.
    pub fn end_with(self, signal: Signal) -> Finished {
        self.running.signal(signal);
        self.running.finish()
    }

    /// Presses Ctrl-C.
    pub fn end(self) -> Finished {
        let finished = self.end_with(Signal::INT);
        assert_eq!(finished.code, Some(0), "{}", finished.stderr);
        finished
    }
}

fn an_edited_scenario_survives_the_next_round() {
    let watch = Watch::start("silent");
    let read = |path: &str| fs::read_to_string(watch.folder.join(path)).unwrap_or_default();
    let fail_again = || {
        watch.save("broken");
        watch.wait_for("broken");
        watch.save("silent");
        watch.wait_for("invalid")
    };
    watch.wait_for("invalid");
    fail_again();
    assert!(!watch.folder.join("my-stage/experiments").exists(), "nothing was edited");

    let (kept, original) = ("target/watch/my-stage.toml", read("target/watch/my-stage.toml"));
    let stored = watch.folder.join("target/watch/my-stage/latest/scenario.toml");
    let stored = stored.canonicalize().expect("a stored run");
    fs::write(&stored, "# mine").expect("a file");
    for number in 1..=2 {
        let edited = format!("{original}# edit {number}\n");
        fs::write(watch.folder.join(kept), &edited).expect("a file");
        let moved = format!("my-stage/experiments/edited-{number}.toml");
        assert!(fail_again()["clues"].to_string().contains(&moved));
        assert_eq!((read(&moved), read(kept)), (edited, original.clone()));
    }
    assert_eq!(fs::read_to_string(stored).expect("the edited run"), "# mine");
    watch.end();
}

fn every_save_is_built_and_swept_and_shown() {
    let watch = Watch::start("silent");
    let state = watch.wait_for("invalid");
    let headline = state["headline"].as_str().expect("a headline");
    assert_eq!(
        headline,
        "Invalid: value 0 was lost. Smallest run of seed 1: 1 operation and 2 nodes."
    );
    assert_eq!(state["text"], Json::Null, "the report says it");
    let invalid = watch.get("/report?1");
    assert!(
        invalid.contains("<title>Invalid: broadcast, shrunk from seed 1</title>"),
        "{}",
        &invalid[..500]
    );

    watch.save("broken");
    let state = watch.wait_for("broken");
    assert_eq!(state["headline"], "No verdict: it does not compile.");
    assert_eq!(state["text"], "error: my-stage/src/lib.rs is broken\n");
    assert_eq!(state["report_version"], Json::Null);

    // Save atomically, as some editors do: write another file, and rename it.
    let (new, source) =
        (watch.folder.join("my-stage/new"), watch.folder.join("my-stage/src/lib.rs"));
    fs::write(&new, "forwards").and_then(|()| fs::rename(new, source)).expect("a file");
    let state = watch.wait_for("valid");
    let headline = state["headline"].as_str().expect("a headline");
    assert!(headline.starts_with("All runs are valid: 10 seeds. Built in "), "{headline}");
    assert!(watch.get("/report?3").contains("<title>Valid: broadcast, seed 1</title>"));
    assert!(watch.get("/").contains("<script src=\"watch.js\" defer>"));

    let round = |entry: &str| fs::read_dir(watch.folder.join(entry)).expect("a folder").count();
    assert_eq!(round("target/watch/my-stage/broadcast"), 2, "only the last run, and the link");
    assert_eq!(watch.pids("cargo.pids").len(), 3, "the compiler's reading is not a change");
    let finished = watch.end();
    let lines: Vec<&str> = finished.stdout.lines().collect();
    assert!(lines[0].contains("  Seed 1 is invalid: "), "{}", finished.stdout);
    assert!(
        lines[1].starts_with("To reproduce it: ./simulate-my-stage test "),
        "{}",
        finished.stdout
    );
    let command = " test --scenario target/watch/my-stage.toml\n";
    assert_in_order(&finished.stdout, &["\nWhy value 0 was lost\n", "  Invalid: ", command]);
    assert!(
        finished.folder.path().join("target/watch/my-stage.toml").exists(),
        "it outlasts the fix"
    );
    let broken = "  No verdict: it does not compile.\n\nerror: my-stage/src/lib.rs is broken\n\n";
    assert!(finished.stdout.contains(broken), "{}", finished.stdout);
    let (_, valid) = finished.stdout.split_once("  All runs are valid: ").expect("a headline");
    assert!(valid.contains("\nMessages        per op: "), "{}", finished.stdout);
}

fn a_stage_that_meets_its_challenge_can_continue_to_the_next() {
    let watch = Watch::start_with("forwards", "--challenge my-stage --draw");
    let state = watch.wait_for("valid");
    assert_eq!(state["title"], "my-stage under small");
    assert_eq!(state["next"], "large");
    assert_eq!(watch.post("/next", &Json::Null).0, 200);
    let is_next = || (watch.state()["title"] == "my-stage under large").then_some(());
    wait_until("the next challenge", is_next);
    assert_eq!(watch.wait_for("valid")["next"], Json::Null, "it was the last");
    let manifest = fs::read_to_string(watch.folder.join("my-stage/Cargo.toml")).expect("a file");
    assert_eq!(manifest, MANIFEST.replace("small", "large"), "all commands judge it by that");
    let finished = watch.end();
    assert!(finished.stderr.contains("Edited my-stage/Cargo.toml"), "{}", finished.stderr);
    for words in [
        "  my-stage meets small with 10 seeds. Next: large. Built",
        " meets large with 10 seeds. Built",
    ] {
        assert!(finished.stdout.contains(words), "{}", finished.stdout);
    }
}

fn the_first_missed_checkpoint_is_explained_and_fails_the_challenge() {
    let launcher = launcher("silent", "--challenge my-stage --draw").with(|command, folder| {
        let folder = folder.join("workbench/checkpoints/small");
        fs::create_dir_all(&folder).expect("a folder");
        let cut = r#"{ at = 0, partition = "n0 | n1" },"#;
        for (name, nodes, fault) in
            [("1-one-node", 1, ""), ("2-a-peer", 2, ""), ("3-a-cut", 2, cut)]
        {
            let scenario = format!(
                "# {nodes} nodes need the value.\nworkload = 'broadcast'\nnode-count = {nodes}\n\
                 steps = [{fault} {{ at = 0, node = 'n0', op = 'broadcast', value = 0 }}]\n"
            );
            fs::write(folder.join(format!("{name}.toml")), scenario).expect("a file");
        }
        command
    });
    let watch = Watch::of(launcher);
    let state = watch.wait_for("invalid");
    let headline = state["headline"].as_str().expect("a headline");
    assert!(headline.contains("Smallest run of checkpoint 2 of 3 (a peer): "), "{headline}");

    watch.save("broken");
    watch.wait_for("broken");
    watch.save("forwards");
    assert_eq!(watch.wait_for("invalid")["next"], Json::Null);
    let stdout = watch.end().stdout;
    assert!(!stdout.contains("meets"), "{stdout}");
    let parts = [
        "Checkpoint 1 of 3 (one node) is reached.",
        "make simulate MODULE=my-stage SCENARIO=workbench/checkpoints/small/2-a-peer.toml SEED=",
        "broadcast 0 at n0: ok",
        "Why value 0 was lost",
        "Smallest run of checkpoint 2 of 3 (a peer)",
        "target/watch/my-stage.toml",
        "Checkpoint 2 of 3 (a peer) is reached.",
        "Checkpoint 3 of 3 (a cut) is not reached.",
    ];
    assert_in_order(&stdout, &parts);
    assert!(!stdout.contains("need the value"), "{stdout}");
    assert_in_order(state["clues"].as_str().expect("clues"), &["2 nodes need the value."]);
}

#[track_caller]
fn assert_in_order(text: &str, parts: &[&str]) {
    let mut rest = text;
    for words in parts {
        (_, rest) = rest.split_once(words).unwrap_or_else(|| panic!("{words}: {text}"));
    }
}

fn warnings_do_not_push_a_pass_off_the_screen() {
    let warning =
        format!("warning: unused field\n --> my-stage/src/lib.rs:7:9\n{}", "  |\n".repeat(30));
    let watch = Watch::of(launcher("forwards", FLAGS).with(|command, folder| {
        fs::write(folder.join("warnings"), &warning).expect("a file");
        command
    }));
    watch.wait_for("valid");
    let stdout = watch.end().stdout;
    assert!(stdout.contains("\nwarning: my-stage/src/lib.rs:7:9: unused field\n"), "{stdout}");
    assert!(stdout.lines().count() < 24, "{stdout}");
}

fn a_failure_ends_with_its_clues_and_its_hints() {
    let warning = "warning: unused `Future`\n --> my-stage/src/lib.rs:7:9\n7 | deliver(value);";
    let watch =
        Watch::of(launcher("silent", "--challenge my-stage --draw").with(|command, folder| {
            fs::create_dir(folder.join("book")).expect("a folder");
            fs::write(folder.join("book/course.toml"), "small = {}\n").expect("a file");
            fs::write(folder.join("warnings"), warning).expect("a file");
            command
        }));
    let state = watch.wait_for("invalid");
    assert_in_order(state["warnings"].as_str().expect("warnings"), &[warning]);
    assert_eq!(state["hints"], "book/src/small.md#your-turn");

    let Watch { address, token, .. } = &watch;
    let help =
        format!("\nHints: book/src/small.md#your-turn\nPage: http://{address}/?token={token}\n");
    let stdout = watch.end().stdout;
    let (_, screen) = stdout.split_once("What happens\n").expect("a story");
    let parts = [
        "Why value 0 was lost",
        "\nwarning: my-stage/src/lib.rs:7:9: unused `Future`\n",
        "  Invalid: value 0 was lost. Built in ",
        "\nSmallest run of seed 1: 1 operation and 2 nodes.\nTo run it: ",
    ];
    assert_in_order(screen, &parts);
    assert!(screen.ends_with(&help) && screen.lines().count() < 24, "{screen}");
}

const CHAPTER: &str = "## Your turn
<details><summary>Hint 1</summary>
Forward each value.
</details>
<details><summary>Hint 2: the Rust</summary>
```rust
for peer in peers {}
```
</details>
<details><summary>Hint: if you miss a checkpoint</summary>
- **A restart.** Save the values.
- **A sum.** Answer `add`.
</details>
";

/// Watches a stage whose chapter is [`CHAPTER`], with a keyboard. The output goes to the file `screen`.
fn watch_with_hints(source: &str, checkpoint: Option<&str>) -> (File, Watch) {
    let (keyboard, terminal) = open_terminal();
    let launcher = launcher(source, "--challenge my-stage --draw").with(|command, folder| {
        fs::create_dir_all(folder.join("book/src")).expect("a folder");
        let course = "small.stage = 'a'\nlarge.stage = 'a'\n";
        fs::write(folder.join("book/course.toml"), course).expect("a file");
        fs::write(folder.join("book/src/small.md"), CHAPTER).expect("a file");
        if let Some(scenario) = checkpoint {
            let folder = folder.join("workbench/checkpoints/small");
            fs::create_dir_all(&folder).expect("a folder");
            fs::write(folder.join("1-a-sum.toml"), scenario).expect("a file");
        }
        command.stdin(terminal).stdout(File::create(folder.join("screen")).expect("a file"))
    });
    (keyboard, Watch::of(launcher))
}

/// Waits until the file `screen` contains `words`, and returns all of it.
fn wait_for_screen(watch: &Watch, words: &str) -> String {
    wait_until(words, || {
        fs::read_to_string(watch.folder.join("screen")).ok().filter(|text| text.contains(words))
    })
}

fn h_shows_the_next_hint_and_starts_with_the_missed_checkpoint() {
    // The server doesn't know this request.
    let checkpoint = "workload = 'g-counter'\nnode-count = 1\nsteps = [{ at = 0, node = 'n0', op = 'add', value = 1 }]";
    let (mut keyboard, watch) = watch_with_hints("silent", Some(checkpoint));
    keyboard.write_all(b"h\nh\n").expect("keys");
    let screen = wait_for_screen(&watch, "Hint 1 of 2\nForward each value.\n");
    let parts = ["Hint: h ⏎", "Hint for the checkpoint \"A sum\"\nAnswer `add`.\n", "Hint 1 of 2"];
    assert_in_order(&screen, &parts);
    assert!(!screen.contains("Hint 2"), "{screen}");

    // A new round remembers which hints have been shown.
    watch.save("broken");
    watch.wait_for("broken");
    keyboard.write_all(b"h\nh\nh\n").expect("keys");
    let screen = wait_for_screen(&watch, "small.md#your-turn\n\nHint 1 of 2");
    let parts = ["is broken", "Hint 2 of 2: the Rust\n  for peer in peers {}\n\nNo more hints\n"];
    assert_in_order(&screen, &parts);
    assert_eq!(screen.matches("Hint 1 of 2").count(), 2, "{screen}");
    assert!(!screen.contains("Save the values"), "{screen}");
    watch.end();
}

fn h_does_not_continue_to_the_next_challenge() {
    let (mut keyboard, mut watch) = watch_with_hints("forwards", None);
    watch.running.wait_for("the next chapter will ask you to press Enter");
    for hint in ["Hint 1 of 2", "Hint 2 of 2"] {
        // Ctrl-D must not end the input.
        keyboard.write_all(b"\x04h\n").expect("keys");
        wait_for_screen(&watch, hint);
    }
    let manifest = fs::read_to_string(watch.folder.join("my-stage/Cargo.toml")).expect("a file");
    assert_eq!(manifest, MANIFEST);
    watch.end();
}

fn a_missed_checkpoint_is_shrunk() {
    let launcher = launcher("silent", "--challenge my-stage --draw").with(|command, folder| {
        // The restart resets the counter, so the second ID equals the first.
        let generate = |at| format!("{{ at = {at}, node = 'n0', op = 'generate' }},");
        let later: String = (2..12).map(generate).collect();
        let restart = "{ at = 1, kill = 'n0' }, { at = 1, start = 'n0' },";
        let scenario = format!(
            "workload = 'unique-ids'\nnode-count = 1\nsteps = [{}{restart}{later}]",
            generate(0)
        );
        let folder = folder.join("workbench/checkpoints/small");
        fs::create_dir_all(&folder).expect("a folder");
        fs::write(folder.join("1-a-restart.toml"), scenario).expect("a file");
        command
    });
    let watch = Watch::of(launcher);
    watch.wait_for("invalid");
    let stdout = watch.end().stdout;
    assert_in_order(
        &stdout,
        &["of checkpoint 1 of 1 (a restart): 2 operations, 1 node and 1 kill."],
    );
    assert_eq!(stdout.matches(" s  generate at n0").count(), 2, "{stdout}");
}

fn a_checkpoint_whose_requests_have_merely_failed_is_shown_whole() {
    let launcher = launcher("silent", "--challenge my-stage --draw").with(|command, folder| {
        // The server doesn't know this request.
        let add = |at| format!("{{ at = {at}, node = 'n0', op = 'add', value = 1 }},");
        let steps: String = (0..3).map(add).collect();
        let scenario = format!("workload = 'g-counter'\nnode-count = 1\nsteps = [{steps}]");
        let folder = folder.join("workbench/checkpoints/small");
        fs::create_dir_all(&folder).expect("a folder");
        fs::write(folder.join("1-a-sum.toml"), scenario).expect("a file");
        command
    });
    let watch = Watch::of(launcher);
    watch.wait_for("invalid");
    let footer = ["too few requests succeeded.", "Whole run of checkpoint 1", "1-a-sum.toml"];
    assert_in_order(&watch.end().stdout, &footer);
}

fn a_checkpoint_that_depends_on_timing_is_shown_whole_with_its_violation() {
    let launcher = launcher("silent", "--challenge my-stage --draw").with(|command, folder| {
        let scenario = "depends-on = 'timing'\nworkload = 'broadcast'\nnode-count = 2\n\
                        steps = [{ at = 0, node = 'n0', op = 'broadcast', value = 0 }]";
        let folder = folder.join("workbench/checkpoints/small");
        fs::create_dir_all(&folder).expect("a folder");
        fs::write(folder.join("1-a-peer.toml"), scenario).expect("a file");
        command
    });
    let watch = Watch::of(launcher);
    watch.wait_for("invalid");
    assert_in_order(&watch.end().stdout, &["Invalid: value 0", "Whole run of checkpoint 1"]);
}

fn a_round_stops_at_its_first_failing_seed() {
    let watch = "watch my-stage --simulate ./simulate-my-stage --port 0 --seeds 1000000000";
    let watch = Watch::of(in_workspace("silent", &format!("{watch} {FLAGS}")));
    watch.wait_for("invalid");
    let commands = fs::read_to_string(watch.folder.join("commands")).expect("a file");
    assert_eq!(commands, "outcomes\nshrink\n");
    assert_in_order(&watch.end().stdout, &["Smallest run of seed 1: "]);
}

fn a_stall_is_shown_once_and_not_run_again() {
    let watch = Watch::start("stalls");
    let state = watch.wait_for("none");
    assert_in_order(state["text"].as_str().expect("the error"), &["a blocking call"]);
    assert_eq!(fs::read_to_string(watch.folder.join("commands")).expect("a file"), "outcomes\n");
    let stdout = watch.end().stdout;
    assert_eq!(stdout.matches("This happened").count(), 1, "{stdout}");
}

/// The user's end and the program's end of a new terminal.
pub fn open_terminal() -> (File, File) {
    let user = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).expect("a terminal");
    // If a child inherited this end, the terminal could not be closed.
    fcntl_setfd(&user, FdFlags::CLOEXEC).expect("a descriptor");
    grantpt(&user).and_then(|()| unlockpt(&user)).expect("a terminal of ours");
    let path = ptsname(&user, vec![]).expect("its path").into_string().expect("a path");
    (user.into(), File::options().read(true).write(true).open(path).expect("its other end"))
}

fn a_terminal_shows_a_failure_and_its_fix_on_clear_screens() {
    let (mut display, terminal) = open_terminal();
    let size = Winsize { ws_row: 24, ws_col: 80, ws_xpixel: 0, ws_ypixel: 0 };
    tcsetwinsize(&terminal, size).expect("a size");
    let printed = thread::spawn(move || {
        let mut text = String::new();
        // Linux reports the end of a terminal's output as an error.
        let _ = display.read_to_string(&mut text);
        text
    });
    let watch =
        Watch::of(launcher("silent", FLAGS).with(|command, _| {
            command.stdout(terminal).env("TERM", "xterm").env_remove("NO_COLOR")
        }));
    watch.wait_for("invalid");
    watch.save("forwards");
    watch.wait_for("valid");
    watch.end();

    let printed = printed.join().expect("the output");
    let screens: Vec<&str> = printed.split("\x1b[H").collect();
    let [_, failure, fix] = screens[..] else { panic!("{screens:?}") };
    let [red, green] = ["\x1b[31m", "\x1b[32m"];
    assert_in_order(failure, &["What happens", red, "Invalid: ", &"\r\n".repeat(24)]);
    assert_in_order(fix, &[green, "All runs are valid"]);
}

pub fn write_rule_tests(folder: &Path, script: &str) {
    fs::create_dir_all(folder.join("my-stage/tests")).expect("a folder");
    fs::write(folder.join("my-stage/tests/rules.rs"), script).expect("a file");
}

fn a_challenge_is_met_only_if_no_rule_test_fails() {
    let watch =
        Watch::of(launcher("forwards", "--challenge my-stage --draw").with(|command, folder| {
            write_rule_tests(folder, "echo Broken: a rule of $WORKBENCH_RULES_OF; exit 101");
            command
        }));
    let state = watch.wait_for("invalid");
    assert_eq!(state["headline"], "Invalid: no run failed, but a rule test fails.");
    assert_eq!(state["next"], Json::Null);

    write_rule_tests(&watch.folder, "(");
    watch.wait_for("none");
    write_rule_tests(&watch.folder, "echo Rules: 1 passed.");
    assert_eq!(watch.wait_for("valid")["next"], "large");
    let stdout = watch.end().stdout;
    let (before, after) = stdout.split_once("my-stage meets small").expect("a success");
    assert!(before.contains("Broken: a rule of small\n"), "{stdout}");
    assert!(before.contains("the rule tests do not compile"), "{stdout}");
    assert!(after.contains(" s. Rules: 1 passed.\n"), "{stdout}");
}

fn a_failing_sweep_also_shows_a_broken_rule() {
    let watch =
        Watch::of(launcher("silent", "--challenge my-stage --draw").with(|command, folder| {
            write_rule_tests(folder, "echo Broken: a rule; exit 101");
            command
        }));
    let state = watch.wait_for("invalid");
    assert_eq!(state["clues"], "Broken: a rule");
    let stdout = watch.end().stdout;
    let (_, after_run) = stdout.split_once("Why value 0 was lost").expect("a run");
    assert!(after_run.contains("\nBroken: a rule\n"), "{stdout}");
}

fn enter_continues_to_the_next_challenge() {
    let (mut keyboard, terminal) = open_terminal();
    let launcher = launcher("forwards", "--challenge my-stage --draw");
    let mut watch = Watch::of(launcher.with(|command, _| command.stdin(terminal)));
    watch.running.wait_for("To continue to large with this server, press Enter, or the button");
    keyboard.write_all(b"\n").expect("a key");
    let is_next = || (watch.state()["title"] == "my-stage under large").then_some(());
    wait_until("the next challenge", is_next);
    watch.end();
}

/// Watches a stage that meets `small`, with a keyboard and with this course.
fn watch_in_course(course: &str) -> (File, Watch) {
    let (keyboard, terminal) = open_terminal();
    let launcher = launcher("forwards", "--challenge my-stage --draw").with(|command, folder| {
        fs::create_dir(folder.join("book")).expect("a folder");
        fs::write(folder.join("book/course.toml"), course).expect("a file");
        command.stdin(terminal)
    });
    (keyboard, Watch::of(launcher))
}

fn a_pass_leads_only_to_the_rest_of_its_chapter() {
    let (mut keyboard, mut watch) = watch_in_course("small.stage = 'a'\nlarge.stage = 'a'\n");
    watch.running.wait_for("the next chapter will ask you to press Enter");
    keyboard.write_all(b"\n").expect("a key");
    wait_until("the last pass", || {
        watch.state()["headline"].as_str()?.contains("meets large").then_some(())
    });
    watch.wait_for_end_of_round();
    let passes = [
        "meets small with 10 seeds. Next: read the rest of book/src/small.md. Built",
        "meets large with 10 seeds. Next: read the rest of book/src/large.md. Built",
    ];
    assert_in_order(&watch.end().stdout, &passes);
}

fn the_button_keeps_a_stage_that_the_book_leaves_behind() {
    let (_keyboard, watch) = watch_in_course("small = {}\nlarge = { continues = 'small' }\n");
    assert_eq!(watch.wait_for("valid")["next"], "large");
    assert_eq!(watch.post("/next", &Json::Null).0, 200);
    let is_next = || (watch.state()["title"] == "my-stage under large").then_some(());
    wait_until("the next challenge", is_next);
    let Finished { stdout, stderr, .. } = watch.end();
    assert!(!stdout.contains("make new"), "{stdout}");
    assert!(!stderr.contains("Enter"), "{stderr}");
}

fn a_build_shows_what_cargo_is_doing() {
    let watch = Watch::start("slow");
    let blocked = "building my-stage: Blocking waiting for file lock on build directory";
    wait_until("cargo's status", || (watch.state()["doing"] == blocked).then_some(()));
    watch.save("broken");
    assert_eq!(watch.wait_for("broken")["text"], "error: my-stage/src/lib.rs is broken\n");
    watch.end();
}

#[cfg(target_os = "linux")]
fn watch_ends_with_its_terminal_even_if_nobody_forwards_the_hangup() {
    // Like make, this session leader gets SIGHUP, and then only waits for its child.
    let leader = r#"exec setsid --ctty sh -c 'trap : HUP; "$@"; exit $?' sh "$0" "$@""#;
    let (window, terminal) = open_terminal();
    let launcher = launcher("forwards", FLAGS).after(leader);
    let watch =
        Watch::of(launcher.with(|command, folder| command.current_dir(folder).stdin(terminal)));
    watch.wait_for("valid");
    drop(window);
    assert_eq!(watch.running.finish().code, Some(0));
}

fn valid_runs_that_may_mislead_say_so() {
    let watch = Watch::start_with("sleeps", "-- -w echo --node-count 1 --rate 10 --time-limit 1");
    watch.wait_for("valid");
    wait_until("the sweep", || {
        watch.state()["headline"].as_str()?.starts_with("All runs are valid").then_some(())
    });
    let stdout = watch.end().stdout;
    let (_, after) = stdout.split_once("\n\nThe simulation was mostly idle: ").expect("why");
    assert!(after.contains(".\n\nMessages        per op: "), "{stdout}");
}

fn a_storm_is_reported_at_once() {
    let watch = Watch::start("storms");
    let state = wait_until("the search for a smaller storm", || {
        Some(watch.state()).filter(|state| {
            state["doing"].as_str().is_some_and(|doing| doing.starts_with("shrinking"))
        })
    });
    let headline = state["headline"].as_str().expect("a headline");
    assert!(headline.starts_with("Seed 1 failed: a storm of messages: "), "{headline}");
    let finished = watch.end();
    assert!(finished.stdout.contains("Some of the messages in flight"), "{}", finished.stdout);
}

fn a_server_that_prints_gets_a_report() {
    let watch = Watch::start("prints");
    let state = watch.wait_for("invalid");
    assert!(state["report_version"].is_number(), "{state}");
    watch.end();
}

fn a_save_during_a_build_cancels_the_build() {
    let watch = Watch::start("slow");
    watch.wait_for_slow_build(1);
    watch.save("forwards");
    watch.wait_for("valid");
    watch.save("slow");
    watch.wait_for_slow_build(2);
    let pids = [watch.pids("cargo.pids"), watch.pids("sleep.pids")].concat();
    assert_eq!(pids.len(), 3 + 2);
    let finished = watch.end();
    wait_until("the end of all builds", || pids.iter().all(|&pid| is_gone(pid)).then_some(()));
    let cleaned = fs::read_to_string(finished.folder.path().join("cleaned.pids"));
    assert_eq!(cleaned.expect("a file").lines().count(), 2, "each build may clean up");
    assert_eq!(finished.stdout.matches("All runs are valid").count(), 1, "{}", finished.stdout);
    assert!(!finished.stdout.contains("Invalid"), "{}", finished.stdout);
}

fn a_simulation_that_does_not_finish_is_reported() {
    let watch = Watch::start("no-such-server");
    let state = watch.wait_for("none");
    assert_eq!(state["headline"], "No verdict: the simulation did not finish.");
    assert_eq!(state["text"], "there is no simulation of `no-such-server`\n");
    watch.save("forwards");
    watch.wait_for("valid");
    watch.end();
}

fn a_run_that_a_node_ends_says_why() {
    // This server replies to every request with an ID, even to `topology`.
    let watch = Watch::start("counts-in-lin-kv");
    let state = watch.wait_for("invalid");
    let stdout = watch.end().stdout;
    let headline = state["headline"].as_str().expect("a headline");
    assert!(headline.starts_with("Invalid: n0 did not answer"), "{headline}");
    let (_, screen) = stdout.split_once("To reproduce it: ").expect("a first verdict");
    let why = "n0 did not answer with topology_ok";
    let (evidence, _) = screen.split_once("  Invalid: ").expect("a footer");
    assert_eq!(evidence.matches(why).count(), 1, "{screen}");
    assert!(!stdout.contains("shrinking, at most"), "{stdout}");
}

fn flags_without_effect_on_watch_are_rejected() {
    for (flags, words) in [
        ("-- -w echo --store elsewhere", "watch keeps the last run in target/watch/my-stage"),
        ("-- -w echo --log-stderr", "are for a single run"),
        ("-- -w echo --max-latency 9", "--max-latency checks the values"),
        ("-- -w ehco", "invalid value 'ehco'"),
        ("--allowed-host localhost -- -w echo", "localhost is always allowed"),
        ("--allowed-host *.example -- -w echo", "not a pattern"),
    ] {
        let finished = launcher("forwards", flags).run().fails(254, &[words]);
        assert!(!finished.folder.path().join("cargo.pids").exists(), "{flags}: nothing is built");
    }
}

fn a_port_in_use_is_reported() {
    let taken = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a free port");
    let address = taken.local_addr().expect("its address");
    let watch = "watch my-stage --simulate ./simulate-my-stage --port";
    let launcher = in_workspace("forwards", &format!("{watch} {} {FLAGS}", address.port()));
    let words = [&*format!("cannot listen on {address}: "), "Choose another port with PORT="];
    launcher.run().fails(254, &words);
}

fn a_stage_is_watched_only_once_at_a_time() {
    let first = Watch::start("silent");
    first.wait_for("invalid");
    let second = launcher("silent", FLAGS).with(|command, _| command.current_dir(&first.folder));
    second.run().fails(254, &["my-stage is already being watched"]);
    first.end();
}
