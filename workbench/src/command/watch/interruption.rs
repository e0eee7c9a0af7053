//! Handles Ctrl-C during a *round*: the work that `watch` does after each change. If the round is shrinking a failure,
//! it still shows the smallest failing run that it has found.

use std::cell::Cell;

use tokio::sync::Notify;

/// Forwards Ctrl-C to a round that is shrinking.
#[derive(Debug, Default)]
pub struct Interruption {
    is_shrinking: Cell<bool>,
    is_requested: Cell<bool>,
    notify: Notify,
}

impl Interruption {
    /// Asks the round to end. Returns true if the round is shrinking, in which case the caller should await its result.
    pub fn request(&self) -> bool {
        self.is_requested.set(true);
        self.notify.notify_one();
        self.is_shrinking.get()
    }

    pub fn is_requested(&self) -> bool {
        self.is_requested.get()
    }

    pub fn set_shrinking(&self, is_shrinking: bool) {
        self.is_shrinking.set(is_shrinking);
    }

    pub async fn requested(&self) {
        self.notify.notified().await;
    }
}
