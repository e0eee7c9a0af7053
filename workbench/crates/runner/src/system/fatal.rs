//! If a simulated node aborts or exits, the whole program ends. This module tells the user what happened.
//!
//! On a stack overflow or a failed allocation, Rust prints a message to stderr and aborts without a panic. That message
//! would be lost: a node's stderr is redirected to its log, which isn't written after an abort. So this module keeps
//! the last stderr output, and prints it when the program ends. This code never allocates or takes a lock, because it
//! can be called from a signal handler, or after memory has run out.

use std::fmt::Arguments;
use std::fs::File;
use std::io::Write;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use rustix::fd::AsFd;

const KEPT_BYTES: usize = 1024;
const SUBJECT: &str = "A simulated node";
const BEFORE_SEED: &str = "The seed was ";
const IN_TRIAL: &str = "This happened in a trial of the server, before the run.";
const AFTER_DROP: &str = "\nNo verdict. A simulation drops a node after a kill and after the run, but a real\n\
                          run doesn't depend on Drop. Change that Drop, or use `make run`.\n";

static ABORT_RECORD: OnceLock<File> = OnceLock::new();

/// If a node ends this process, writes a sentence about that to `file`. A command stores at most one run or sweep, so
/// later calls have no effect.
pub fn record_abort_in(file: File) {
    ABORT_RECORD.get_or_init(|| file);
}

/// The seed of the run that ended another process, according to that process's stderr.
///
/// A trial has no seed. It sends ordinary requests, so the run with `first_seed` probably ends in the same way.
pub fn fatal_seed(stderr: &str, first_seed: u64) -> Option<u64> {
    if stderr.contains(IN_TRIAL) {
        return Some(first_seed);
    }
    let (_, rest) = stderr.rsplit_once(BEFORE_SEED)?;
    rest.split_once('.')?.0.parse().ok()
}

/// Finds the sentence that says how a node has ended another process, in that process's stderr. Returns the text before
/// the sentence, and the sentence.
pub fn fatal_sentence(stderr: &str) -> Option<(&str, &str)> {
    let (before, rest) = stderr.split_at(stderr.rfind(SUBJECT)?);
    Some((before, rest.lines().next()?))
}

/// What a simulation is for.
#[derive(Clone, Copy)]
pub enum Purpose {
    /// A run with this seed.
    Run(u64),
    /// A test of the server that happens before the run, such as the test in `virtual_time::state_leak`.
    Trial,
}

/// The command that reproduces a simulation. Its text is prepared in advance, because a signal handler can't format it.
pub struct Reproduction {
    /// The command, with [`Reproduction::ANY_SEED`] in place of the seed.
    pub command: String,
    /// The seed that stands in for a trial, as in [`fatal_seed`].
    pub first_seed: u64,
}

impl Reproduction {
    /// The placeholder for the seed.
    pub const ANY_SEED: &str = "@seed@";

    pub(super) fn print(&self, purpose: Purpose) {
        let seed = match purpose {
            Purpose::Run(seed) => seed,
            Purpose::Trial => self.first_seed,
        };
        print_without_lock(b"\nTo reproduce it:\n  ");
        for (index, part) in self.command.split(Reproduction::ANY_SEED).enumerate() {
            if index > 0 {
                print_short(format_args!("{seed}"));
            }
            print_without_lock(part.as_bytes());
        }
        print_without_lock(b"\n");
    }
}

/// The last bytes of the nodes' stderr output, which was intercepted instead of printed.
pub struct DiscardedStderr {
    bytes: [u8; KEPT_BYTES],
    length: usize,
    is_cut: bool,
    /// Whether a backtrace has started. Backtraces aren't kept, as they would push the error message out of the buffer.
    is_in_backtrace: bool,
}

impl DiscardedStderr {
    pub const EMPTY: DiscardedStderr = DiscardedStderr {
        bytes: [0; KEPT_BYTES],
        length: 0,
        is_cut: false,
        is_in_backtrace: false,
    };

    pub fn push(&mut self, bytes: &[u8]) {
        self.is_in_backtrace |= bytes.starts_with(b"stack backtrace:");
        if self.is_in_backtrace {
            return;
        }
        self.is_cut |= self.length + bytes.len() > KEPT_BYTES;
        let new = &bytes[bytes.len().saturating_sub(KEPT_BYTES)..];
        let old = self.length.min(KEPT_BYTES - new.len());
        self.bytes.copy_within(self.length - old..self.length, 0);
        self.length = old + new.len();
        self.bytes[old..self.length].copy_from_slice(new);
    }

    /// Prints the kept text, followed by a message that starts with "A simulated node {what}".
    pub fn print_with(&self, purpose: Purpose, what: Arguments) {
        if let Some(file) = ABORT_RECORD.get() {
            write_short(file, format_args!("{SUBJECT} {what}.\n"));
        }
        self.print();
        print_short(format_args!(
            "\n{SUBJECT} {what}, which ends every simulation.\n\nThe run failed. "
        ));
        match purpose {
            Purpose::Run(seed) => print_short(format_args!("{BEFORE_SEED}{seed}.\n")),
            Purpose::Trial => print_short(format_args!("{IN_TRIAL}\n")),
        }
    }

    /// Like [`Self::print_with`], but a destructor has ended the program. That proves no fault.
    pub fn print_for_drop(&self, what: Arguments) {
        self.print();
        print_short(format_args!("\nA server's Drop {what}, which ends every simulation.\n"));
        print_without_lock(AFTER_DROP.as_bytes());
    }

    /// Prints the kept text.
    pub fn print(&self) {
        let start = if self.is_cut { "\nThe end of the nodes' stderr output:\n…" } else { "\n" };
        print_without_lock(start.as_bytes());
        print_without_lock(&self.bytes[..self.length]);
    }
}

/// In a sweep, several threads can end the process at once. This lets only the first continue, so that their messages don't
/// mix, and none is cut short.
pub(super) fn wait_for_turn() {
    static IS_ENDING: AtomicBool = AtomicBool::new(false);
    if IS_ENDING.swap(true, Ordering::Relaxed) {
        // The limit matters only if the first thread is stuck, or is this thread.
        std::thread::sleep(Duration::from_secs(2));
    }
}

/// Prints a line or two without allocating.
fn print_short(text: Arguments) {
    write_short(rustix::stdio::stderr(), text);
}

fn write_short(file: impl AsFd, text: Arguments) {
    let mut buffer = [0; 200];
    let mut rest = &mut buffer[..];
    let _ = rest.write_fmt(text);
    let unused = rest.len();
    let _ = rustix::io::write(file, &buffer[..buffer.len() - unused]);
}

/// Writes to stderr in a way that is safe in a signal handler.
pub fn print_without_lock(text: &[u8]) {
    let _ = rustix::io::write(rustix::stdio::stderr(), text);
}
