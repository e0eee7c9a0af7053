//! Runs work on another thread, so that the command can still react to Ctrl-C.
//!
//! A simulated run can't be interrupted, and may take minutes. After Ctrl-C, the command stops waiting for the run's
//! thread, which keeps running until the process exits.

use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use common::Mutex;
use runner::run::ctrl_c::CtrlC;
use world::error::Error;

/// How often a waiting command checks for Ctrl-C.
pub const POLL: Duration = Duration::from_millis(50);

pub struct Background<T> {
    /// Disconnects when the work ends. `poll` waits on this channel because `JoinHandle::join` has no timeout.
    running: Receiver<()>,
    thread: Option<JoinHandle<()>>,
    result: Arc<Mutex<Option<Result<T, Error>>>>,
}

impl<T: Send + 'static> Background<T> {
    pub fn start(work: impl FnOnce() -> Result<T, Error> + Send + 'static) -> Result<Self, Error> {
        let (sender, running) = channel();
        let result = Arc::new(Mutex::new(None));
        let slot = result.clone();
        // With a box, the code that starts a thread is compiled only once.
        let work: Box<dyn FnOnce() + Send> = Box::new(move || {
            let _sender = sender;
            *slot.lock() = Some(work());
        });
        let thread = thread::Builder::new().spawn(work).map_err(Error::system("start a thread"))?;
        Ok(Background { running, thread: Some(thread), result })
    }

    /// Waits up to `timeout` for the result. Panics if the work panicked, or if the result was already returned.
    pub fn poll(&mut self, timeout: Duration) -> Option<Result<T, Error>> {
        if self.running.recv_timeout(timeout) == Err(RecvTimeoutError::Timeout) {
            return None;
        }
        let thread = self.thread.take().expect("a result that has not been taken");
        thread.join().unwrap_or_else(|panic| resume_unwind(panic));
        self.result.lock().take()
    }
}

/// Remembers that Ctrl-C was pressed, so that a single press also cancels the later phases of a command.
pub struct Interrupt {
    ctrl_c: CtrlC,
    presses: usize,
}

impl Interrupt {
    pub fn of_process() -> Result<Interrupt, Error> {
        Ok(Interrupt { ctrl_c: CtrlC::of_process()?, presses: 0 })
    }

    /// Whether Ctrl-C has ever been pressed.
    pub fn is_requested(&mut self) -> bool {
        self.presses() > 0
    }

    fn presses(&mut self) -> usize {
        self.presses += usize::from(self.ctrl_c.is_pressed());
        self.presses
    }

    /// Runs `work` on another thread. Fails with [`Error::Interrupted`] as soon as Ctrl-C is pressed.
    pub fn run<T: Send + 'static>(
        &mut self,
        work: impl FnOnce() -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        self.wrap_up(false, work)
    }

    /// Like [`run`](Interrupt::run), but for the work that presents a command's result. If `is_quick` is true, the work
    /// continues after the first Ctrl-C, and only a second Ctrl-C cancels it.
    pub fn wrap_up<T: Send + 'static>(
        &mut self,
        is_quick: bool,
        work: impl FnOnce() -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let mut may_continue = || self.presses() <= usize::from(is_quick);
        if may_continue() {
            let mut work = Background::start(work)?;
            while may_continue() {
                if let Some(result) = work.poll(POLL) {
                    return result;
                }
            }
        }
        Err(Error::Interrupted)
    }
}
