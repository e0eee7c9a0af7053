//! Turns signals such as Ctrl-C into requests to stop the run early.

use std::future::pending;
use std::process::Command;
use std::{io, thread};

use tokio::runtime::Builder;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use world::error::Error;

use super::ctrl_c::CtrlC;
use super::hangup::forward_hangup;

impl CtrlC {
    /// Listens for `SIGINT` (Ctrl-C), `SIGTERM` and, except under `nohup`, `SIGHUP`.
    ///
    /// Fails if the signal handlers can't be installed.
    pub fn of_process() -> Result<CtrlC, Error> {
        CtrlC::listen().map_err(Error::system("listen for Ctrl-C"))
    }

    fn listen() -> io::Result<CtrlC> {
        // Use a separate runtime, because a simulation's runtime has a paused clock.
        let runtime = Builder::new_current_thread().enable_io().build()?;
        let listening = runtime.enter();
        let (sender, requests) = mpsc::channel(1);
        let hangup = (!ignores_hangup()).then(SignalKind::hangup);
        for kind in [SignalKind::interrupt(), SignalKind::terminate()].into_iter().chain(hangup) {
            let (mut signal, sender) = (signal(kind)?, sender.clone());
            runtime.spawn(async move {
                while signal.recv().await.is_some() {
                    // One pending request is enough.
                    let _ = sender.try_send(());
                }
            });
        }
        drop(listening);
        forward_hangup();
        let listen = move || runtime.block_on(pending::<()>());
        thread::Builder::new().name("signals".into()).spawn(listen)?;
        Ok(CtrlC(Some(requests)))
    }
}

/// Whether this process ignores `SIGHUP`. A child process inherits that setting. So we start a shell that sends itself
/// `SIGHUP`, and check whether the shell survives.
fn ignores_hangup() -> bool {
    let child = Command::new("/bin/sh").args(["-c", "kill -HUP $$"]).status();
    child.is_ok_and(|status| status.success())
}
