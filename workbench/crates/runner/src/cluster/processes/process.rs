//! A node's process, and the tasks that handle its I/O and wait for it to exit.

use std::io;
use std::os::unix::process::ExitStatusExt;
use std::pin::pin;
use std::process::ExitStatus;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use rustix::process::{Pid, Signal};
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, ChildStdin};
use tokio::sync::mpsc;
use tokio::task::{AbortHandle, JoinHandle};
use tokio::time::timeout;
use world::error::Exit;

use super::channel::Sender;
use super::recent_input::RecentInput;
use super::starvation::StarvationMeter;
use super::stderr::StderrLog;
use super::stdout::read_stdout;
use crate::cluster::NodeEvent;
use crate::cluster::recent_lines::RecentLines;

/// How long to wait for the last output of a node that has ended or been killed.
pub const LAST_OUTPUT_LIMIT: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub struct NodeProcess {
    /// The process ID, which is also its process group's ID.
    pub group: Pid,
    pub stdin: mpsc::UnboundedSender<String>,
    /// How many bytes are queued for the process's stdin.
    pub backlogged: Arc<AtomicUsize>,
    pub input: RecentInput,
    pub stdout: RecentLines,
    pub stderr: RecentLines,
    supervisor: JoinHandle<()>,
    reader: AbortHandle,
    is_killed: Arc<AtomicBool>,
    pub starvation: StarvationMeter,
}

impl NodeProcess {
    /// Spawns the tasks that handle a child's streams and wait for it to exit.
    pub fn watch(
        index: usize,
        mut child: Child,
        log: StderrLog,
        events: Sender,
    ) -> io::Result<NodeProcess> {
        let id = child.id().ok_or(io::ErrorKind::BrokenPipe)?;
        let group = id.try_into().ok().and_then(Pid::from_raw).ok_or(io::ErrorKind::BrokenPipe)?;
        let stdin_pipe = child.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let stdout_pipe = child.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let stderr_pipe = child.stderr.take().ok_or(io::ErrorKind::BrokenPipe)?;

        let (stdin, lines) = mpsc::unbounded_channel();
        let backlogged = Arc::new(AtomicUsize::new(0));
        tokio::spawn(write(stdin_pipe, lines, backlogged.clone()));

        let stdout = RecentLines::default();
        let stdout_task =
            tokio::spawn(read_stdout(index, stdout_pipe, stdout.clone(), events.clone()));
        let reader = stdout_task.abort_handle();

        let stderr = RecentLines::default();
        let is_killed = Arc::new(AtomicBool::new(false));
        let logging =
            log.keep(index, stderr_pipe, stderr.clone(), events.clone(), is_killed.clone());
        let stderr_task = tokio::spawn(logging);

        let supervisor = Supervisor {
            node: index,
            child,
            stdout_task,
            stderr_task,
            is_killed: is_killed.clone(),
            events,
        };
        let supervisor = tokio::spawn(supervisor.report_exit());

        Ok(NodeProcess {
            group,
            stdin,
            backlogged,
            input: RecentInput::default(),
            stdout,
            stderr,
            supervisor,
            reader,
            is_killed,
            starvation: StarvationMeter::default(),
        })
    }

    /// Closes stdin once the queued lines have been written.
    pub fn close_stdin(&mut self) {
        self.stdin = mpsc::unbounded_channel().0;
    }

    /// Waits until the process has exited and its last output has been read.
    pub async fn ended(&mut self) {
        if !self.supervisor.is_finished() {
            let _ = (&mut self.supervisor).await;
        }
    }

    /// Call this before killing the process, so that we don't report its exit or a half-written line of output.
    pub fn expect_kill(&self) {
        self.is_killed.store(true, Ordering::Relaxed);
        self.reader.abort();
    }
}

/// Waits for a node's process to exit, and tells the event loop.
struct Supervisor {
    node: usize,
    child: Child,
    stdout_task: JoinHandle<()>,
    stderr_task: JoinHandle<()>,
    /// Whether the workbench has killed the process.
    is_killed: Arc<AtomicBool>,
    events: Sender,
}

impl Supervisor {
    /// Reports the exit after the node's last output.
    async fn report_exit(mut self) {
        let status = self.wait_for_exit().await;
        self.finish_reading().await;

        // Don't report an exit that our own `SIGKILL` caused. If the node crashed just before we killed it, it has
        // a different exit status, so the crash is still reported.
        let signal = status.as_ref().ok().and_then(ExitStatus::signal);
        if self.is_killed.load(Ordering::Relaxed) && signal == Some(Signal::KILL.as_raw()) {
            return;
        }
        self.events.send_now(NodeEvent::Ended { node: self.node, exit: exit_of(status) });
    }

    /// Waits until the process exits. Reports it in the meantime if it closes its stdout but keeps running.
    async fn wait_for_exit(&mut self) -> io::Result<ExitStatus> {
        tokio::select! {
            biased;
            status = self.child.wait() => return status,
            Ok(()) = &mut self.stdout_task => {}
        }

        // Its stdout has ended, which usually means that the process is about to exit.
        if let Some(status) = within(LAST_OUTPUT_LIMIT, self.child.wait()).await {
            return status;
        }
        let reason = "it closed its stdout, so it can no longer answer".into();
        self.events.send_now(NodeEvent::InvalidLine {
            node: self.node,
            reason,
            line: String::new(),
        });
        self.child.wait().await
    }

    /// Reads stdout and stderr to their ends. The wait has a timeout, because a child of the node may keep them open.
    async fn finish_reading(&mut self) {
        for task in [&mut self.stdout_task, &mut self.stderr_task] {
            if !task.is_finished() && within(LAST_OUTPUT_LIMIT, &mut *task).await.is_none() {
                task.abort();
            }
        }
    }
}

/// Like [`timeout`], but tolerates Ctrl-Z. A single timeout could expire while the workbench is suspended. This
/// function waits in short steps, so a suspension uses up only one step.
pub async fn within<T>(limit: Duration, future: impl Future<Output = T>) -> Option<T> {
    const STEPS: u32 = 20;
    let mut future = pin!(future);
    for _ in 0..STEPS {
        if let Ok(output) = timeout(limit / STEPS, &mut future).await {
            return Some(output);
        }
    }
    None
}

/// How a process ended, given the result of waiting for it.
pub fn exit_of(status: io::Result<ExitStatus>) -> Exit {
    let status = match status {
        Ok(status) => status,
        Err(error) => return Exit::Other(format!("was lost: {error}")),
    };
    match (status.code(), status.signal()) {
        (Some(code), _) => Exit::Status(code),
        (None, Some(signal)) => Exit::Signal(signal),
        (None, None) => Exit::Other(format!("ended: {status}")),
    }
}

async fn write(
    mut stdin: ChildStdin,
    mut lines: mpsc::UnboundedReceiver<String>,
    backlogged: Arc<AtomicUsize>,
) {
    const BATCH: usize = 64 * 1024;
    while let Some(mut batch) = lines.recv().await {
        while batch.len() < BATCH
            && let Ok(line) = lines.try_recv()
        {
            batch.push_str(&line);
        }
        if stdin.write_all(batch.as_bytes()).await.is_err() {
            return;
        }
        backlogged.fetch_sub(batch.len(), Ordering::Relaxed);
    }
}
