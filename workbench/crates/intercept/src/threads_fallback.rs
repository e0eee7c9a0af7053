//! Replaces `threads.rs` on a platform without threads.

/// Calls `work`.
pub fn without_capture<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    work()
}
