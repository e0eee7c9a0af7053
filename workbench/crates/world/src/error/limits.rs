//! The errors of nodes that exceed a limit: storms and runaways.

use std::fmt;

use super::moment::Moment;
use crate::text::{truncate, wrap};

/// A runaway shows so few messages and log lines that its whole error fits on a small screen.
const MAX_LINES: usize = 4;
const MAX_LINE_CHARS: usize = 77;

/// The nodes sent far more messages than the workload can explain.
#[derive(Debug)]
pub struct Storm {
    /// How many messages there were.
    pub count: StormCount,
    /// When the run was stopped.
    pub when: Moment,
    /// Describes the messages' sizes. It completes the sentence "The messages had …".
    pub sizes: String,
    /// The causes that fit the traffic, as sentences.
    pub causes: Option<String>,
    /// Some of the messages, one per line.
    pub sample: Vec<String>,
}

/// The limit that a storm has exceeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StormCount {
    /// More than this many messages in one instant.
    AtOnce(u64),
    /// More than this many messages in the whole run.
    InTotal(u64),
    /// More than this many bytes in flight.
    BytesInFlight(usize),
}

/// The nodes hang, or have exceeded a limit on memory, traffic or processor time. Such a run is too expensive to repeat.
#[derive(Debug, Default)]
pub struct Runaway {
    /// The node, if it is known.
    pub node: Option<String>,
    /// When the run was stopped, if it had started.
    pub when: Option<Moment>,
    /// One line that says what ran away. A sweep's summary shows only this.
    pub what: String,
    /// Sentences with the figures, and the causes that fit them.
    pub details: String,
    /// What the nodes have printed, oldest first.
    pub logs: Vec<String>,
    /// The last delivered messages, oldest first.
    pub last_messages: Vec<String>,
}

impl Runaway {
    /// A runaway without its time, logs and messages. The code that stops the run adds those.
    pub fn new(node: Option<&str>, what: String, details: String) -> Runaway {
        Runaway { node: node.map(str::to_owned), what, details, ..Runaway::default() }
    }
}

impl fmt::Display for Storm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Storm { count, when, sizes, causes, sample } = self;
        write!(f, "a storm of messages: {count}\n\nSome of the messages in flight:")?;
        sample.iter().try_for_each(|message| write!(f, "\n  {message}"))?;

        let causes = causes.as_deref().unwrap_or_default();
        let figures = format!(
            "This happened {when}. The messages had {sizes}. Maelstrom has no such limit. {causes}"
        );
        write!(f, "\n\n{}", wrap("", "", &figures).trim_end())
    }
}

impl fmt::Display for StormCount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StormCount::AtOnce(max) => {
                write!(f, "more than {max} were sent without virtual time advancing")
            }
            StormCount::InTotal(max) => write!(f, "more than {max} in all"),
            StormCount::BytesInFlight(max) => write!(f, "more than {} MiB in flight", max >> 20),
        }
    }
}

impl fmt::Display for Runaway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Runaway { node, when, what, details, logs, last_messages } = self;
        let details = match (when, node) {
            (Some(when), Some(node)) => format!("This happened {when}, at {node}. {details}"),
            (Some(when), None) => format!("This happened {when}. {details}"),
            (None, _) => details.clone(),
        };
        write!(f, "{what}\n\n{}", wrap("", "", &details).trim_end())?;
        write_last(f, "The last log lines", "", logs)?;
        write_last(f, "The last messages delivered", "  ", last_messages)
    }
}

fn write_last(
    f: &mut fmt::Formatter<'_>,
    heading: &str,
    indent: &str,
    lines: &[String],
) -> fmt::Result {
    if !lines.is_empty() {
        write!(f, "\n\n{heading}:")?;
    }
    let last = &lines[lines.len().saturating_sub(MAX_LINES)..];
    last.iter().try_for_each(|line| write!(f, "\n{indent}{}", truncate(line, MAX_LINE_CHARS)))
}
