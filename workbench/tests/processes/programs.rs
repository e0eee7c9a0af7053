//! Which programs `--bin` accepts, and how it finds them.

use std::path::Path;
use std::process::Command;

use workbench_make::shell::quoted;

use crate::harness::{Launcher, this_program};

crate::tests![
    programs_that_cannot_run_are_named_with_a_hint,
    a_script_with_windows_line_endings_is_rejected,
    a_script_without_a_shebang_runs_under_sh,
    a_relative_path_is_relative_to_the_caller,
    a_name_is_looked_up_on_the_path,
    a_program_on_the_path_is_suggested_if_a_folder_hides_it,
    symlinks_are_resolved_only_for_scripts,
];

/// Writes an executable file from a child process. If we opened the file ourselves, another test's
/// fork could inherit it, and a file that is open for writing can't be executed.
fn write_program(path: &Path, text: &str) {
    let script = r#"printf '%s' "$1" > "$2" && chmod +x "$2""#;
    let status = Command::new("sh").args(["-c", script, "sh", text]).arg(path).status();
    assert!(status.expect("sh").success());
}

fn programs_that_cannot_run_are_named_with_a_hint() {
    let folder = tempfile::tempdir().expect("a folder");
    let in_folder = |name: &str| folder.path().join(name);
    std::fs::write(in_folder("plain"), "#!/bin/sh\n").expect("a file");
    write_program(&in_folder("of-no-interpreter"), "#!/nowhere/python\n");
    std::fs::create_dir(in_folder("folder")).expect("a folder");
    for (name, hint) in [
        ("missing", "does it exist? has it been built?"),
        ("plain", "A script needs `chmod +x`"),
        ("of-no-interpreter", "its first line, `#!…`, names a program that does not exist"),
        ("folder", "it is a folder: name the program in it"),
    ] {
        let path = in_folder(name);
        let words = format!("could not start n1: run {} (", path.display());
        let finished = Launcher::of_program(path).flags("-w echo").run();
        finished.fails(255, &[&words, &format!("{hint})"), "No verdict."]);
    }
    let missing = "could not start n1: run no-such-program (does it exist?";
    Launcher::of_program("no-such-program").flags("-w echo").run().fails(255, &[missing]);
    let two_words = Launcher::of_program("python3 here.py --fast").flags("-w echo");
    let finished = two_words.with(|command, folder| {
        std::fs::write(folder.join("here.py"), "").expect("a file");
        command.current_dir(folder)
    });
    let finished = finished.run();
    let whole = finished.folder.path().canonicalize().expect("a folder").join("here.py");
    let words = format!("go after --: `--bin python3 -- {} --fast`)", whole.display());
    finished.fails(255, &[&words]);
}

fn a_script_with_windows_line_endings_is_rejected() {
    let folder = tempfile::tempdir().expect("a folder");
    let script = folder.path().join("node.py");
    for (line, program) in [("#!/bin/sh", "/bin/sh"), ("#!/usr/bin/env python3", "python3")] {
        write_program(&script, &format!("{line}\r\nimport sys\r\n"));
        let words = format!(
            "node.py has Windows line endings, so the system would look for a program called `{program}\\r`"
        );
        Launcher::of_program(&script).flags("-w echo").run().fails(254, &[&words, "dos2unix"]);
    }
    // Here the carriage return is only part of an argument, so the system does start the interpreter.
    write_program(&script, "#!/bin/echo -n\r\n");
    let finished = Launcher::of_program(&script).flags("-w echo").run();
    assert!(!finished.stderr.contains("would look for"), "{}", finished.stderr);
}

/// A wrapper script must find the files next to it. Any other program keeps the name that it was called by.
fn symlinks_are_resolved_only_for_scripts() {
    let this = this_program();
    let run = |link: &str, arguments: &[&str]| {
        let folder = tempfile::tempdir().expect("a folder");
        let real = folder.path().join("real");
        std::fs::create_dir(&real).expect("a folder");
        write_program(&real.join("wrapper"), "#!/bin/sh\nexec \"$(dirname \"$0\")/neighbour\"\n");
        std::os::unix::fs::symlink(&this, real.join("neighbour")).expect("a link");
        std::os::unix::fs::symlink("real/wrapper", folder.path().join("wrapper")).expect("a link");
        std::os::unix::fs::symlink("/bin/sh", folder.path().join("shell")).expect("a link");
        let launcher =
            Launcher::of_program(folder.path().join(link)).flags("-w echo --node-count 1");
        let launcher = launcher
            .arguments(arguments.iter().copied())
            .with(|command, _| command.env("RUN_AS_NODE", "good").env("NODE", &this));
        launcher.run().ends(0, &["every reply returned"])
    };
    run("wrapper", &[]);
    let finished = run("shell", &["-c", "echo called $0 >&2; exec \"$NODE\""]);
    let log = finished.text("node-logs/n0.log");
    assert!(log.starts_with("called /") && log.contains("/shell\n"), "{log}");
}

/// Maelstrom runs such a script too.
fn a_script_without_a_shebang_runs_under_sh() {
    let folder = tempfile::tempdir().expect("a folder");
    let script = folder.path().join("my node");
    write_program(&script, "echo called \"$0\" with \"$1\" >&2\nexec \"$NODE\"\n");
    let launcher =
        Launcher::of_program(&script).flags("-w echo --node-count 1").arguments(["two words"]);
    let this = this_program();
    let launcher = launcher.with(|command, _| command.env("RUN_AS_NODE", "good").env("NODE", this));
    let log = launcher.run().ends(0, &["every reply returned"]).text("node-logs/n0.log");
    assert!(log.starts_with(&format!("called {} with two words\n", script.display())), "{log}");
}

const NODE: &str = "#!/bin/sh\necho pid $$ >&2\nread line\necho '{\"src\":\"n0\",\"dest\":\"c0\",\
                    \"body\":{\"type\":\"init_ok\",\"in_reply_to\":1}}'\nexit 3\n";

fn a_relative_path_is_relative_to_the_caller() {
    for name in ["node", "./node", "../here/node"] {
        let launcher = Launcher::of_program(name).flags("-w echo --node-count 1");
        let launcher = launcher.with(|command, folder| {
            let here = folder.join("here");
            std::fs::create_dir(&here).expect("a folder");
            write_program(&here.join("node"), NODE);
            command.current_dir(here)
        });
        launcher.run().fails(255, &["n0 exited with status 3"]);
    }
}

fn a_name_is_looked_up_on_the_path() {
    let launcher = Launcher::of_program("node-on-the-path").flags("-w echo --node-count 1");
    let launcher = launcher.with(|command, folder| {
        write_program(&folder.join("node-on-the-path"), NODE);
        let path = std::env::var("PATH").expect("a PATH");
        command.env("PATH", format!("{}:{path}", folder.display()))
    });
    let finished = launcher.run();
    let program = finished.folder.path().join("node-on-the-path");
    let words = format!("n0 exited with status 3 (it ran {}, found on", program.display());
    finished.fails(255, &[&words]);
}

fn a_program_on_the_path_is_suggested_if_a_folder_hides_it() {
    let launcher = Launcher::of_program("python").flags("-w echo --node-count 1");
    let launcher = launcher.with(|command, folder| {
        for name in ["python", "bin"] {
            std::fs::create_dir(folder.join(name)).expect("a folder");
        }
        write_program(&folder.join("bin/python"), NODE);
        let path = std::env::var("PATH").expect("a PATH");
        command.current_dir(folder).env("PATH", format!("{}:{path}", folder.join("bin").display()))
    });
    let finished = launcher.run();
    let hint = format!("`--bin {}`", quoted(finished.folder.path().join("bin/python").display()));
    finished.fails(255, &["it is a folder: name the program in it", &hint]);
}
