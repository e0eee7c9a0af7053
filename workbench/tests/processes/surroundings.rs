//! The environment of a run: closed pipes, its store, and what its nodes are given.

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::process::Stdio;

use crate::files;
use crate::harness::{Finished, Launcher, this_program};
use crate::simulated::simulation;

crate::tests![
    only_the_nodes_that_a_seed_chooses_are_started,
    runs_share_neither_a_working_directory_nor_temporary_files,
    nodes_never_share_a_working_directory,
    a_file_in_the_temporary_folder_is_not_shared_with_the_nodes,
    a_program_that_needs_the_callers_folder_gets_a_hint_in_every_command,
    errors_after_the_workbench_closes_stdin_are_ignored,
    an_exception_in_a_surviving_process_is_quoted_without_colours,
    the_story_of_a_shrunk_run_shows_stderr,
    a_low_limit_of_open_files_is_raised,
    output_may_be_closed_early,
    a_store_that_cannot_be_created_is_named,
    a_store_may_have_any_name,
    an_argument_need_not_be_utf_8,
    two_runs_at_once_share_a_store,
    a_series_survives_a_build_of_the_workbench,
    each_log_flag_shows_its_messages,
    nodes_get_their_arguments_and_their_folder,
];

fn a_low_limit_of_open_files_is_raised() {
    let run = |limit: &str| {
        let launcher = Launcher::of("good").flags("-w echo --node-count 200");
        launcher.after(&format!("ulimit -{limit} 100")).run()
    };
    files::check(&run("Sn").ends(0, &[]));
    let words = ["could not start n", "each node needs several open files", "Too many open files"];
    run("n").fails(255, &words);
}

/// A pipe whose reader is gone.
fn closed_pipe() -> Stdio {
    let (reader, writer) = std::io::pipe().expect("a pipe");
    drop(reader);
    writer.into()
}

fn output_may_be_closed_early() {
    let launcher = Launcher::of("good").flags("-w echo --node-count 1");
    let finished = launcher.with(|command, _| command.stdout(closed_pipe())).run();
    // The exit status and the stored verdict are unaffected.
    let finished = finished.fails(0, &[]);
    assert!(!finished.stderr.contains("Broken pipe"), "{}", finished.stderr);
    files::check(&finished);

    let launcher = Launcher::of("good").flags("-w echo --node-count 1 --log-net-send");
    let finished = launcher.with(|command, _| command.stderr(closed_pipe())).run();
    files::check(&finished.ends(0, &[]));

    let launcher = Launcher::of("exits").flags("-w echo --node-count 1").arguments(["start"]);
    let finished = launcher.with(|command, _| command.stderr(closed_pipe())).run();
    assert_eq!(finished.code, Some(255), "the status of the failure, not that of a panic");
}

fn a_store_that_cannot_be_created_is_named() {
    let launcher = Launcher::of("good").flags("-w echo").with(|command, folder| {
        fs::write(folder.join("file"), "").expect("a file");
        command.arg("--store").arg(folder.join("file/store"))
    });
    launcher.run().fails(255, &["could not create ", "file/store/echo: Not a directory"]);

    // Not even root can write there.
    let launcher = Launcher::of("good").flags("-w echo --store /dev/null");
    launcher.run().fails(255, &["could not create /dev/null/echo: "]);

    let launcher = Launcher::of("good").flags("-w echo").with(|command, folder| {
        fs::create_dir_all(folder.join("store/latest/mine")).expect("a folder");
        command
    });
    launcher.run().fails(255, &["could not write ", "store/latest: "]);
}

fn a_store_may_have_any_name() {
    let launcher = Launcher::of("good")
        .flags("-w echo --node-count 1")
        .with(|command, folder| command.arg("--store").arg(folder.join("mein schöner 商店")));
    let mut finished = launcher.run().ends(0, &["mein schöner 商店/latest"]);
    finished.store.set_file_name("mein schöner 商店");
    files::check(&finished);

    // A relative path is resolved from the caller's folder, and missing folders are created.
    let launcher = Launcher::of("good").flags("-w echo --node-count 1 --store a/b/store");
    let mut finished = launcher.with(|command, folder| command.current_dir(folder)).run();
    finished.store = finished.store.with_file_name("a/b/store");
    files::check(&finished.ends(0, &["Store           a/b/store/latest"]));
}

/// The path is overridden by a second `--store`, because some file systems reject such names.
fn an_argument_need_not_be_utf_8() {
    let launcher = Launcher::of("good").flags("-w echo --node-count 1").with(|command, folder| {
        command.arg("--store").arg(OsStr::from_bytes(b"gr\xf6\xdfe"));
        command.arg("--store").arg(folder.join("store"))
    });
    files::check(&launcher.run().ends(0, &[]));
}

fn two_runs_at_once_share_a_store() {
    let shared = tempfile::tempdir().expect("a folder");
    let launcher = |_| {
        let launcher = Launcher::of("good").flags("-w echo --node-count 1");
        launcher.with(|command, _| command.arg("--store").arg(shared.path())).start()
    };
    let running: Vec<_> = (0..4).map(launcher).collect();
    for running in running {
        running.finish().ends(0, &[]);
    }
    let runs = shared.path().join("echo").read_dir().expect("a folder").count();
    assert_eq!(runs, 4 + 1, "and the link to the latest");
    assert!(shared.path().join("latest/results.edn").exists());
}

/// A rebuild replaces the workbench's executable while it is running.
fn a_series_survives_a_build_of_the_workbench() {
    let build = "cp \"$BUILT\" \"$BENCH.new\" && mv \"$BENCH.new\" \"$BENCH\"";
    let node = format!("{build} && RUN_AS_NODE=good exec \"$NODE\"");
    let launcher = Launcher::of_script(&node).flags("-w echo --node-count 1 --test-count 2");
    let launcher = launcher.with(|command, folder| {
        command.env("NODE", this_program());
        command.env("BUILT", env!("CARGO_BIN_EXE_workbench")).env("BENCH", folder.join("bench"))
    });
    let finished =
        launcher.after(&format!("{build} && exec \"$BENCH\" \"$@\"")).run().fails(0, &[]);
    assert!(finished.stdout.ends_with("\n2 runs: 2 valid\n"), "{}", finished.stdout);
}

fn each_log_flag_shows_its_messages() {
    let run = |flag: &str| -> Finished {
        let finished = Launcher::of("good").flags("-w echo --node-count 1").flags(flag).run();
        finished.ends(0, &[])
    };
    let lines = |finished: &Finished, words: &str| {
        finished.stderr.lines().filter(|line| line.contains(words)).count()
    };
    for (flag, words) in [("--log-net-send", "sent"), ("--log-net-recv", "received")] {
        let finished = run(flag);
        let messages = finished.text("journal.jsonl").lines().count();
        assert_eq!(lines(&finished, &format!(" {words}: ")), messages, "{}", finished.stderr);
        assert_eq!(lines(&finished, &format!("#0 {words}: c0 -> n0 {{")), 1);
        assert_eq!(lines(&finished, &format!("#1 {words}: n0 -> c0 {{")), 1);
    }
    let finished = run("--log-stderr");
    assert_eq!(lines(&finished, &format!("n0: pid {}", finished.pids()[0])), 1);
    assert_eq!(lines(&finished, " sent: ") + lines(&finished, " received: "), 0);
    assert_eq!(lines(&run(""), "pid "), 0);
}

fn nodes_get_their_arguments_and_their_folder() {
    let launcher = Launcher::of("tells-its-arguments").flags("-w echo --node-count 1");
    let finished = launcher.arguments(["--rate", "two words", "", "-w"]).run().ends(0, &[]);
    let log = finished.text("node-logs/n0.log");
    assert!(log.contains(r#"arguments ["--rate", "two words", "", "-w"]"#), "{log}");
    // As in Maelstrom, arguments without a dash need no `--`.
    let plain = Launcher::of("tells-its-arguments").flags("one -w echo --node-count 1 two three");
    let log_of_plain = plain.run().ends(0, &[]).text("node-logs/n0.log");
    assert!(log_of_plain.contains(r#"arguments ["one", "two", "three"]"#), "{log_of_plain}");
    let run = finished.store.join("latest").canonicalize().expect("the run's folder");
    assert!(log.contains(&format!("folder {}/node-disks/n0\n", run.display())), "{log}");
}

/// A command whose nodes run a shell script, in which `$NODE` starts the node called `node`.
fn wrapped(command: &str, script: &str, node: &str) -> Launcher {
    let launcher = Launcher::of_command(command, node).without_program().flags("--bin sh");
    launcher.arguments(["-c", script]).with(|command, _| command.env("NODE", this_program()))
}

const ONE_ECHO_NODE: &str = "-w echo --node-count 1 --time-limit 0.2 --rate 50 --seed 1";

fn only_the_nodes_that_a_seed_chooses_are_started() {
    let flags = "-w unique-ids --node-count 5 --nemesis partition --liveness 1 --churn --draw --time-limit 0.2 --seed 6";
    for launcher in [Launcher::of("good").flags(flags), simulation(&format!("test {flags}"))] {
        let finished = launcher.run().fails(0, &["on 3 nodes"]);
        assert_eq!(
            finished.store.join("latest/node-logs").read_dir().expect("a folder").count(),
            3
        );
    }
}

fn runs_share_neither_a_working_directory_nor_temporary_files() {
    let exclusive = r#"mkdir state "$TMPDIR/cache" && exec "$NODE""#;
    let sweep =
        wrapped("sweep", exclusive, "good").flags(ONE_ECHO_NODE).flags("--no-draw --seeds 3");
    sweep.run().fails(0, &[]);
    let series = wrapped("test", r#"mkdir state && exec "$NODE""#, "good").flags(ONE_ECHO_NODE);
    let finished = series.flags("--test-count 2").run().fails(0, &[]);
    assert!(finished.store.join("latest/node-disks/n0/state").exists());
}

const THREE_ECHO_NODES: &str = "-w echo --node-count 3 --time-limit 0.2 --rate 50 --seed 1";

/// Starts a node, unless another node has already run in the same folder.
const ALONE_IN_FOLDER: &str = r#"mkdir state && exec "$NODE""#;

fn nodes_never_share_a_working_directory() {
    for (command, flags) in
        [("test", ""), ("test", "--strict=false"), ("sweep", "--no-draw --seeds 1")]
    {
        let launcher = wrapped(command, ALONE_IN_FOLDER, "good").flags(THREE_ECHO_NODES);
        launcher.flags(flags).run().fails(0, &[]);
    }
}

fn a_file_in_the_temporary_folder_is_not_shared_with_the_nodes() {
    let script = r#"[ ! -e "$0" ] && echo new >"$0" && exec "$NODE""#;
    let launcher = Launcher::of_command("test", "good").without_program().flags(THREE_ECHO_NODES);
    let launcher = launcher.flags("--bin sh").arguments(["-c", script, "values.txt"]);
    let launcher = launcher.with(|command, folder| {
        fs::write(folder.join("tmp/values.txt"), "old").expect("a file");
        command.env("NODE", this_program())
    });
    let finished = launcher.run().ends(0, &[]);
    let leftover = finished.store.with_file_name("tmp").join("values.txt");
    assert_eq!(fs::read_to_string(leftover).expect("a file"), "old");
}

fn a_program_that_needs_the_callers_folder_gets_a_hint_in_every_command() {
    let in_project = |launcher: Launcher| {
        launcher.flags(ONE_ECHO_NODE).with(|command, folder| {
            fs::write(folder.join("node.sh"), "exit 9").expect("a file");
            command.current_dir(folder)
        })
    };
    for command in ["test", "sweep", "shrink"] {
        let launcher =
            Launcher::of_command(command, "good").without_program().flags("--bin sh node.sh");
        in_project(launcher).run().fails(255, &["so pass an absolute path: /", "/node.sh\n"]);
    }
    let words = ["Nodes run in another folder", "--bin sh -- -c 'cd /"];
    in_project(wrapped("test", "cat node.sh", "good")).run().fails(255, &words);
    let unrelated = in_project(wrapped("test", "cat other.sh", "good")).run().fails(255, &[]);
    assert!(!unrelated.stderr.contains("another folder"), "{}", unrelated.stderr);
}

/// The workbench waits only briefly, so on a busy machine the node may be killed before it has logged anything.
fn errors_after_the_workbench_closes_stdin_are_ignored() {
    let script = r#""$NODE"; echo 'panic: end of input' >&2; exit 3"#;
    let has_exited = |_| {
        let finished = wrapped("test", script, "good").flags(ONE_ECHO_NODE).run().ends(0, &[]);
        assert!(!finished.stdout.contains("panic"), "{}", finished.stdout);
        finished
            .text("node-logs/n0.log")
            .ends_with("closed this node's stdin ---\npanic: end of input\n")
    };
    assert!((0..10).any(has_exited));
}

const EXCEPTION: &str = r#"printf '\033[31mRangeError: no peers\033[0m\n    at gossip (/node.js:3:9)\n' >&2; exec "$NODE""#;

fn an_exception_in_a_surviving_process_is_quoted_without_colours() {
    let finished = wrapped("test", EXCEPTION, "good").flags(ONE_ECHO_NODE).run();
    finished.ends(0, &["n0: RangeError: no peers (in node-logs/n0.log)"]);
}

fn the_story_of_a_shrunk_run_shows_stderr() {
    let scenario =
        "workload = 'unique-ids'\nnode-count = 1\nconcurrency = 2\ntime-limit = 0.5\nsteps = [
        { at = 0, worker = 0, op = 'generate' }, { at = 0.4, worker = 1, op = 'generate' }]";
    let script = r#"while read -r line; do
        case $line in *init*) body='"type":"init_ok"';; *) body='"type":"generate_ok","id":7'; echo chose 7 >&2;; esac
        echo "$line" | sed 's/.*"src":\("[^"]*"\).*"msg_id":\([0-9]*\).*/{"src":"n0","dest":\1,"body":{"in_reply_to":\2,'"$body"'}}/'
    done"#;
    let launcher = wrapped("shrink", script, "good").flags("--seed 1").with(|command, folder| {
        fs::write(folder.join("scenario.toml"), scenario).expect("a file");
        command.arg("--scenario").arg(folder.join("scenario.toml"))
    });
    launcher.run().ends(1, &["n0 logs: chose 7"]);
}
