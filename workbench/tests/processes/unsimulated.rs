//! Simulations of servers that use the operating system. Simulated facilities cause no warning, and
//! a warning names only the unsimulated facility that was used.

#![expect(clippy::disallowed_types, reason = "they are under test")]

use std::collections::HashSet;
use std::hint::black_box;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use std::{fmt, fs, io, thread};

use common::{Handler, Node, Result};
use serde_json::{Value, json};

use crate::harness::{Finished, Launcher};
use crate::simulated::{RUN_AS_SIMULATION, scenario_of, simulation};

crate::tests![
    without_interception_an_invalid_verdict_mentions_the_real_clock,
    an_existing_file_that_a_node_renames_is_kept,
    a_set_up_that_works_only_once_in_a_process_leaves_no_verdict,
    a_node_that_ends_the_process_is_explained_in_every_command,
    a_search_that_a_node_ends_prints_the_command_for_that_run,
    a_simulated_node_has_as_much_stack_as_a_real_one,
    a_node_that_hangs_while_it_holds_stderr_is_reported,
    every_command_says_where_to_debug_a_runaway,
    the_standard_library_causes_no_warning_in_any_command,
    #[cfg(target_os = "linux")]
    an_unsimulated_facility_is_named_and_withdraws_the_failure_that_it_may_cause,
    #[cfg(target_os = "linux")]
    files_that_nodes_create_are_removed_and_existing_files_are_kept,
    #[cfg(target_os = "linux")]
    a_renamed_folder_is_removed_unless_it_contains_an_existing_file,
    #[cfg(target_os = "linux")]
    a_harmless_thread_costs_no_pass,
    a_clock_fault_that_misses_a_task_leaves_no_verdict,
    what_a_node_writes_to_stderr_reaches_its_log,
    a_sweep_counts_the_panics_of_tasks_from_tokio_spawn,
    tokio_spawn_is_blamed_only_for_the_panics_of_its_tasks,
    an_unfinished_line_of_stdout_belongs_to_the_node_that_printed_it,
    clock_faults_are_suggested_and_are_rejected_for_real_processes,
    clock_skew_applies_to_simulations_and_is_ignored_for_real_processes,
];

/// Runs as the simulation of [`UsesSystem`].
pub fn simulate() -> ExitCode {
    workbench::simulate::<UsesSystem>()
}

/// Uses the facility that the suffix of the simulation's name selects. Most variants return duplicate IDs.
struct UsesSystem {
    what: String,
    node: Node,
    started: tokio::time::Instant,
}

struct LogsWhenDropped;

impl Drop for LogsWhenDropped {
    fn drop(&mut self) {
        eprintln!("dropped");
    }
}

struct HangsWhenPrinted;

impl fmt::Display for HangsWhenPrinted {
    fn fmt(&self, _: &mut fmt::Formatter<'_>) -> fmt::Result {
        loop {
            thread::park();
        }
    }
}

impl Handler for UsesSystem {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> UsesSystem {
        let what = std::env::var(RUN_AS_SIMULATION).expect("a name").replace("uses:", "");
        match what.as_str() {
            "logger" => assert!(is_first_in_process(), "SetLoggerError(())"),
            "global-hook" => assert!(is_first_in_process(), "a hook is already installed"),
            "broken-init" => panic!("no luck"),
            _ => {}
        }
        UsesSystem { what, node, started: tokio::time::Instant::now() }
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        let mut id = json!(0);
        match self.what.as_str() {
            "std" | "logger" | "global-hook" => id = id_from_the_standard_library(),
            "instant" => {
                let start = Instant::now();
                tokio::time::sleep(Duration::from_secs(1)).await;
                if start.elapsed() >= Duration::from_secs(1) {
                    id = id_from_the_standard_library();
                }
            }
            "thread" => thread::spawn(|| ()).join().expect("a thread"),
            "harmless-thread" => {
                thread::spawn(|| ()).join().expect("a thread");
                id = id_from_the_standard_library();
            }
            // The trial that looks for such tasks ends before this one starts.
            "late-clock" if self.started.elapsed() > Duration::from_secs(9) => {
                id = tokio::spawn(async { id_from_the_standard_library() }).await.expect("a task");
            }
            "late-task" if self.started.elapsed() > Duration::from_secs(9) => {
                let node = self.node.clone();
                tokio::spawn(async move {
                    tokio::time::sleep(Duration::from_secs(1)).await;
                    node.send("n0", &json!({"type": "noise", "in_reply_to": 0}));
                });
                id = json!(self.node.random_range(0..u32::MAX));
            }
            "late-clock" | "late-task" => id = json!(self.node.random_range(0..u32::MAX)),
            "pid" => id = json!(std::process::id()),
            "stderr" => eprintln!("debugging"),
            "stray-stderr" => tokio::spawn(async { eprintln!("debugging") }).await.expect("a task"),
            "stray-panic" => drop(tokio::spawn(async { panic!("no luck") }).await),
            "unwinding" => {
                let _guard = LogsWhenDropped;
                panic!("no luck")
            }
            #[expect(clippy::print_stdout, reason = "this is the mistake under test")]
            "print" => print!("I am {}.", self.node.id()),
            "hanging-print" => eprintln!("{HangsWhenPrinted}"),
            "files" => {
                // Ignore errors, because another run may remove these files at any time.
                let _ = fs::create_dir_all("data/n0").and_then(|()| fs::write("data/n0/new", "0"));
                let _ = fs::rename("data/n0/new", "state").and_then(|()| fs::write("older", "0"));
            }
            "rotation" => {
                let _ = fs::write("backup", "0").and_then(|()| fs::rename("older", "backup"));
            }
            "snapshot" => drop(snapshot(|data| fs::write(data, "0"))),
            "archive" => drop(replace_a_snapshot_with("older")),
            "large-message" if request["type"] == "topology" => {
                return Ok(json!({"type": "topology_ok"}));
            }
            "large-message" => self.node.send("n0", &json!({"type": "x".repeat(2_000_000)})),
            "deep-recursion" => {
                fill_stack(6_000);
                id = id_from_the_standard_library();
            }
            "recursion" => recurse(&|| ()),
            "timing-recursion" => recurse(&|| _ = black_box(Instant::now())),
            "logging-recursion" => recurse(&|| self.node.log("deeper")),
            "printing-recursion" => recurse(&|| eprintln!("deeper")),
            "allocation" => drop(black_box(Vec::<u8>::with_capacity(1 << 60))),
            "exit" => {
                eprintln!("giving up");
                std::process::exit(0)
            }
            other => panic!("{other}"),
        }
        Ok(json!({"type": "generate_ok", "id": id}))
    }
}

/// Imitates a library that can be set up only once in a process.
fn is_first_in_process() -> bool {
    static IS_SET_UP: AtomicBool = AtomicBool::new(false);
    !IS_SET_UP.swap(true, Ordering::Relaxed)
}

/// Lets `create` make a file in a temporary folder, and then renames the folder to `snap`.
fn snapshot(create: impl FnOnce(&str) -> io::Result<()>) -> io::Result<()> {
    fs::create_dir("snap.tmp")?;
    create("snap.tmp/data")?;
    fs::rename("snap.tmp", "snap")
}

/// Takes a snapshot, and replaces it with a snapshot that contains `file`. Does nothing once `file` has been moved.
fn replace_a_snapshot_with(file: &str) -> io::Result<()> {
    fs::metadata(file)?;
    snapshot(|data| fs::write(data, "0"))?;
    fs::remove_dir_all("snap")?;
    snapshot(|data| fs::rename(file, data))
}

/// Uses at least this much of the stack.
pub fn fill_stack(kibibytes: usize) {
    let mut frame = [0_u8; 1024];
    black_box(&mut frame);
    if kibibytes > 1 {
        fill_stack(kibibytes - 1);
    }
    black_box(&mut frame);
}

/// Calls `step` at each level of an endless recursion.
fn recurse(step: &dyn Fn()) {
    step();
    if black_box(true) {
        recurse(step);
    }
    black_box(());
}

#[expect(clippy::disallowed_methods, reason = "it is under test")]
pub fn id_from_the_standard_library() -> Value {
    let wall = SystemTime::now().duration_since(UNIX_EPOCH).expect("a later time");
    let order: HashSet<u8> = (0..10).collect();
    json!([wall.as_micros(), format!("{:?}", Instant::now()), order, rand::random::<u32>()])
}

const IDS: &str =
    "-w unique-ids --node-count 2 --concurrency 10n --time-limit 2 --rate 10 --seed 1";

fn using(what: &str, arguments: &str) -> Launcher {
    let name = format!("uses:{what}");
    simulation(arguments)
        .with(|command, folder| command.env(RUN_AS_SIMULATION, name).current_dir(folder))
}

/// Both streams, on one line.
fn output(finished: &Finished) -> String {
    let both = format!("{}{}", finished.stdout, finished.stderr);
    both.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// `test` compares its run with a second one, which runs as it would in a sweep.
fn the_standard_library_causes_no_warning_in_any_command() {
    if runner::system::skip_without_interception() {
        return;
    }
    let run = |command| using("std", &format!("{command} {IDS} --faults kill,clock")).run();
    let [once, again] = ["test"; 2].map(|command| run(command).ends(0, &[]));
    assert!(once.text("journal.jsonl") == again.text("journal.jsonl"));
    let written = scenario_of("uses:std", &once.text("scenario.toml"), true).run().ends(0, &[]);
    assert!(once.text("journal.jsonl") == written.text("journal.jsonl"));
    for output in [&once, &written, &run("sweep --seeds 4")].map(output) {
        assert!(!output.contains("mislead") && !output.contains("each time"), "{output}");
    }
}

#[cfg(target_os = "linux")]
fn an_unsimulated_facility_is_named_and_withdraws_the_failure_that_it_may_cause() {
    if runner::system::skip_without_interception() {
        return;
    }
    let names = [
        ("thread", "std::thread"),
        ("files", "std::fs"),
        ("pid", "process::id"),
        ("stray-stderr", "wrote to stderr"),
    ];
    for (what, name) in names {
        for command in ["test", "sweep --seeds 2", "shrink"] {
            let finished = using(what, &format!("{command} {IDS}")).run();
            let output = output(&finished);
            let is_distorted = matches!(what, "thread" | "files");
            assert_eq!(finished.code, Some(if is_distorted { 255 } else { 1 }), "{output}");
            let named =
                names.map(|(_, name)| name).into_iter().filter(|name| output.contains(name));
            assert_eq!(named.collect::<Vec<_>>(), [name], "{output}");
        }
    }
}

#[cfg(target_os = "linux")]
fn a_harmless_thread_costs_no_pass() {
    if runner::system::skip_without_interception() {
        return;
    }
    using("harmless-thread", &format!("test {IDS}")).run().ends(0, &["started a thread"]);
}

fn a_clock_fault_that_misses_a_task_leaves_no_verdict() {
    if runner::system::skip_without_interception() {
        return;
    }
    let scenario = "workload = 'unique-ids'\nnode-count = 1\ntime-limit = 11\nsteps = [
        { at = 0, clock = 'n0', offset = 1 }, { at = 10, node = 'n0', op = 'generate' }]";
    scenario_of("uses:late-clock", scenario, true).run().fails(255, &["escaped its node's clock"]);
}

#[cfg(target_os = "linux")]
fn files_that_nodes_create_are_removed_and_existing_files_are_kept() {
    if runner::system::skip_without_interception() {
        return;
    }
    for command in ["test", "sweep --seeds 4"] {
        let launcher = using("files", &format!("{command} {IDS}"));
        let launcher = launcher.with(|command, folder| {
            fs::write(folder.join("older"), "").expect("a file");
            command
        });
        let finished = launcher.run();
        let folder = finished.store.parent().expect("a folder");
        assert_eq!(fs::read_to_string(folder.join("older")).expect("a file"), "0");
        assert!(!folder.join("data").exists() && !folder.join("state").exists());
    }
}

#[cfg(target_os = "linux")]
fn a_renamed_folder_is_removed_unless_it_contains_an_existing_file() {
    if runner::system::skip_without_interception() {
        return;
    }
    for (what, is_kept) in [("snapshot", false), ("archive", true)] {
        let launcher = using(what, &format!("test {IDS}")).with(|command, folder| {
            fs::write(folder.join("older"), "").expect("a file");
            command
        });
        let finished = launcher.run();
        let exists = ["snap", "snap/data"].map(|path| finished.folder.path().join(path).exists());
        assert_eq!(exists, [is_kept; 2], "{what}");
    }
}

fn what_a_node_writes_to_stderr_reaches_its_log() {
    if runner::system::skip_without_interception() {
        return;
    }
    for (what, faults) in [("stderr", ""), ("stray-stderr", "--faults pause")] {
        let run = |command| using(what, format!("{command} {IDS} {faults}").trim()).run();
        let single = run("test");
        let logs = single.text("node-logs/n0.log") + &single.text("node-logs/n1.log");
        assert!(logs.contains("debugging\n"), "{what}");
        let mut shown = single.stderr.lines().filter(|line| line.contains("debugging"));
        assert!(shown.all(|line| line.contains(" logs: ")), "{what}: {}", single.stderr);
        assert!(!run("sweep --seeds 2").stderr.contains("debugging"), "{what}");
    }
}

fn clock_faults_are_suggested_and_are_rejected_for_real_processes() {
    if runner::system::skip_without_interception() {
        return;
    }
    for command in ["test", "sweep --seeds 2"] {
        let run = |faults| output(&using("std", &format!("{command} {IDS} {faults}")).run());
        assert!(run("--nemesis partition").contains("Try wrong clocks: --faults partition,clock"));
        assert!(!run("--faults clock").contains("Try wrong clocks"));
    }
    let scenario =
        "workload = 'echo'\nnode-count = 1\nsteps = [{ at = 0, clock = 'n0', offset = 1 }]";
    scenario_of("good", scenario, false).run().fails(254, &["clock faults need a simulation"]);
}

fn clock_skew_applies_to_simulations_and_is_ignored_for_real_processes() {
    if runner::system::skip_without_interception() {
        return;
    }
    let simulated = using("std", &format!("test {IDS} --clock-skew 100")).run();
    assert!(simulated.text("scenario.toml").contains("clock = "));
    assert!(!output(&simulated).contains("Try wrong clocks"));
    let real = Launcher::of("good").flags("-w echo --clock-skew 100").run().ends(0, &[]);
    assert!(!real.text("scenario.toml").contains("clock"));
}

fn an_existing_file_that_a_node_renames_is_kept() {
    if runner::system::skip_without_interception() {
        return;
    }
    let launcher = using("rotation", &format!("test {IDS}")).with(|command, folder| {
        fs::write(folder.join("older"), "").expect("a file");
        command
    });
    assert!(launcher.run().store.with_file_name("backup").exists());
}

fn a_set_up_that_works_only_once_in_a_process_leaves_no_verdict() {
    for (what, advice) in [("logger", "Call try_init()"), ("global-hook", "set up only once")] {
        for command in ["test", "sweep --seeds 2", "shrink"] {
            let finished = using(what, &format!("{command} {IDS}")).run();
            let output = output(&finished);
            assert_eq!(finished.code, Some(255), "{output}");
            assert!(output.contains(advice), "{output}");
            assert!(!output.contains("The run failed") && !output.contains("Failed"), "{output}");
        }
    }
    let broken = output(&using("broken-init", &format!("test {IDS}")).run());
    assert!(broken.contains("no luck") && broken.contains("The run failed"), "{broken}");
}

fn a_node_that_ends_the_process_is_explained_in_every_command() {
    if runner::system::skip_without_interception() {
        return;
    }
    let overflow = "A simulated node has overflowed its stack";
    for (what, cause, code) in [
        ("recursion", overflow, None),
        ("logging-recursion", overflow, None),
        ("printing-recursion", overflow, None),
        ("timing-recursion", overflow, None),
        ("allocation", "memory allocation of", None),
        ("exit", "giving up", Some(255)),
    ] {
        for command in ["test", "sweep --seeds 1", "shrink"] {
            // Echo has no state leak probe, so the failure happens in the run itself.
            let launcher = using(what, &format!("{command} -w echo --seed 1"));
            let finished = launcher.with(|command, _| command.env("RUST_BACKTRACE", "1")).run();
            let output = output(&finished);
            assert_eq!(finished.code, code, "{output}");
            assert!(output.contains(cause) && output.contains("The seed was 1."), "{output}");
            assert_eq!(runner::system::fatal_seed(&finished.stderr, 7), Some(1));
        }
        let trial = output(&using(what, &format!("sweep {IDS} --faults kill")).run());
        assert!(trial.contains(cause) && !trial.contains("The seed was"), "{trial}");
    }
}

fn a_search_that_a_node_ends_prints_the_command_for_that_run() {
    if runner::system::skip_without_interception() {
        return;
    }
    let in_trial = "sweep -w echo --faults pause --seed 5";
    for what in ["recursion", "exit"] {
        for search in ["sweep -w echo --seeds 1 --seed 5", "shrink -w echo --seed 5", in_trial] {
            let make = ["--reproduce-with", "make simulate MODULE=mine DRAW=yes"];
            let stderr = using(what, search).with(|command, _| command.args(make)).run().stderr;
            assert!(
                stderr.ends_with("\n  make simulate MODULE=mine DRAW=yes SEED=5\n"),
                "{stderr}"
            );
        }
        let stderr = using(what, "sweep -w echo --seeds 8").run().stderr;
        let seed = runner::system::fatal_seed(&stderr, 0).expect("a seed");
        assert!(stderr.ends_with(&format!(" --seed {seed}\n")), "{stderr}");
        assert_eq!(stderr.matches("The seed was").count(), 1, "{stderr}");
    }
}

fn a_simulated_node_has_as_much_stack_as_a_real_one() {
    let finished = using("deep-recursion", &format!("test {IDS}")).run();
    assert_eq!(finished.code, Some(0), "{}", output(&finished));
}

fn a_node_that_hangs_while_it_holds_stderr_is_reported() {
    let finished = using("hanging-print", "test -w echo --node-count 1 --seed 1").run();
    finished.fails(255, &["n0", "No verdict. The seed was 1."]);
}

fn every_command_says_where_to_debug_a_runaway() {
    for command in ["test", "sweep --seeds 1", "shrink"] {
        let launcher =
            using("large-message", &format!("{command} -w echo --node-count 1 --seed 1"));
        let launcher = launcher
            .with(|command, _| command.args(["--reproduce-with", "make simulate MODULE=mine"]));
        let output = output(&launcher.run());
        assert!(output.contains("To debug it: make debug MODULE=mine SEED=1 AT=n0@0."), "{output}");
    }
}

fn without_interception_an_invalid_verdict_mentions_the_real_clock() {
    for command in ["test", "sweep --seeds 2"] {
        let server = || using("instant", &format!("{command} {IDS}"));
        let finished =
            server().with(|command, _| command.env("WORKBENCH_NO_INTERCEPTION", "1")).run();
        let output = output(&finished);
        assert!(finished.code == Some(1) && output.contains("show the real clock"), "{output}");
        if runner::system::is_intercepted() {
            assert_eq!(server().run().code, Some(0));
        }
    }
}

fn a_sweep_counts_the_panics_of_tasks_from_tokio_spawn() {
    if runner::system::skip_without_interception() {
        return;
    }
    let text = output(&using("stray-panic", &format!("sweep --seeds 2 {IDS}")).run());
    assert!(
        text.contains("2 runs with panics") && text.contains("A task from tokio::spawn panicked"),
        "{text}"
    );
}

fn tokio_spawn_is_blamed_only_for_the_panics_of_its_tasks() {
    if runner::system::skip_without_interception() {
        return;
    }
    for (what, faults) in [("unwinding", "partition"), ("stray-panic", "pause")] {
        let finished = using(what, &format!("test {IDS} --faults {faults}")).run();
        let text = output(&finished);
        assert!(text.contains("Panics n"), "{text}");
        assert_eq!(text.contains("from tokio::spawn"), what == "stray-panic", "{text}");
    }
}

fn an_unfinished_line_of_stdout_belongs_to_the_node_that_printed_it() {
    if runner::system::skip_without_interception() {
        return;
    }
    let finished = using("print", &format!("test {IDS}")).run();
    for (node, other) in [("n0", "n1"), ("n1", "n0")] {
        let log = finished.text(&format!("node-logs/{node}.log"));
        assert!(log.contains(&format!("stdout: I am {node}.")) && !log.contains(other), "{log}");
    }
}
