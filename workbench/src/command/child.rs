//! A program that is started and waited for, and ended with all that it has started if the wait is given up.

use std::io;
use std::ops::ControlFlow;
use std::process::{ExitStatus, Stdio};

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::Command;
use world::error::Error;

/// What a program wrote, and how it ended.
#[derive(Debug)]
pub struct Finished {
    /// How it ended.
    pub status: ExitStatus,
    /// What it wrote to stdout.
    pub stdout: String,
    /// What it wrote to stderr, or the last megabyte of that.
    pub stderr: String,
}

/// How much of what a program writes to stderr is kept, in bytes: the last of it. A simulation may write there with
/// every message.
const MAX_STDERR: usize = 1_000_000;

/// Runs a program, without a terminal. If the future is dropped, the program is killed, with those of its
/// children that have stayed in its process group.
///
/// Fails if it cannot be started.
pub async fn run(command: &mut Command) -> Result<Finished, Error> {
    run_with_input(command, &[]).await
}

/// The same for a program that reads `input` from its stdin.
pub async fn run_with_input(command: &mut Command, input: &[u8]) -> Result<Finished, Error> {
    let mut stdout = String::new();
    let finished = run_by_line(command, input, |line| {
        stdout.extend([line, "\n"]);
        ControlFlow::Continue(())
    });
    let finished = finished.await?;
    Ok(Finished { stdout, ..finished })
}

/// The same, and hands over each line of its stdout at once. The program is killed when it has said enough.
pub async fn run_by_line(
    command: &mut Command,
    input: &[u8],
    mut each: impl FnMut(&str) -> ControlFlow<()>,
) -> Result<Finished, Error> {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let program = command.as_std().get_program().display().to_string();
    let mut child = command.process_group(0).spawn().map_err(Error::path("run", &program))?;
    let mut group = KilledGroup(child.id().and_then(|id| Pid::from_raw(id as i32)));
    let (stdout, stderr) = (child.stdout.take(), child.stderr.take());
    let stdin = child.stdin.take();
    let feed = async {
        if let Some(mut stdin) = stdin {
            // A program that ends before it has read everything says why itself.
            let _ = stdin.write_all(input).await;
        }
        Ok(())
    };
    let listen = async {
        let Some(stdout) = stdout else { return Ok(()) };
        let (mut stdout, mut line) = (BufReader::new(stdout), vec![]);
        while stdout.read_until(b'\n', &mut line).await? > 0 {
            let text = String::from_utf8_lossy(&line);
            if each(text.strip_suffix('\n').unwrap_or(&text)).is_break() {
                group.kill();
                break;
            }
            line.clear();
        }
        io::Result::Ok(())
    };
    let mut errors = vec![];
    let complain = async {
        let Some(mut stderr) = stderr else { return Ok(()) };
        while stderr.read_buf(&mut errors).await? > 0 {
            if errors.len() > 2 * MAX_STDERR {
                errors.drain(..errors.len() - MAX_STDERR);
            }
        }
        io::Result::Ok(())
    };
    tokio::try_join!(feed, listen, complain).map_err(Error::path("listen to", &program))?;
    let status = child.wait().await.map_err(Error::path("wait for", &program))?;
    // Its number may soon be another's.
    group.0 = None;
    let stderr = String::from_utf8_lossy(&errors).into_owned();
    Ok(Finished { status, stdout: String::new(), stderr })
}

/// A process group that is killed when this is dropped.
struct KilledGroup(Option<Pid>);

impl KilledGroup {
    fn kill(&self) {
        if let Some(group) = self.0 {
            // It may have ended by itself.
            let _ = kill_process_group(group, Signal::KILL);
        }
    }
}

impl Drop for KilledGroup {
    fn drop(&mut self) {
        self.kill();
    }
}
