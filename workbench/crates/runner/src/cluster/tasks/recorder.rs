//! Records the activity or state of simulated nodes, if recording is enabled.

use std::sync::{Arc, OnceLock};

use common::Mutex;

/// A log that all nodes of a run share. Until `start` is called, it does nothing and takes no lock.
pub struct Recorder<L>(Arc<OnceLock<Mutex<L>>>);

impl<L> Recorder<L> {
    pub fn start(&self, log: L) {
        self.0.get_or_init(|| Mutex::new(log));
    }

    /// Calls `action` with the log, if recording has started.
    pub fn with<T>(&self, action: impl FnOnce(&mut L) -> T) -> Option<T> {
        self.0.get().map(|log| action(&mut log.lock()))
    }
}

impl<L> Clone for Recorder<L> {
    fn clone(&self) -> Recorder<L> {
        Recorder(self.0.clone())
    }
}

impl<L> Default for Recorder<L> {
    fn default() -> Recorder<L> {
        Recorder(Arc::default())
    }
}
