//! Reserves stdout for the workbench. The simulation intercepts most of what its servers print, but not on every
//! platform, and not from threads. In a sweep, that output would bury the results, or corrupt the output that another
//! program parses.

use std::fs::File;
use std::io::{self, Write};
use std::os::fd::AsFd;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use runner::console::print_to;
use runner::system::mute_stderr;
use rustix::stdio::dup2_stdout;
use world::error::Error;

/// While this value exists, anything that simulated servers print to stdout or stderr is discarded.
#[derive(Debug)]
pub struct OwnStdout(File);

impl OwnStdout {
    /// Redirects the servers' output to `/dev/null`.
    ///
    /// Fails if stdout can't be duplicated or redirected.
    pub fn take() -> Result<OwnStdout, Error> {
        let take = || {
            let stdout = io::stdout().as_fd().try_clone_to_owned()?;
            dup2_stdout(File::options().write(true).open("/dev/null")?)?;
            mute_stderr(true);
            io::Result::Ok(OwnStdout(stdout.into()))
        };
        take().map_err(Error::system("redirect stdout"))
    }

    /// Prints text without colours, as [`print`](runner::console::print) does.
    pub fn print(&self, text: &str) -> Result<(), Error> {
        print_to(&self.0, text)
    }

    /// The real stdout.
    pub fn file(&self) -> &File {
        &self.0
    }
}

impl Drop for OwnStdout {
    fn drop(&mut self) {
        // Flush while stdout is still `/dev/null`, to discard any unfinished line that a server printed.
        // A node that hangs inside `println!` holds stdout's lock forever, so don't wait long.
        let (sender, flushed) = mpsc::channel();
        let _ = thread::Builder::new().spawn(move || sender.send(io::stdout().flush()));
        let _ = flushed.recv_timeout(Duration::from_secs(1));
        let _ = dup2_stdout(&self.0);
        mute_stderr(false);
    }
}
