//! Runs a child process. If the caller stops waiting, the child and its descendants are killed.

use std::future::pending;
use std::io;
use std::ops::ControlFlow;
use std::path::Path;
use std::pin::{Pin, pin};
use std::process::{ExitStatus, Stdio};

use runner::console::Terminal;
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};
use world::error::Error;

#[derive(Debug)]
pub struct Finished {
    pub status: ExitStatus,
    pub stdout: String,
    /// The program's stderr. If it was longer than [`MAX_STDERR`] bytes, its start may be missing.
    pub stderr: String,
}

/// How many bytes to keep from the end of stderr. The limit is needed because a simulation may log every message.
const MAX_STDERR: usize = 1_000_000;

/// Builds a `Command` for a program whose output we will print. Enables colours if our stdout supports them.
pub fn in_colour(program: &Path, terminal: Terminal) -> Command {
    let mut command = Command::new(program);
    if terminal.has_colour {
        command.env("CLICOLOR_FORCE", "1");
    }
    command
}

/// Runs a program without a terminal, and writes `input` to its stdin. Its process group is killed if the future is
/// dropped or this process dies.
///
/// Fails if the program cannot be started.
pub async fn run_with_input(command: &mut Command, input: &[u8]) -> Result<Finished, Error> {
    let mut stdout = String::new();
    let mut keep = |line: &str| {
        stdout.extend([line, "\n"]);
        ControlFlow::Continue(())
    };
    let finished = run_observed(command, input, &mut keep, &mut |_| {}, pin!(pending())).await?;
    Ok(Finished { stdout, ..finished })
}

/// Runs a program without input, and passes each line of stdout to `each`. If `each` returns `Break`, the program is killed.
pub async fn run_by_line(
    command: &mut Command,
    mut each: impl FnMut(&str) -> ControlFlow<()>,
) -> Result<Finished, Error> {
    run_observed(command, &[], &mut each, &mut |_| {}, pin!(pending())).await
}

/// Like [`run_with_input`], but passes each line to `on_stdout` or `on_stderr`. Kills the program if `on_stdout` returns
/// `Break`, and sends SIGINT when `interrupt` completes.
pub async fn run_observed(
    command: &mut Command,
    input: &[u8],
    on_stdout: &mut dyn FnMut(&str) -> ControlFlow<()>,
    on_stderr: &mut dyn FnMut(&str),
    interrupt: Pin<&mut dyn Future<Output = ()>>,
) -> Result<Finished, Error> {
    let group = ProcessGroup::start(Cancellation::Kill)?;
    run_in_group(group, command, input, on_stdout, on_stderr, interrupt).await
}

/// Runs a build, and passes each line of stderr to `on_stderr`. If the future is dropped, the compiler and the linker get
/// a moment to remove their temporary files.
pub async fn run_build(
    command: &mut Command,
    on_stderr: &mut dyn FnMut(&str),
) -> Result<Finished, Error> {
    let group = ProcessGroup::start(Cancellation::Terminate)?;
    let mut discard = |_: &str| ControlFlow::Continue(());
    run_in_group(group, command, &[], &mut discard, on_stderr, pin!(pending())).await
}

async fn run_in_group(
    group: ProcessGroup,
    command: &mut Command,
    input: &[u8],
    on_stdout: &mut dyn FnMut(&str) -> ControlFlow<()>,
    on_stderr: &mut dyn FnMut(&str),
    interrupt: Pin<&mut dyn Future<Output = ()>>,
) -> Result<Finished, Error> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let program = command.as_std().get_program().display().to_string();
    let spawned = command.process_group(group.id.as_raw_pid()).spawn();
    let mut child = spawned.map_err(Error::path("run", &program))?;
    let mut stdin = child.stdin.take().expect("stdin is piped");
    let mut stdout = BufReader::new(child.stdout.take().expect("stdout is piped"));
    let mut stderr = BufReader::new(child.stderr.take().expect("stderr is piped"));

    let feed = async move {
        // Ignore write errors. If the program exits before reading its input, it reports the reason itself.
        let _ = stdin.write_all(input).await;
        Ok(())
    };

    let read_stdout = async {
        let mut line = vec![];
        while stdout.read_until(b'\n', &mut line).await? > 0 {
            let text = String::from_utf8_lossy(&line);
            if on_stdout(text.strip_suffix('\n').unwrap_or(&text)).is_break() {
                group.kill();
                break;
            }
            line.clear();
        }
        io::Result::Ok(())
    };

    let mut errors = vec![];
    let read_stderr = async {
        while let length @ 1.. =
            (&mut stderr).take(MAX_STDERR as u64).read_until(b'\n', &mut errors).await?
        {
            on_stderr(String::from_utf8_lossy(&errors[errors.len() - length..]).trim_end());
            if errors.len() > 2 * MAX_STDERR {
                errors.drain(..errors.len() - MAX_STDERR);
            }
        }
        io::Result::Ok(())
    };

    let forward_interrupt = async {
        interrupt.await;
        // Signalling by PID is safe here: the child hasn't been reaped yet, so its PID can't have been reused.
        if let Some(id) = child.id().and_then(|id| Pid::from_raw(id as i32)) {
            let _ = kill_process(id, Signal::INT);
        }
        pending().await
    };

    let listened = tokio::select! {
        biased;
        listened = async { tokio::try_join!(feed, read_stdout, read_stderr) } => listened,
        never = forward_interrupt => never,
    };
    listened.map_err(Error::path("listen to", &program))?;
    let status = child.wait().await.map_err(Error::path("wait for", &program))?;
    group.kill();
    let stderr = String::from_utf8_lossy(&errors).into_owned();
    Ok(Finished { status, stdout: String::new(), stderr })
}

const SHELL: &str = "/bin/sh";

/// How a process group ends if its program is still running.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Cancellation {
    /// With SIGKILL.
    Kill,
    /// With SIGTERM, and with SIGKILL a second later. Nobody waits for that.
    Terminate,
}

/// A process group that is killed when this value is dropped, or when this process dies.
///
/// This process can't clean up if it gets SIGKILL, so a helper shell does the killing. The shell leads the group, and
/// blocks reading a pipe from this process. When the pipe closes, as it does if this process dies, the shell kills the
/// group. While the shell lives, the group's ID can't be reused.
struct ProcessGroup {
    id: Pid,
    cancellation: Cancellation,
    _leader: Child,
}

impl ProcessGroup {
    fn start(cancellation: Cancellation) -> Result<ProcessGroup, Error> {
        let script = match cancellation {
            Cancellation::Kill => "read line; kill -s KILL 0",
            // A stopped process handles SIGTERM only after SIGCONT.
            Cancellation::Terminate => {
                "trap '' HUP TERM; read line; kill -s TERM 0; kill -s CONT 0; sleep 1; kill -s KILL 0"
            }
        };
        let leader = Command::new(SHELL)
            .args(["-c", script])
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .process_group(0)
            .spawn()
            .map_err(Error::path("run", SHELL))?;
        let id = leader.id().and_then(|id| Pid::from_raw(id as i32));
        let id = id.expect("a child has an ID until it has been waited for");
        Ok(ProcessGroup { id, cancellation, _leader: leader })
    }

    fn kill(&self) {
        // The group may already have been killed.
        let _ = kill_process_group(self.id, Signal::KILL);
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // Otherwise the leader ends the group, because dropping it closes its pipe.
        if self.cancellation == Cancellation::Kill {
            self.kill();
        }
    }
}
