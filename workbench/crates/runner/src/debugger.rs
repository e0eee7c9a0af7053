//! Lets `make debug` follow the only simulation of its process, step by step. A *step* is one poll of a node's task.

use std::sync::OnceLock;

#[cfg(unix)]
pub use intercept::threads::{set_name as set_thread_name, workbench_stop};
use world::time::Time;

/// A step that is about to start, or the time between two steps.
#[derive(Debug, Clone, Copy)]
pub struct NodeStep {
    /// `None` between steps, when only the workbench and tasks from `tokio::spawn` run.
    pub node: Option<usize>,
    /// The milliseconds since the start of set-up.
    pub clock: u64,
    /// The time that a story shows. It isn't known during set-up.
    pub time: Option<Time>,
}

type StepListener = Box<dyn Fn(NodeStep) + Send + Sync>;

pub(crate) static LISTENER: OnceLock<StepListener> = OnceLock::new();
static EXPECTS_STALL: OnceLock<bool> = OnceLock::new();

/// Calls `listener` whenever the running node or the time changes, in all later simulations.
pub fn on_step(listener: impl Fn(NodeStep) + Send + Sync + 'static) {
    LISTENER.get_or_init(|| Box::new(listener));
}

/// Declares that a debugger is attached: no limit on time ends a run, and logs are printed at once. If the run is known to
/// stall, it stops in the debugger when it does.
pub fn attach(expects_stall: bool) {
    EXPECTS_STALL.get_or_init(|| expects_stall);
}

pub(crate) fn is_attached() -> bool {
    EXPECTS_STALL.get().is_some()
}

pub(crate) fn expects_stall() -> bool {
    EXPECTS_STALL.get() == Some(&true)
}
