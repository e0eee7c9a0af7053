//! Simulations run from the command line, and how they are interrupted.

use std::fs;
use std::path::Path;
use std::process::{Output, Stdio};

use rustix::process::Signal;
use workbench::store::newest;

use crate::command::{self, isolated};
use crate::files;
use crate::harness::{Finished, Launcher, this_program, wait_until, workbench};

crate::tests![
    ctrl_c_ends_a_simulation,
    a_long_simulation_shows_how_far_it_has_come,
    ctrl_c_ends_a_sweep,
    ctrl_c_ends_the_first_run_of_a_sweep,
    a_sweep_leaves_a_page_and_is_in_the_index,
    shrinking_is_suggested_unless_only_a_target_is_missed,
    a_real_sleep_is_distinguished_from_a_simulated_wait,
    a_short_real_sleep_is_reported_too,
    flags_without_effect_on_a_simulation_are_rejected,
    a_scenario_gives_the_same_result_in_real_and_virtual_time,
    stages_can_be_compared_on_a_scenario,
    a_panic_in_the_background_is_reported,
    a_rejection_that_is_only_logged_reaches_the_summary_and_the_report,
    a_line_on_stdout_is_reported_and_does_not_change_the_run,
    a_simulation_supports_prune,
    a_busy_run_is_the_same_whether_or_not_it_listens_for_ctrl_c,
    a_run_in_which_no_restarted_node_answers_says_so,
    a_run_with_all_replies_between_two_kills_is_unknown,
];

/// The environment variable that selects which simulation this program acts as.
pub const RUN_AS_SIMULATION: &str = "RUN_AS_SIMULATION";

pub fn simulation(arguments: &str) -> Launcher {
    Launcher::of("good").without_program().with(|command, folder| {
        *command = isolated(this_program());
        command.env(RUN_AS_SIMULATION, "silent").args(arguments.split(' '));
        command.arg("--store").arg(folder.join("store"));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped())
    })
}

/// Flags for a run that is too long to finish during a test.
const LONG: &str = "-w echo --node-count 5 --rate 1000 --time-limit 10000";

/// The paths of all partly written files under `folder`.
fn unfinished(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    let below = |path: std::path::PathBuf| match path.is_dir() && !path.is_symlink() {
        true => unfinished(&path),
        false => vec![path.display().to_string()],
    };
    entries.flat_map(below).filter(|path| path.ends_with(".part")).collect()
}

fn leaves_nothing_half_written(finished: &Finished) {
    assert_eq!(unfinished(&finished.store), [""; 0]);
}

fn a_long_simulation_shows_how_far_it_has_come() {
    let mut running = simulation(&format!("test {LONG} --seed 1")).start();
    running.wait_for(" of 10000.0 simulated seconds");
    running.signal(Signal::KILL);
    running.finish();
}

fn ctrl_c_ends_a_simulation() {
    let running = simulation(&format!("test {LONG}")).start();
    let journal = running.latest().join("journal.jsonl.part");
    let has_started = || fs::metadata(&journal).is_ok_and(|file| file.len() > 0).then_some(());
    wait_until("the first messages", has_started);
    running.signal(Signal::INT);
    let words = ["The record is in ", "To remove it: rm -r ", "interrupted\n", "No verdict."];
    let finished = running.finish().fails(130, &words);
    leaves_nothing_half_written(&finished);
    assert_eq!(finished.stdout, "", "there is no verdict");
    files::check_history(&finished);
    let run = finished.json("run.json");
    assert_eq!([&run["outcome"], &run["error"]], ["no-verdict", "interrupted"]);
}

fn ctrl_c_ends_a_sweep() {
    let running = simulation("sweep -w echo --node-count 1 --seeds 1000000000").start();
    let folder = running.latest().with_file_name("sweep");
    let runs = || Some(fs::read_dir(&folder).ok()?.next()?.ok()?.path().join("runs.jsonl.part"));
    let size = || Some(fs::metadata(runs()?).ok()?.len());
    wait_until("the first runs", || size().filter(|&size| size > 0));
    running.signal(Signal::INT);
    let words = ["\nStopped after ", " of 1000000000. To remove them: rm -r ", "interrupted"];
    let finished = running.finish().fails(130, &words);
    leaves_nothing_half_written(&finished);
    assert!(finished.stdout.contains(" valid\n"), "what was judged is told: {}", finished.stdout);
}

fn ctrl_c_ends_the_first_run_of_a_sweep() {
    let mut running = simulation(&format!("sweep {LONG}")).start();
    running.wait_for("seeds 1 to 1000");
    let folder = running.latest().with_file_name("sweep");
    wait_until("the sweep's folder", || folder.exists().then_some(()));
    running.signal(Signal::INT);
    let finished = running.finish().fails(130, &["interrupted"]);
    leaves_nothing_half_written(&finished);
    assert_eq!(finished.stdout, "");
    assert_eq!(fs::read_dir(folder).expect("a folder").count(), 0, "nothing is left");
}

fn shrinking_is_suggested_unless_only_a_target_is_missed() {
    const FLAGS: &str =
        "-w broadcast --node-count 3 --time-limit 2 --strict --max-msgs-per-op 0.1 --seed 1";
    // One server loses values. The other only sends too many messages.
    for (server, is_suggested) in [("silent", true), ("forwards", false)] {
        for command in ["test", "sweep --seeds 2"] {
            let launcher = simulation(&format!("{command} {FLAGS}"));
            let finished = launcher.with(|command, _| command.env(RUN_AS_SIMULATION, server)).run();
            let text = format!("{}{}", finished.stdout, finished.stderr);
            assert_eq!(finished.code, Some(1), "{text}");
            assert_eq!(text.contains("To shrink "), is_suggested, "{text}");
        }
    }
}

/// The server forwards nothing, so its values are lost.
fn a_sweep_leaves_a_page_and_is_in_the_index() {
    let arguments = "sweep -w broadcast --node-count 2 --time-limit 2 --rate 10 --strict --seeds 3";
    let sweep = simulation(arguments).run();
    assert_eq!(sweep.code, Some(1), "{}", sweep.stderr);
    let folder = sweep.store.join("sweep/latest");
    let page = || fs::read_to_string(folder.join("report.html")).expect("a page");
    let last = sweep.stdout.lines().last().unwrap_or_default();
    assert!(last.starts_with("Report ") && last.ends_with("sweep/latest/report.html"), "{last}");
    let before = page();
    assert!(before.contains("3 of 3 runs failed") && before.contains("<run-replay"));
    assert!(folder.join("example/report.html").exists(), "the run that is replayed has a page");
    let index = fs::read_to_string(sweep.store.join("index.html")).expect("an index");
    assert!(index.contains("Sweep: broadcast on 2 nodes"), "{index}");
    let last = newest(&sweep.store).expect("a sweep");
    assert!(last.path().starts_with(folder.canonicalize().expect("a folder")), "{last:?}");
    let foreign = last.foreign_file();
    assert_eq!(foreign.expect("a folder"), None, "`workbench prune` knows every file");
    let output = workbench(&["report".as_ref(), folder.as_os_str()]);
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    assert!(page() == before, "a sweep can be redrawn from its folder");
}

/// Without detection, this run would take a minute and print nothing.
fn a_real_sleep_is_distinguished_from_a_simulated_wait() {
    let sleeping = simulation("test -w echo --node-count 1 --rate 100 --time-limit 12");
    let sleeping = sleeping.with(|command, _| command.env(RUN_AS_SIMULATION, "sleeps"));
    let words = ["n0 is blocking the thread", "std::thread::sleep"];
    let finished = sleeping.run().fails(255, &words);

    // The run has no record, but the index and `workbench report` still say what it was and how it ended.
    let index = fs::read_to_string(finished.store.join("index.html")).expect("an index");
    let mut report = command::workbench();
    let report =
        report.arg("report").current_dir(finished.folder.path()).output().expect("the workbench");
    assert_eq!(report.status.code(), Some(254));
    for text in [&index, &*String::from_utf8_lossy(&report.stderr)] {
        assert!(text.contains(words[0]) && text.contains("--time-limit 12"), "{text}");
    }
}

/// Every run is valid, and takes far longer than it should.
fn a_short_real_sleep_is_reported_too() {
    const ECHOES: &str = "-w echo --node-count 1 --rate 10 --time-limit 2";
    let run = |arguments: &str, server: &str| {
        let launcher = simulation(arguments);
        let finished = launcher.with(|command, _| command.env(RUN_AS_SIMULATION, server)).run();
        assert_eq!(finished.code, Some(0), "{}", finished.stderr);
        finished.stdout + &finished.stderr
    };
    for arguments in [format!("test {ECHOES}"), format!("sweep {ECHOES} --seeds 2")] {
        let words = "The simulation was mostly idle: a node seems to block";
        assert!(run(&arguments, "sleeps").contains(words), "{arguments}");
        assert!(!run(&arguments, "silent").contains(words), "{arguments}");
    }
}

fn flags_without_effect_on_a_simulation_are_rejected() {
    let latency =
        "--max-latency checks the values that clients add to the cluster, and echo has none";
    for (arguments, words) in [
        ("test -w echo --max-latency 9", latency),
        ("sweep -w echo --max-latency 9 --seeds 1", latency),
        ("sweep -w echo --log-stderr --seeds 1", "are for a single run"),
    ] {
        let finished = simulation(arguments).run().fails(254, &[words]);
        assert!(!finished.store.exists(), "{arguments}: nothing has run");
    }
}

/// A partition in the first 0.2 s loses a value. The scenario also drops a message that is never
/// sent.
const CUT: &str = "
workload = 'broadcast'
node-count = 2
time-limit = 0.3
final-read = 0.4
steps = [
  { at = 0, partition = 'n0 | n1' },
  { at = 0.1, node = 'n0', op = 'broadcast', value = 0 },
  { at = 0.2, heal = true },
]
messages = [{ from = 'n0', to = 'n1', nth = 9, lost = true }]
";

/// A run of `scenario` with `node`, either simulated or as real processes.
pub fn scenario_of(node: &'static str, scenario: &str, virtual_time: bool) -> Launcher {
    let launcher = Launcher::of_scenario(node, scenario);
    if !virtual_time {
        return launcher;
    }
    launcher.without_program().with(|command, _| {
        let mut program = isolated(this_program());
        program.env(RUN_AS_SIMULATION, node).args(command.get_args());
        program.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        *command = program;
        command
    })
}

fn a_scenario_gives_the_same_result_in_real_and_virtual_time() {
    for virtual_time in [false, true] {
        let finished = scenario_of("forwards", CUT, virtual_time).run();
        let note = "The scenario names message 9 from n0 to n1, but n0 sent n1 only 1 message\n";
        assert!(finished.stderr.contains(note), "{}", finished.stderr);
        let partition = "Partitions      0.000 s to 0.200 s, one: n0 | n1\n";
        finished.ends(1, &["Values          1: 0 stable (0 of them stale), 1 lost", partition]);
    }
}

fn stages_can_be_compared_on_a_scenario() {
    let folder = tempfile::tempdir().expect("a folder");
    let scenario = folder.path().join("cut.toml");
    fs::write(&scenario, CUT).expect("a file");
    let mut compare = command::workbench();
    compare.args(["compare", "--seeds", "2"]).args([this_program(), this_program()]);
    compare.args(["--seed", "5", "--scenario"]).arg(scenario).env(RUN_AS_SIMULATION, "forwards");
    let Output { status, stdout, stderr } = compare.output().expect("the workbench");
    let text = String::from_utf8([stderr, stdout].concat()).expect("text");
    assert!(status.success() && text.contains("seeds 5 to 6"), "{text}");
    assert!(text.contains("The verdicts are the same"), "{text}");
}

/// A background task that panics just ends, without sending any message.
fn a_panic_in_the_background_is_reported() {
    for virtual_time in [false, true] {
        let finished = scenario_of("panics", CUT, virtual_time).run();
        let panic = "\nPanics          n0: a background task panicked at\n";
        finished.ends(1, &[panic, "workbench/tests/processes/nodes.rs:", ": no way to n1\n"]);
    }
}

fn a_rejection_that_is_only_logged_reaches_the_summary_and_the_report() {
    let scenario =
        "workload = 'broadcast'\nnode-count = 2\nstrict = true\ntime-limit = 0.2\nfinal-read = 0.4
        steps = [{ at = 0, node = 'n0', op = 'broadcast' }]";
    for virtual_time in [false, true] {
        let row = "\nRejected        n1 rejected a message from n0: `broadcast`: missing field\n";
        let finished = scenario_of("garbles", scenario, virtual_time).run().ends(1, &[row]);
        let page = fs::read_to_string(finished.store.join("latest/report.html")).expect("a page");
        assert!(
            page.contains(
                "<li>n1 rejected a message from n0: <code>broadcast</code>: missing field"
            )
        );
    }
}

fn a_line_on_stdout_is_reported_and_does_not_change_the_run() {
    const FLAGS: &str =
        "-w broadcast --node-count 2 --time-limit 1 --rate 10 --seed 1 --strict=false";
    const ADVICE: &str = "A node printed to stdout";
    if runner::system::skip_without_interception() {
        return;
    }
    let run = |server: &str, command: &str| {
        let launcher = simulation(&format!("{command} {FLAGS}"));
        launcher.with(|command, _| command.env(RUN_AS_SIMULATION, server)).run()
    };
    let single =
        run("prints", "test").ends(0, &["Invalid output", "use eprintln!", "n0 tells n1", ADVICE]);
    assert!(single.text("node-logs/n0.log").starts_with("stdout: n0 tells n1"));
    assert!(single.text("journal.jsonl") == run("forwards", "test").text("journal.jsonl"));
    let sweep = run("prints", "sweep --seeds 3");
    assert!(sweep.stdout.starts_with("\nRuns            3: 3 valid\n"), "{}", sweep.stdout);
    assert!(sweep.stdout.contains("3 runs with invalid output"), "{}", sweep.stdout);
    assert!(sweep.stderr.contains(ADVICE), "{}", sweep.stderr);

    let mut compare = command::workbench();
    compare.args(["compare", "--seeds", "3"]).args([this_program(), this_program()]);
    let compared = compare.args(FLAGS.split(' ')).env(RUN_AS_SIMULATION, "prints").output();
    let Output { stdout, stderr, .. } = compared.expect("the workbench");
    let [stdout, stderr] = [stdout, stderr].map(|text| String::from_utf8(text).expect("text"));
    assert!(stdout.contains("3 of 3 runs") && !stdout.contains(" tells n"), "{stdout}{stderr}");
}

fn a_simulation_supports_prune() {
    simulation("prune --keep 1").start().finish().fails(254, &["there is no folder "]);
}

/// `test` listens for Ctrl-C, and compares its run with a second one that doesn't, as in a sweep.
fn a_busy_run_is_the_same_whether_or_not_it_listens_for_ctrl_c() {
    let busy = simulation("test -w broadcast --node-count 70 --time-limit 1 --rate 5 --seed 1");
    let finished = busy.with(|command, _| command.env(RUN_AS_SIMULATION, "broadcast-3c")).run();
    let printed = finished.ends(0, &["Everything looks good"]).stdout;
    assert!(!printed.contains("may mislead"), "{printed}");
}

/// The server counts in memory. Each node's only client waits for its dead node until the end.
fn a_run_in_which_no_restarted_node_answers_says_so() {
    let run = |flags: &str| {
        let kills = "-w unique-ids --node-count 2 --time-limit 5 --rate 20 --faults kill --seed 1";
        simulation(&format!("test {kills} {flags}")).run()
    };
    run("--concurrency 1n --must-serve none")
        .ends(2, &["Not tested", "no node that had state answered", "scenario\n"]);
    assert!(!run("--concurrency 20n").ends(1, &["was killed at"]).stdout.contains("Not tested"));
}

/// The server counts in memory, but it loses no count that a client has seen.
fn a_run_with_all_replies_between_two_kills_is_unknown() {
    let flags =
        "--node-count 1 --rate 100 --time-limit 15 --nemesis-interval 3 --nemesis kill --seed 2";
    simulation(&format!("test -w unique-ids --must-serve none {flags}"))
        .run()
        .ends(2, &["restarts, because no node"]);
}
