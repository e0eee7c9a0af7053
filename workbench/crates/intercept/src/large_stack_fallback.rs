//! Replaces `large_stack.rs` on a platform whose C library can't switch stacks.

/// Calls `work` on the current stack.
pub fn on_large_stack(work: &mut dyn FnMut()) {
    work();
}
