//! The latest lines that nodes have printed, for a run that leaves no record: a stalled simulation, or a rule test.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::{env, fs, thread};

use common::Mutex;
use world::record::activity::{append_continuation, is_continuation, without_colours};
use world::text::escape_control;
use world::time::Time;

use super::is_intercepted;

type Listener = Box<dyn Fn(usize, &[u8])>;

thread_local! {
    static LISTENER: RefCell<Option<Listener>> = const { RefCell::new(None) };
}

/// Passes everything that a node on this thread prints to `listener`, with the node's index.
pub(crate) fn on_print(listener: impl Fn(usize, &[u8]) + 'static) {
    LISTENER.set(Some(Box::new(listener)));
}

/// Passes a node's output to this thread's listener.
///
/// Interception is suspended, because the listener takes a lock. If a node's stack overflowed there, and Rust's message
/// about that were intercepted, the listener would wait for its own lock.
pub(crate) fn note_print(node: usize, bytes: &[u8]) {
    let _ = intercept::suspended(|| {
        LISTENER.try_with(|listener| listener.borrow().as_ref().map(|call| call(node, bytes)))
    });
}

/// Calls `simulate` so that the nodes' prints reach the simulation, and not the test harness, which knows no nodes.
pub fn without_test_capture<T: Send>(simulate: impl FnOnce() -> T + Send) -> T {
    if is_intercepted() { intercept::threads::without_capture(simulate) } else { simulate() }
}

/// The file for the logs of the current test, relative to its workspace, so that the name is the same on every machine.
pub fn test_log_name() -> PathBuf {
    let package = env::var("CARGO_PKG_NAME").unwrap_or_default();
    let test = thread::current().name().unwrap_or("test").replace("::", "-");
    Path::new("target/logs").join(package).join(format!("{test}.txt"))
}

/// The whole path of [`test_log_name`]. Creates its folder.
pub fn test_log_file() -> PathBuf {
    // Cargo starts a test in its package's folder.
    let package = env::current_dir().unwrap_or_default();
    let root = package.ancestors().find(|folder| folder.join("Cargo.lock").exists());
    let file = root.unwrap_or(&package).join(test_log_name());
    if let Some(folder) = file.parent() {
        let _ = fs::create_dir_all(folder);
    }
    file
}

/// Adding text never allocates, because a node may print when memory has run out.
pub struct RecentPrints(Mutex<Ring>);

struct Ring {
    bytes: VecDeque<u8>,
    has_overflowed: bool,
}

impl RecentPrints {
    /// Creates a buffer that keeps the last `bytes` bytes.
    pub fn with_capacity(bytes: usize) -> RecentPrints {
        RecentPrints(Mutex::new(Ring {
            bytes: VecDeque::with_capacity(bytes),
            has_overflowed: false,
        }))
    }

    /// `text` may be any part of a line, or several lines. There is no `time` during set-up.
    pub fn add(&self, time: Option<Time>, node: &str, text: &[u8]) {
        let mut ring = self.0.lock();
        for part in text.split_inclusive(|byte| *byte == b'\n') {
            if ring.bytes.back().is_none_or(|last| *last == b'\n') {
                let _ = match time {
                    Some(time) => write!(ring, "{:10.3} s  {node} logs: ", time.seconds()),
                    None => write!(ring, "{:>12}  {node} logs: ", "set-up"),
                };
            }
            let _ = ring.write_all(part);
        }
    }

    /// Removes and returns the lines, such as `2.392 s  n1 logs: retrying`, oldest first. A `dbg!` is one line.
    pub fn take_lines(&self) -> Vec<String> {
        let mut ring = self.0.lock();
        let incomplete = usize::from(std::mem::take(&mut ring.has_overflowed));
        let bytes: Vec<u8> = ring.bytes.drain(..).collect();
        let plain = without_colours(&bytes);
        let text = String::from_utf8_lossy(&plain);
        let mut lines: Vec<String> = vec![];
        for line in text.lines().skip(incomplete).map(escape_control) {
            let (origin, printed) = line.split_once(" logs: ").unwrap_or(("", &line));
            match lines.last_mut() {
                Some(last) if last.starts_with(origin) && is_continuation(printed) => {
                    append_continuation(last, printed);
                }
                _ => lines.push(line.into_owned()),
            }
        }
        lines
    }
}

impl Write for Ring {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let length = bytes.len().min(self.bytes.capacity());
        let excess = (self.bytes.len() + length).saturating_sub(self.bytes.capacity());
        self.has_overflowed |= excess > 0;
        self.bytes.drain(..excess);
        self.bytes.extend(&bytes[..length]);
        Ok(length)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_of_one_value_are_joined() {
        let prints = RecentPrints::with_capacity(500);
        prints.add(None, "n0", b"plan = [\n    1,\n]\n");
        prints.add(None, "n1", b"  alone\n");
        assert_eq!(
            prints.take_lines(),
            ["      set-up  n0 logs: plan = [ 1, ]", "      set-up  n1 logs:   alone"]
        );
    }

    #[test]
    fn only_the_last_whole_lines_are_kept() {
        let prints = RecentPrints::with_capacity(80);
        prints.add(None, "n0", b"first\nsecond\n");
        for part in ["th", "ird"] {
            prints.add(Some(Time::from_millis(2392)), "n1", part.as_bytes());
        }
        assert_eq!(
            prints.take_lines(),
            ["      set-up  n0 logs: second", "     2.392 s  n1 logs: third"]
        );
    }
}
