//! Collects what a simulated node writes to stderr, so that the text reaches the node's log, as in a real run.

use std::cell::{Cell, RefCell};

/// The buffer's initial capacity. We allocate it in advance, because a node may write at a time when we can't allocate:
/// in a signal handler, or when memory has run out.
const RESERVED_BYTES: usize = 4 * 1024;

/// The most that a node may write between two calls of [`take_stderr`]. The rest is dropped.
const MAX_BYTES: usize = 16 * 1024 * 1024;

thread_local! {
    static WRITTEN: RefCell<Vec<u8>> = const { RefCell::new(vec![]) };
    /// Whether `WRITTEN` has any bytes. Checking this flag after every poll is cheaper than borrowing `WRITTEN`.
    static HAS_BYTES: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn reset() {
    WRITTEN.set(Vec::with_capacity(RESERVED_BYTES));
    HAS_BYTES.set(false);
}

pub(super) fn push(bytes: &[u8]) {
    HAS_BYTES.set(true);
    WRITTEN.with_borrow_mut(|written| {
        written.extend_from_slice(&bytes[..bytes.len().min(MAX_BYTES - written.len())]);
    });
}

/// Calls `log` with each line that the current node has written since the last call.
pub(crate) fn take_stderr(log: impl FnMut(&str)) {
    if HAS_BYTES.replace(false) {
        let text = WRITTEN.with_borrow(|written| String::from_utf8_lossy(written).into_owned());
        WRITTEN.with_borrow_mut(Vec::clear);
        text.lines().for_each(log);
    }
}
