//! A node as a process: messages on stdin and stdout, the log on stderr.

use std::fs::File;
use std::io::{self, ErrorKind, IsTerminal, Write};
use std::os::fd::AsFd;
use std::pin::pin;
use std::process::ExitCode;
use std::sync::Arc;
use std::thread;

use tokio::io::AsyncRead;
use tokio::net::unix::pipe;
use tokio::sync::Notify;
use tokio::task::coop;

use super::dyn_handler::{self, Init};
use super::lines::{LONGEST_LINE, Lines};
use super::node_state::NodeState;
use crate::runtime::backtrace::{on_next_panic, own_frames};
use crate::runtime::outbox::{Outbox, Output};
use crate::{Handler, Host, Message, Mutex, excerpt_of};

/// The buffer is flushed once it reaches this size: 64 KiB, the capacity of a pipe on Linux.
const BATCH: usize = 64 * 1024;

/// Runs a node that speaks the Maelstrom protocol on stdin and stdout, until stdin ends.
///
/// Returns success once stdin has ended and all output is written (see [`serve`](crate::serve)). It also returns
/// success if the process that reads stdout closes the pipe. If the node can't start, or stdout fails in any other way,
/// it logs the reason to stderr and returns failure. See [`serve_streams`] for how lines are read and written.
///
/// Exit as soon as this function returns, by returning its result from `main`. A background thread may still be blocked
/// reading stdin, and only exiting the process stops that thread.
pub fn run<H: Handler>() -> ExitCode {
    run_server(dyn_handler::init::<H>)
}

fn run_server(init: Init) -> ExitCode {
    // Another thread formats the backtrace, so that the node keeps answering in time.
    on_next_panic(|backtrace| {
        let _ = thread::Builder::new().spawn(move || own_frames(&backtrace).lines().for_each(log));
    });
    match run_until_end(init) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.kind() == ErrorKind::BrokenPipe => ExitCode::SUCCESS,
        Err(error) => {
            log(&format!("the node ends, as it cannot run or cannot write to stdout: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn run_until_end(init: Init) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let seed = rand::random();
    let node = Box::pin(async { serve_lines(init, stdin(), io::stdout().lock(), log, seed).await });
    let ended = runtime.block_on(Host::of_process(is_in_cluster()).run(node));
    // A thread that still reads stdin must not delay the exit.
    runtime.shutdown_background();
    ended
}

/// Whether this node may be part of a cluster. If stdin is a terminal or a file, we assume that a person is running the
/// node on its own.
fn is_in_cluster() -> bool {
    let file = io::stdin().as_fd().try_clone_to_owned().map(File::from);
    let is_file = file.and_then(|file| file.metadata()).is_ok_and(|metadata| metadata.is_file());
    !is_file && !io::stdin().is_terminal()
}

/// The process's stdin. If it is a pipe, as under Maelstrom, tokio polls it. Otherwise another thread reads it.
fn stdin() -> Box<dyn AsyncRead + Unpin> {
    let descriptor = io::stdin().as_fd().try_clone_to_owned();
    match descriptor.and_then(pipe::Receiver::from_owned_fd) {
        Ok(pipe) => Box::new(pipe),
        Err(_) => Box::new(tokio::io::stdin()),
    }
}

/// Runs a node on the given streams, with one message per line, until `input` ends.
///
/// If a line is not a message or is longer than 16 MiB, an excerpt goes to `log` and the node continues. Output is
/// flushed whenever no input is ready. The node reads no input while it waits to write. A slow reader therefore can't
/// make the output buffer grow without bound.
///
/// `seed` seeds the node's random numbers, as in [`serve`](crate::serve). Returns an error if writing fails.
pub async fn serve_streams<H: Handler>(
    input: impl AsyncRead + Unpin,
    output: impl Write,
    log: impl Fn(&str) + Send + Sync + 'static,
    seed: u64,
) -> io::Result<()> {
    serve_lines(dyn_handler::init::<H>, input, output, log, seed).await
}

async fn serve_lines(
    init: Init,
    input: impl AsyncRead + Unpin,
    mut output: impl Write,
    log: impl Fn(&str) + Send + Sync + 'static,
    seed: u64,
) -> io::Result<()> {
    let buffer = Arc::new(OutputBuffer::default());
    let unwritten = buffer.clone();
    let outbox = Outbox::new(move |output| match output {
        Output::Message(message) => unwritten.push(&message),
        Output::Log(line) => log(&line),
    });
    let mut state = NodeState::new(init, outbox, seed);
    let mut lines = Lines::new(input);

    handle_input(&mut lines, &mut state, &buffer, &mut output).await?;
    write_last_output(state, &buffer, &mut output).await
}

/// Passes each line to the node and writes the node's messages, until the input ends.
async fn handle_input(
    lines: &mut Lines<impl AsyncRead + Unpin>,
    state: &mut NodeState,
    buffer: &OutputBuffer,
    output: &mut impl Write,
) -> io::Result<()> {
    loop {
        tokio::select! {
            biased;
            line = lines.next() => match line {
                Ok(Some((line, length))) => match parse_line(line, length) {
                    Ok(message) => state.receive(message).await,
                    Err(why) => state.log(why),
                },
                Ok(None) => return Ok(()),
                Err(error) => {
                    state.log(format!("the input cannot be read: {error}"));
                    return Ok(());
                }
            },
            // `biased` means that this branch runs only if no input is ready.
            () = buffer.wait_nonempty() => buffer.write(output)?,
        }

        // Even under a flood of input, write the output and let other tasks run.
        coop::consume_budget().await;
        if buffer.is_full() || !coop::has_budget_remaining() {
            buffer.write(output)?;
        }
    }
}

/// Parses a line of input, which had `length` bytes before any truncation. The error is a line for the log.
fn parse_line(line: &[u8], length: usize) -> Result<Message, String> {
    if length > LONGEST_LINE {
        let line = excerpt_of(line, length);
        // The workbench parses this line.
        return Err(format!("this line is not a message (longer than 16 MiB): {line}"));
    }
    Message::parse(line).map_err(|error| error.text)
}

/// Lets the node finish its open requests after the input has ended, and writes what it still sends.
async fn write_last_output(
    state: NodeState,
    buffer: &OutputBuffer,
    output: &mut impl Write,
) -> io::Result<()> {
    let mut finish = pin!(state.finish());
    loop {
        tokio::select! {
            biased;
            () = &mut finish => return buffer.write(output),
            () = buffer.wait_nonempty() => buffer.write(output)?,
        }
    }
}

#[derive(Default)]
struct OutputBuffer {
    lines: Mutex<Vec<u8>>,
    added: Notify,
}

impl OutputBuffer {
    fn push(&self, message: &Message) {
        message.write_line(&mut self.lines.lock()).expect("strings can be serialised");
        self.added.notify_one();
    }

    async fn wait_nonempty(&self) {
        while self.lines.lock().is_empty() {
            self.added.notified().await;
        }
    }

    fn is_full(&self) -> bool {
        self.lines.lock().len() >= BATCH
    }

    fn write(&self, output: &mut impl Write) -> io::Result<()> {
        let mut lines = self.lines.lock();
        output.write_all(&lines)?;
        lines.clear();
        output.flush()
    }
}

/// Writes a line to stderr. A closed stderr does not end the node.
fn log(line: &str) {
    let _ = writeln!(io::stderr(), "{line}");
}
