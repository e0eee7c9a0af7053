//! A stand-in for a reader's clone, in which commands are typed into a shell.
//!
//! It has the real Makefile, `make` helper and workbench, but builds nothing. Its `cargo` and the
//! programs of its two stages, `wrong` and `right`, are symlinks to this test program.

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitCode, Stdio};
use std::time::Duration;
use std::{env, thread};

use rustix::process::{Pid, Signal, kill_process_group};
use tempfile::TempDir;
use tokio::time::Instant;

use crate::subjects::{SUBJECT, Subject};

/// Longer than any command here takes. The slowest is a shrink of real processes, with up to 40 rounds of half a minute.
const PATIENCE: Duration = Duration::from_secs(3600);

pub const REPOSITORY: &str = env!("CARGO_WORKSPACE_DIR");
pub const WORKBENCH: &str = env!("CARGO_BIN_EXE_contract-workbench");

/// The first seed of each case. `make soak` varies it.
pub fn default_seed() -> String {
    env::var("WORKBENCH_SEED").unwrap_or_else(|_| "1".to_owned())
}

/// Builds the program behind the Makefile, as make would, and returns its path.
pub fn build_make_program() -> PathBuf {
    let mut start = Command::new("sh");
    start.args(["workbench/crates/make/start.sh", "--last-stage"]).current_dir(REPOSITORY);
    let output = start.output().expect("a shell");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let target = env::var_os("CARGO_TARGET_DIR").unwrap_or("target".into());
    Path::new(REPOSITORY).join(target).join("make/program")
}

/// The sandbox's fake `cargo`. It runs an existing program, or prints its path.
#[expect(clippy::print_stdout, reason = "as cargo does")]
pub fn cargo() -> ExitCode {
    let words: Vec<String> = env::args().skip(1).collect();
    let after =
        |word: &str| words.iter().position(|other| other == word).map(|at| &words[at + 1..]);
    let program =
        after("--example").map_or("workbench".into(), |rest| format!("examples/{}", rest[0]));
    if words[0] == "run" {
        let mut command = Command::new(format!("target/debug/{program}"));
        let error = command.args(after("--").unwrap_or_default()).exec();
        panic!("cannot run {program}: {error}");
    }
    println!(r#"{{"executable":"target/debug/{program}"}}"#);
    ExitCode::SUCCESS
}

/// A clone with one challenge, `task`.
pub struct Sandbox {
    folder: TempDir,
    subject: &'static Subject,
}

impl Sandbox {
    pub fn new(subject: &'static Subject, challenge: &str, make_program: &Path) -> Sandbox {
        let folder = tempfile::Builder::new().prefix("contract-").tempdir().expect("a folder");
        let sandbox = Sandbox { folder, subject };
        let this = env::current_exe().expect("the path of this program");
        for file in
            ["Makefile", "workbench/scripts/forwarding.mk", "workbench/scripts/contributors.mk"]
        {
            sandbox.link(file, &Path::new(REPOSITORY).join(file));
        }
        sandbox.link("target/make/program", make_program);
        sandbox.link("target/debug/workbench", Path::new(WORKBENCH));
        sandbox.link("target/debug/cargo", &this);
        sandbox.write("workbench/crates/make/start.sh", "exec target/make/program \"$@\"\n");
        sandbox.write("workbench/challenges.mk", &format!("task = {challenge}\n"));
        sandbox.write("common/src/lib.rs", "");
        sandbox.write("tmp/.keep", "");
        for stage in ["wrong", "right"] {
            let manifest = format!(
                "[package]\nname = \"{stage}\"\n\n[package.metadata.stage]\nflags = \"$(task)\"\n"
            );
            sandbox.write(&format!("{stage}/Cargo.toml"), &manifest);
            sandbox.write(&format!("{stage}/src/lib.rs"), "");
            sandbox.write(&format!("{stage}/examples/simulate.rs"), "");
            sandbox.link(&format!("my nodes/{stage}"), &this);
            sandbox.link(&format!("target/debug/examples/simulate-{stage}"), &this);
            sandbox.link(&format!("target/debugger/simulate-{stage}"), &this);
        }
        if subject.is_custom() {
            // With `BIN=`, the workload comes from the stage that has the challenge's name.
            sandbox.write("book/stages/task/Cargo.toml", "[package]\nname = \"stage-task\"\n");
            sandbox.link("target/debug/examples/simulate-stage-task", &this);
            for stage in ["wrong", "right", "book/stages/task"] {
                sandbox.write(&format!("{stage}/workload.rs"), "");
            }
        }
        sandbox
    }

    pub fn path(&self, name: impl AsRef<Path>) -> PathBuf {
        self.folder.path().join(name)
    }

    fn new_path(&self, name: &str) -> PathBuf {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
        path
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.new_path(name), text).expect("a file");
    }

    /// Creates or replaces a symbolic link.
    pub fn link(&self, name: &str, target: &Path) {
        let _ = fs::remove_file(self.path(name));
        symlink(target, self.new_path(name)).expect("a link");
    }

    /// Leaves the folder for inspection, and returns its path.
    pub fn keep(self) -> PathBuf {
        self.folder.keep()
    }

    /// Starts a command line as a shell's job, with its output redirected to a file.
    pub fn start(&self, line: &str) -> Job {
        let number = (1..).find(|number| !self.path(format!("output/{number}")).exists());
        let output = self.new_path(&format!("output/{}", number.expect("a number")));
        let file = File::create(&output).expect("a file");
        fs::write(output.with_extension("sh"), format!("{line}\n")).expect("a file");
        let path = env::var("PATH").unwrap_or_default();
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("exec {line}")]).current_dir(self.path("")).process_group(0);
        // A reader wouldn't have the variables of the make and cargo that run these tests.
        shell.env_clear().env(SUBJECT, self.subject.name).env("TMPDIR", self.path("tmp"));
        shell.envs(std::env::vars_os().filter(|(name, _)| name == "WORKBENCH_NO_INTERCEPTION"));
        shell.env("WORKBENCH_SEED", default_seed());
        shell.env("PATH", format!("{}:{path}", self.path("target/debug").display()));
        shell.stdin(Stdio::null()).stdout(file.try_clone().expect("a file")).stderr(file);
        Job { line: line.to_owned(), child: shell.spawn().expect("a shell"), output }
    }
}

/// A running command. Dropping it kills its process group.
pub struct Job {
    line: String,
    child: Child,
    output: PathBuf,
}

/// A command that has ended.
pub struct Output {
    pub line: String,
    /// Where the sandbox keeps `text`.
    pub file: String,
    /// Stdout and stderr, as a terminal would show them.
    pub text: String,
    /// The exit status or, for make, the failed recipe's exit status. `None` after a signal.
    pub status: Option<i32>,
}

impl Output {
    /// Whether the output contains these words, ignoring case and line wrapping.
    pub fn says(&self, words: &str) -> bool {
        let text = self.text.split_whitespace().collect::<Vec<_>>().join(" ");
        text.to_lowercase().contains(&words.to_lowercase())
    }
}

impl Job {
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&fs::read(&self.output).unwrap_or_default()).into_owned()
    }

    /// Polls until `find` finds something, or the command has ended without it.
    pub fn wait_for<T>(&mut self, mut find: impl FnMut(&str) -> Option<T>) -> Option<T> {
        let start = Instant::now();
        loop {
            let has_ended = self.child.try_wait().expect("a child").is_some();
            let found = find(&self.text());
            if found.is_some() || has_ended {
                return found;
            }
            assert!(start.elapsed() < PATIENCE, "`{}` hangs:\n{}", self.line, self.text());
            thread::sleep(Duration::from_millis(20));
        }
    }

    /// Presses Ctrl-C, and waits for the end.
    pub fn interrupt(self) -> Output {
        let _ = kill_process_group(Pid::from_child(&self.child), Signal::INT);
        // After a signal, make doesn't report its recipe's exit status.
        Output { status: Some(130), ..self.finish() }
    }

    pub fn finish(mut self) -> Output {
        self.wait_for(|_| None::<()>);
        let (text, ended) = (self.text(), self.child.wait().expect("a child"));
        let of_recipe = text.lines().last().and_then(|line| line.strip_prefix("make: *** "));
        let status = match of_recipe {
            Some(line) => line.rsplit_once("] Error ").and_then(|(_, status)| status.parse().ok()),
            None => ended.code(),
        };
        let file = format!("output/{}", self.output.file_name().unwrap_or_default().display());
        Output { line: self.line.clone(), file, text, status }
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        if self.child.try_wait().is_ok_and(|status| status.is_none()) {
            let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
            let _ = self.child.wait();
        }
    }
}
