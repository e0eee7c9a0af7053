//! Runs the real `workbench` with a temporary store, and inspects its output and files.

use std::ffi::OsStr;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::Duration;
use tokio::time::Instant;

use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::Value as Json;
use tempfile::TempDir;

use crate::command;

/// The environment variable that selects which node this program acts as.
pub const RUN_AS_NODE: &str = "RUN_AS_NODE";

/// A timeout far longer than any test takes, on any machine.
const TIMEOUT: Duration = Duration::from_secs(300);

/// A shell function: `reply FIELDS` answers the request in `$line`.
pub const REPLY: &str = r#"reply() {
    echo "$line" | sed 's/.*"src":\("[^"]*"\),"dest":\("[^"]*"\).*"msg_id":\([0-9]*\).*/{"src":\2,"dest":\1,"body":{"in_reply_to":\3,'"$1"'}}/'
}"#;

/// The flags of a run that is too long to end by itself during a test, if it takes real time.
pub const ENDLESS: &str = "--time-limit 3600";

/// A `workbench` that has not started yet.
pub struct Launcher {
    command: Command,
    folder: TempDir,
    node: Option<PathBuf>,
    arguments: Vec<String>,
}

impl Launcher {
    /// A half-second run of a node from `nodes.rs`.
    pub fn of(node: &str) -> Launcher {
        let mut launcher = Launcher::of_program(this_program());
        launcher.command.env(RUN_AS_NODE, node);
        launcher
    }

    /// A run of `scenario` with a node from `nodes.rs`.
    pub fn of_scenario(node: &str, scenario: &str) -> Launcher {
        let mut launcher = Launcher::new(this_program());
        let path = launcher.folder.path().join("scenario.toml");
        std::fs::write(&path, scenario).expect("a file");
        launcher.command.env(RUN_AS_NODE, node).arg("--scenario").arg(path);
        launcher
    }

    /// A run of `scenario` in which every node is a shell script. The script can call [`REPLY`].
    pub fn of_scripted_scenario(script: &str, scenario: &str) -> Launcher {
        let launcher = Launcher::of_scenario("good", scenario).without_program().flags("--bin sh");
        launcher.arguments(["-c", &format!("echo pid $$ >&2\n{REPLY}\n{script}")])
    }

    /// A half-second run in which every node is a shell script that first logs its process ID.
    pub fn of_script(script: &str) -> Launcher {
        Launcher::of_program("sh").arguments(["-c", &format!("echo pid $$ >&2\n{script}")])
    }

    /// A half-second run in which every node is `program`.
    pub fn of_program(program: impl Into<PathBuf>) -> Launcher {
        Launcher::new(program.into()).flags("--time-limit 0.5 --rate 50")
    }

    /// A command other than `test`, such as `sweep`, with a node from `nodes.rs`. It gets its own
    /// temporary folder, `tmp`.
    pub fn of_command(name: &str, node: &str) -> Launcher {
        Launcher::named(name, this_program()).with(|command, folder| {
            std::fs::create_dir(folder.join("tmp")).expect("a folder");
            command.env(RUN_AS_NODE, node).env("TMPDIR", folder.join("tmp"))
        })
    }

    fn new(node: PathBuf) -> Launcher {
        Launcher::named("test", node)
    }

    fn named(name: &str, node: PathBuf) -> Launcher {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let mut command = command::workbench();
        command.args([name, "--store"]).arg(folder.path().join("store"));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Launcher { command, folder, node: Some(node), arguments: vec![] }
    }

    /// Adds space-separated flags. Later flags override earlier ones.
    pub fn flags(mut self, flags: &str) -> Launcher {
        self.command.args(flags.split_whitespace());
        self
    }

    /// Adds arguments for the node.
    pub fn arguments<'a>(mut self, arguments: impl IntoIterator<Item = &'a str>) -> Launcher {
        self.arguments.extend(arguments.into_iter().map(str::to_owned));
        self
    }

    /// Lets `change` modify the command. It also gets the test's temporary folder.
    pub fn with<F>(mut self, change: F) -> Launcher
    where
        F: for<'a> FnOnce(&'a mut Command, &Path) -> &'a mut Command,
    {
        change(&mut self.command, self.folder.path());
        self
    }

    /// Runs shell commands, such as a `ulimit`, before the shell execs the workbench.
    pub fn after(mut self, words: &str) -> Launcher {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("{words}; exec \"$0\" \"$@\"")]);
        shell.arg(self.command.get_program()).args(self.command.get_args());
        for (name, value) in self.command.get_envs() {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }
        shell.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        self.command = shell;
        self
    }

    /// Omits `--bin`.
    pub fn without_program(mut self) -> Launcher {
        self.node = None;
        self
    }

    pub fn start(mut self) -> Running {
        if let Some(node) = &self.node {
            self.command.arg("--bin").arg(node);
        }
        if !self.arguments.is_empty() {
            self.command.arg("--").args(&self.arguments);
        }
        let started = Instant::now();
        let mut child = self.command.spawn().expect("the workbench");
        let (sender, lines) = channel();
        if let Some(stderr) = child.stderr.take() {
            thread::spawn(move || forward_lines(stderr, &sender));
        }
        let (sender, stdout) = channel();
        if let Some(mut stream) = child.stdout.take() {
            thread::spawn(move || {
                let mut text = String::new();
                let _ = stream.read_to_string(&mut text);
                let _ = sender.send(text);
            });
        } else {
            let _ = sender.send(String::new());
        }
        let memory = Arc::new(AtomicU64::new(0));
        let (number, most) = (child.id(), memory.clone());
        thread::spawn(move || {
            while let Some(megabytes) = memory_of(number) {
                most.fetch_max(megabytes, Ordering::Relaxed);
                thread::sleep(Duration::from_millis(10));
            }
        });
        let stderr = String::new();
        Running { child, folder: self.folder, stdout, lines, stderr, started, memory }
    }

    /// Starts the workbench, and waits until it exits.
    pub fn run(self) -> Finished {
        self.start().finish()
    }
}

fn forward_lines(stream: impl Read, sender: &Sender<String>) {
    for line in BufReader::new(stream).split(b'\n').map_while(Result::ok) {
        let _ = sender.send(String::from_utf8_lossy(&line).into_owned());
    }
}

/// A running `workbench`. It is killed if the test fails.
pub struct Running {
    child: Child,
    folder: TempDir,
    stdout: Receiver<String>,
    lines: Receiver<String>,
    stderr: String,
    started: Instant,
    memory: Arc<AtomicU64>,
}

impl Running {
    /// Waits for a line on stderr that contains `words`, and returns it.
    pub fn wait_for(&mut self, words: &str) -> String {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let rest = deadline.saturating_duration_since(Instant::now());
            let Ok(line) = self.lines.recv_timeout(rest) else {
                panic!("no line on stderr with the words \"{words}\":\n{}", self.stderr);
            };
            self.stderr += &format!("{line}\n");
            if line.contains(words) {
                return line;
            }
        }
    }

    /// The folder of the current run.
    pub fn latest(&self) -> PathBuf {
        self.folder.path().join("store/latest")
    }

    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(Pid::from_child(&self.child), signal).expect("a process to be told");
    }

    /// Waits until it exits, and until every process has closed its stdout and stderr.
    pub fn finish(mut self) -> Finished {
        let deadline = self.started + TIMEOUT;
        let rest = || deadline.saturating_duration_since(Instant::now());
        let stdout = self.stdout.recv_timeout(rest()).expect("the end of the workbench's stdout");
        while let Ok(line) = self.lines.recv_timeout(rest()) {
            self.stderr += &format!("{line}\n");
        }
        let status =
            wait_until("the end of the workbench", || self.child.try_wait().expect("a child"));
        let store = self.folder.path().join("store");
        let folder = std::mem::replace(&mut self.folder, TempDir::new().expect("a folder"));
        let finished = Finished {
            code: status.code(),
            stdout,
            stderr: std::mem::take(&mut self.stderr),
            took: self.started.elapsed(),
            memory: self.memory.load(Ordering::Relaxed),
            store,
            folder,
        };
        finished.leaves_no_process_behind();
        finished
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The output and files of a finished `workbench`.
pub struct Finished {
    /// The exit status, or `None` if a signal killed it.
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
    pub took: Duration,
    /// Its peak memory use in megabytes, or 0 if the system doesn't report it.
    pub memory: u64,
    /// The folder that `--store` named.
    pub store: PathBuf,
    pub folder: TempDir,
}

impl Finished {
    /// Asserts the exit status, and these words on stderr.
    #[track_caller]
    pub fn fails(self, code: i32, words: &[&str]) -> Finished {
        assert_eq!(self.code, Some(code), "{}{}", self.stderr, self.stdout);
        for words in words {
            assert!(self.stderr.contains(words), "\"{words}\" is not in:\n{}", self.stderr);
        }
        assert!(!self.stderr.contains("panicked"), "{}", self.stderr);
        self
    }

    /// Asserts the exit status, that the summary contains `words`, and that the last line is the matching verdict.
    #[track_caller]
    pub fn ends(self, code: i32, words: &[&str]) -> Finished {
        let text = format!("{}{}", self.stderr, self.stdout);
        assert_eq!(self.code, Some(code), "{text}");
        let last = match code {
            0 => "Everything looks good! ヽ(‘ー`)ノ",
            1 => "Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻",
            _ => "Analysis inconclusive, but no anomalies found. ಠ~ಠ",
        };
        assert_eq!(self.stdout.lines().last(), Some(last), "{text}");
        for words in words {
            assert!(self.stdout.contains(words), "\"{words}\" is not in:\n{}", self.stdout);
        }
        self
    }

    /// A file of the latest run.
    #[track_caller]
    pub fn file(&self, name: &str) -> Vec<u8> {
        let path = self.store.join("latest").join(name);
        std::fs::read(&path).unwrap_or_else(|failure| panic!("{}: {failure}", path.display()))
    }

    /// A text file of the latest run.
    #[track_caller]
    pub fn text(&self, name: &str) -> String {
        String::from_utf8(self.file(name)).expect("text")
    }

    /// A JSON file of the latest run.
    #[track_caller]
    pub fn json(&self, name: &str) -> Json {
        serde_json::from_slice(&self.file(name)).expect("JSON")
    }

    /// Asserts that every process that logged its ID, as `pid 123`, has exited.
    fn leaves_no_process_behind(&self) {
        for number in self.pids() {
            wait_until(&format!("the end of process {number}"), || is_gone(number).then_some(()));
        }
    }

    /// The process IDs in the node logs of all runs.
    pub fn pids(&self) -> Vec<i32> {
        let folders = |path: &Path| -> Vec<PathBuf> {
            let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
            entries.map(|entry| entry.path()).filter(|path| !path.is_symlink()).collect()
        };
        let runs = folders(&self.store).iter().flat_map(|path| folders(path)).collect::<Vec<_>>();
        let logs = runs.iter().flat_map(|run| folders(&run.join("node-logs")));
        let log = |path| String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into();
        let lines: Vec<String> = logs.map(log).collect();
        let numbers = lines.iter().flat_map(|text| text.lines());
        numbers.filter_map(|line| line.strip_prefix("pid ")?.parse().ok()).collect()
    }
}

/// The path of this test program, which can also run as a node.
pub fn this_program() -> PathBuf {
    std::env::current_exe().expect("the path of this program")
}

pub fn workbench(arguments: &[&OsStr]) -> Output {
    command::workbench().args(arguments).stdin(Stdio::null()).output().expect("the workbench")
}

/// Whether the process is gone or a zombie.
pub fn is_gone(number: i32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{number}/stat")).unwrap_or_default();
    let is_dead = stat.rsplit(')').next().is_some_and(|rest| rest.starts_with(" Z"));
    is_dead || Pid::from_raw(number).is_none_or(|pid| test_kill_process(pid).is_err())
}

/// A process's peak memory use in megabytes. None if it is gone, or the system doesn't report it.
fn memory_of(number: u32) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{number}/status")).ok()?;
    let most = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    most.trim().strip_suffix(" kB")?.parse::<u64>().ok().map(|kilobytes| kilobytes / 1024)
}

/// Polls until there is a result. Panics with `what` after a timeout.
pub fn wait_until<T>(what: &str, mut poll: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(answer) = poll() {
            return answer;
        }
        assert!(start.elapsed() < TIMEOUT, "waited in vain for {what}");
        thread::sleep(Duration::from_millis(5));
    }
}
