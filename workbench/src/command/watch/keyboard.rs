//! Listens for keys in the terminal. It reads whole lines, so the terminal's mode never has to be changed or restored.

use std::io::{self, Stdin};
use std::thread;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::process::getpgrp;
use rustix::termios::tcgetpgrp;
use world::error::Error;

/// How often to check whether this process has returned from the background to the foreground.
const FOREGROUND_POLL: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Copy)]
pub enum Key {
    /// `h`, followed by Enter.
    Hint,
    /// Enter, after anything else.
    Enter,
}

/// Calls `pressed` whenever somebody ends a line. Stdin must be a terminal.
///
/// Fails if a thread cannot be started.
pub fn on_key(pressed: impl Fn(Key) + Send + 'static) -> Result<(), Error> {
    let stdin = io::stdin();
    let read = move || {
        while let Some(line) = wait_for_line(&stdin) {
            pressed(if line.trim().eq_ignore_ascii_case("h") { Key::Hint } else { Key::Enter });
        }
    };
    let started = thread::Builder::new().name("keyboard".into()).spawn(read);
    started.map_err(Error::system("read from the terminal"))?;
    Ok(())
}

/// Waits for a line. Returns `None` at the end of the input.
fn wait_for_line(stdin: &Stdin) -> Option<String> {
    loop {
        let _ = poll(&mut [PollFd::new(stdin, PollFlags::IN)], None);
        // Reading from the terminal in the background would suspend this process.
        if tcgetpgrp(stdin).is_ok_and(|foreground| foreground != getpgrp()) {
            thread::sleep(FOREGROUND_POLL);
            continue;
        }
        let mut line = String::new();
        let length = stdin.read_line(&mut line).ok()?;
        return (length > 0).then_some(line);
    }
}
