//! Listens for the Enter key in the terminal.

use std::io::{self, Stdin};
use std::thread;
use std::time::Duration;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::process::getpgrp;
use rustix::termios::tcgetpgrp;
use world::error::Error;

/// How often to check whether this process has returned from the background to the foreground.
const FOREGROUND_POLL: Duration = Duration::from_secs(1);

/// Calls `pressed` whenever somebody presses Enter. Stdin must be a terminal.
///
/// Fails if a thread cannot be started.
pub fn on_enter(pressed: impl Fn() + Send + 'static) -> Result<(), Error> {
    let stdin = io::stdin();
    let read = move || {
        while wait_for_line(&stdin) {
            pressed();
        }
    };
    let started = thread::Builder::new().name("enter".into()).spawn(read);
    started.map_err(Error::system("read from the terminal"))?;
    Ok(())
}

/// Waits for a line. Returns false at the end of the input.
fn wait_for_line(stdin: &Stdin) -> bool {
    loop {
        let _ = poll(&mut [PollFd::new(stdin, PollFlags::IN)], None);
        // Reading from the terminal in the background would suspend this process.
        if tcgetpgrp(stdin).is_ok_and(|foreground| foreground != getpgrp()) {
            thread::sleep(FOREGROUND_POLL);
            continue;
        }
        return stdin.read_line(&mut String::new()).is_ok_and(|length| length > 0);
    }
}
