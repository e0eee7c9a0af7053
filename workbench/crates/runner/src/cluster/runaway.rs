//! The error for a *runaway*: nodes that hang, or that exceed a limit on memory, traffic or processor time.

use std::time::Duration;

use world::error::Error;
use world::text::{truncate, wrap};

use super::failure;

/// So few messages are shown that the whole error fits on a small screen.
const MAX_MESSAGES: usize = 4;
const MAX_MESSAGE_CHARS: usize = 77;

pub(crate) struct Runaway {
    pub node: Option<String>,
    /// One line that says what ran away. A sweep's summary shows only this.
    pub what: String,
    /// Sentences with the figures, and the causes that fit them.
    pub details: String,
    /// For how long the run made little or no progress.
    pub stalled_for: Duration,
    /// What the nodes have printed, oldest first.
    pub logs: Vec<String>,
}

impl Runaway {
    pub fn new(node: Option<&str>, what: String, details: String) -> Runaway {
        Runaway {
            node: node.map(str::to_owned),
            what,
            details,
            stalled_for: Duration::ZERO,
            logs: vec![],
        }
    }

    /// `when` is a phrase such as `during set-up`, and `delivered` has the last messages, oldest first.
    pub fn into_error(self, when: Option<String>, delivered: &[String]) -> Error {
        let Runaway { node, what, mut details, stalled_for, logs } = self;
        if let Some(when) = when {
            details = format!("{} {details}", failure::happened(&when, node.as_deref()));
        }
        let mut details = wrap("", "", &details);
        if !logs.is_empty() {
            details += "\nThe last log lines:\n";
        }
        for line in &logs[logs.len().saturating_sub(MAX_MESSAGES)..] {
            details += &format!("{}\n", truncate(line, MAX_MESSAGE_CHARS));
        }
        let last = &delivered[delivered.len().saturating_sub(MAX_MESSAGES)..];
        let messages = last.iter().map(|message| truncate(message, MAX_MESSAGE_CHARS)).collect();
        Error::stalled(node, stalled_for.as_secs(), &what, details.trim_end(), messages)
    }
}

/// Formats a size, as in `70 bytes`, `12 kB` or `1.5 MB`.
pub(crate) fn size(bytes: u64) -> String {
    match bytes {
        0..10_000 => format!("{bytes} bytes"),
        10_000..1_000_000 => format!("{} kB", bytes / 1_000),
        1_000_000..100_000_000 => format!("{:.1} MB", bytes as f64 / 1e6),
        _ => format!("{} MB", bytes / 1_000_000),
    }
}
