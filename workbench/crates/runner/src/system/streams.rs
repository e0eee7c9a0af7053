//! Collects what a simulated node writes to stdout and stderr, so that the text is attributed to the node, as in a real
//! run.

use std::cell::{Cell, RefCell};

/// A buffer's initial capacity. We allocate it in advance, because a node may write at a time when we can't allocate:
/// in a signal handler, or when memory has run out.
const RESERVED_BYTES: usize = 4 * 1024;

/// The most that a node may write to a stream between two calls of [`take_lines`]. The rest is dropped.
const MAX_BYTES: usize = 16 * 1024 * 1024;

/// One of a node's output streams.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stream {
    Stdout,
    Stderr,
}

thread_local! {
    /// The bytes of each stream.
    static WRITTEN: RefCell<[Vec<u8>; 2]> = const { RefCell::new([vec![], vec![]]) };
    /// Whether `WRITTEN` has any bytes. Checking this flag after every poll is cheaper than borrowing `WRITTEN`.
    static HAS_BYTES: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn reset() {
    WRITTEN.set([(); 2].map(|()| Vec::with_capacity(RESERVED_BYTES)));
    HAS_BYTES.set(false);
}

pub(super) fn push(stream: Stream, bytes: &[u8]) {
    HAS_BYTES.set(true);
    WRITTEN.with_borrow_mut(|written| {
        let written = &mut written[stream as usize];
        written.extend_from_slice(&bytes[..bytes.len().min(MAX_BYTES - written.len())]);
    });
}

/// Calls `take` with each line that the current node has written since the last call.
pub(crate) fn take_lines(mut take: impl FnMut(Stream, &str)) {
    if !HAS_BYTES.replace(false) {
        return;
    }
    for stream in [Stream::Stdout, Stream::Stderr] {
        let text = WRITTEN.with_borrow_mut(|written| {
            let text = String::from_utf8_lossy(&written[stream as usize]).into_owned();
            written[stream as usize].clear();
            text
        });
        text.lines().for_each(|line| take(stream, line));
    }
}
