//! The backtrace of a run's first panic. It is no part of the run's record, which must not depend on `RUST_BACKTRACE`.

use std::backtrace::Backtrace;
use std::sync::{Arc, OnceLock};

use common::{on_next_panic, own_frames};

/// Clones share the backtrace.
#[derive(Debug, Clone, Default)]
pub struct PanicTrace(Arc<OnceLock<Backtrace>>);

impl PanicTrace {
    /// Call this on the thread that runs the nodes.
    pub fn capture_on_this_thread(&self) {
        let first = self.0.clone();
        on_next_panic(move |backtrace| drop(first.set(backtrace)));
    }

    /// Lines with the server's own frames. There are none unless a node has panicked with backtraces enabled.
    pub fn frames(&self) -> String {
        self.0.get().map(own_frames).unwrap_or_default()
    }
}
