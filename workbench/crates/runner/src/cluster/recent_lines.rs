//! The last lines of a stream, to show if something goes wrong.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use common::{Mutex, excerpt_of};
use tokio::time::Instant;

use super::backtrace;

/// The last 32 lines of a node's stdout or stderr (as many as Maelstrom shows), plus any unfinished
/// line. Clones share the same buffer.
#[derive(Debug, Clone, Default)]
pub struct RecentLines(Arc<Mutex<Recent>>);

#[derive(Debug, Default)]
struct Recent {
    lines: VecDeque<String>,
    /// The start of the unfinished line.
    pending: Vec<u8>,
    /// The full length of the unfinished line.
    pending_bytes: usize,
    /// When the unfinished line started.
    pending_since: Option<Instant>,
}

/// Output that hasn't been terminated by a newline.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pending {
    /// Its length in bytes.
    pub bytes: usize,
    /// The text, truncated.
    pub text: String,
}

impl RecentLines {
    const MAX_LINES: usize = 32;

    /// The buffer is longer, because an error message may be followed by a long backtrace.
    const MAX_BUFFERED_LINES: usize = 512;

    /// How much of an unfinished line is kept. This is enough for an excerpt.
    const MAX_PENDING_BYTES: usize = 1024;

    /// Adds a line that the caller has truncated. Drops the oldest line if the buffer is full.
    pub fn push(&self, line: String) {
        let mut recent = self.0.lock();
        if recent.lines.len() == RecentLines::MAX_BUFFERED_LINES {
            recent.lines.pop_front();
        }
        recent.lines.push_back(line);
    }

    /// Updates the unfinished line with the stream's next bytes. An empty slice marks the end of the stream, which also
    /// ends the line.
    pub fn watch(&self, bytes: &[u8]) {
        let mut recent = self.0.lock();
        if bytes.is_empty() {
            recent.pending_bytes = 0;
        }
        let rest = match bytes.iter().rposition(|&byte| byte == b'\n') {
            Some(newline) => {
                recent.pending.clear();
                recent.pending_bytes = 0;
                &bytes[newline + 1..]
            }
            None => bytes,
        };
        if recent.pending_bytes == 0 {
            recent.pending_since = (!rest.is_empty()).then(Instant::now);
        }
        let remaining = RecentLines::MAX_PENDING_BYTES - recent.pending.len();
        recent.pending.extend_from_slice(&rest[..rest.len().min(remaining)]);
        recent.pending_bytes += rest.len();
    }

    /// The lines, oldest first. A backtrace is abridged, and never loses its error message.
    pub fn lines(&self) -> Vec<String> {
        backtrace::tail(self.0.lock().lines.iter().cloned().collect(), RecentLines::MAX_LINES)
    }

    /// The unfinished line, if any.
    pub fn pending(&self) -> Option<Pending> {
        let recent = self.0.lock();
        let bytes = recent.pending_bytes;
        (bytes > 0).then(|| Pending { bytes, text: excerpt_of(&recent.pending, bytes) })
    }

    /// The unfinished line, if it has waited too long for its newline. A short wait is normal,
    /// because many programs write a line in several pieces.
    pub(super) fn overdue(&self) -> Option<Pending> {
        const PATIENCE: Duration = Duration::from_millis(500);
        let since = self.0.lock().pending_since?;
        self.pending().filter(|_| since.elapsed() >= PATIENCE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unfinished_line_is_pending_until_its_newline_or_the_end_of_the_stream() {
        let recent_lines = RecentLines::default();
        assert_eq!(recent_lines.pending(), None);
        recent_lines.watch(b"first\nsec");
        recent_lines.watch(b"ond");
        assert_eq!(recent_lines.pending(), Some(Pending { bytes: 6, text: "second".into() }));
        recent_lines.watch(b"\n");
        assert_eq!(recent_lines.pending(), None);
        recent_lines.watch(&[b'x'; 5000]);
        let text = format!("{}… (5000 bytes)", "x".repeat(200));
        assert_eq!(recent_lines.pending(), Some(Pending { bytes: 5000, text }));
        recent_lines.watch(b"");
        assert_eq!(recent_lines.pending(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_line_that_has_just_started_is_not_overdue() {
        let recent_lines = RecentLines::default();
        recent_lines.watch(b"fir");
        assert_eq!(recent_lines.overdue(), None);
        tokio::time::advance(Duration::from_secs(1)).await;
        recent_lines.watch(b"st");
        assert_eq!(recent_lines.overdue(), Some(Pending { bytes: 5, text: "first".into() }));
        recent_lines.watch(b"\nsec");
        assert_eq!(recent_lines.overdue(), None);
    }
}
