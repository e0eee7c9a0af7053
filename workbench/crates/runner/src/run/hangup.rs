//! Makes sure that a command gets `SIGHUP` when its terminal closes.
//!
//! The kernel signals only the session leader, and the foreground processes once that leader has exited. An interactive
//! shell forwards the signal to its jobs. But in `tmux new 'make watch'`, the leader is make, which only waits for us.

use std::fs::File;
use std::sync::Once;
use std::thread;

use rustix::event::{PollFd, PollFlags, poll};
use rustix::io::retry_on_intr;
use rustix::process::{Signal, getpgrp, getpid, getsid, kill_process};

/// Sends this process `SIGHUP` when its terminal closes. Does nothing in a shell's job, which may have been disowned.
pub fn forward_hangup() {
    static STARTED: Once = Once::new();
    STARTED.call_once(|| {
        let is_in_leaders_group = getsid(None) == Ok(getpgrp());
        if is_in_leaders_group && let Ok(terminal) = File::open("/dev/tty") {
            // If the thread can't start, the command still works.
            let _ = thread::Builder::new().name("hangup".into()).spawn(move || forward(&terminal));
        }
    });
}

fn forward(terminal: &File) {
    let mut watched = [PollFd::new(terminal, PollFlags::HUP)];
    let _ = retry_on_intr(|| poll(&mut watched, None));
    if watched[0].revents().contains(PollFlags::HUP) {
        let _ = kill_process(getpid(), Signal::HUP);
    }
}
