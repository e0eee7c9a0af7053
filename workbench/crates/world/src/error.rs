//! The errors that stop a command or a run, and their messages for the user.

use std::path::PathBuf;
use std::{fmt, io};

/// Maelstrom's exit status for a run without a verdict.
pub const NO_VERDICT: u8 = 255;

/// Maelstrom's exit status for invalid arguments.
pub const WRONG_ARGUMENTS: u8 = 254;

const PARAGRAPH_BREAK: &str = "\n\n";

/// Why a command failed or a run has no verdict. `Display` gives the message for the user.
#[derive(Debug)]
pub enum Error {
    /// A node failed: it did not start, did not answer `init`, exited, …
    Node {
        /// The node's name.
        node: String,
        /// What happened, as in "exited with status 1, 3.2 s into the run".
        what: String,
        /// The last lines that the node wrote, with the name of each stream.
        recent_output: Vec<(&'static str, Vec<String>)>,
    },
    /// An operation on a file, a folder or a process failed.
    System {
        /// What was attempted, as in "write store/latest".
        doing: String,
        /// What the operating system said.
        source: io::Error,
    },
    /// The nodes sent far more messages than the workload can explain.
    Storm {
        /// How many were sent, as in "more than 332000 in all". Paragraphs about the cause may follow.
        what: String,
        /// A sample of the messages, one per line.
        messages: Vec<String>,
    },
    /// A simulated node blocks the thread, or the nodes have exceeded a limit on their resources. Such a run is too
    /// expensive to repeat.
    Stalled {
        /// The node, if it is known.
        node: Option<String>,
        /// For how many seconds the run made little or no progress.
        seconds: u64,
        /// The last delivered messages, one per line. An explanation of several paragraphs may precede them.
        messages: Vec<String>,
    },
    /// The user asked for something invalid or unsupported. The text says why, and what to do instead.
    Asked(String),
    /// Ctrl-C, or another termination signal.
    Interrupted,
}

impl Error {
    /// Makes an error about a file or folder, as in `Error::path("write", path)`.
    pub fn path(verb: &str, path: impl Into<PathBuf>) -> impl FnOnce(io::Error) -> Error {
        let doing = format!("{verb} {}", path.into().display());
        move |source| Error::System { doing, source }
    }

    /// Makes an error about any other system call, as in `Error::system("start a thread")`.
    pub fn system(doing: &str) -> impl Fn(io::Error) -> Error + Copy {
        move |source| Error::System { doing: doing.to_owned(), source }
    }

    /// Makes an [`Error::Stalled`] that says `what` has happened, and then gives the `details`. The released variant has
    /// no field for them, so they precede the messages.
    pub fn stalled(
        node: Option<String>,
        seconds: u64,
        what: &str,
        details: &str,
        mut messages: Vec<String>,
    ) -> Error {
        messages.insert(0, format!("{what}{PARAGRAPH_BREAK}{details}"));
        Error::Stalled { node, seconds, messages }
    }

    /// Whether `text` looks like the message of an [`Error::System`]. Use this on the output of another process.
    pub fn is_system_message(text: &str) -> bool {
        let line = text.lines().next().unwrap_or_default();
        line.starts_with("could not ") && line.contains("(os error ")
    }

    /// The exit status: [`NO_VERDICT`], [`WRONG_ARGUMENTS`] or, for Ctrl-C, 130, as in shells.
    pub fn exit_status(&self) -> u8 {
        match self {
            Error::Interrupted => 130,
            Error::Asked(_) => WRONG_ARGUMENTS,
            Error::Node { .. }
            | Error::System { .. }
            | Error::Storm { .. }
            | Error::Stalled { .. } => NO_VERDICT,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Interrupted => f.write_str("interrupted"),
            Error::Asked(why) => f.write_str(why),
            Error::System { doing, source } => write!(f, "could not {doing}: {source}"),
            Error::Storm { what, messages } => write_storm(f, what, messages),
            Error::Stalled { node, seconds, messages } => match messages.split_first() {
                Some((explanation, delivered)) if explanation.contains(PARAGRAPH_BREAK) => {
                    f.write_str(explanation)?;
                    write_delivered(f, delivered)
                }
                _ => {
                    write_unexplained_stall(f, node.as_deref(), *seconds)?;
                    write_delivered(f, messages)
                }
            },
            Error::Node { node, what, recent_output } => {
                write!(f, "{node} {what}")?;
                recent_output.iter().try_for_each(|(stream, lines)| write_lines(f, stream, lines))
            }
        }
    }
}

fn write_storm(f: &mut fmt::Formatter<'_>, what: &str, messages: &[String]) -> fmt::Result {
    let (count, figures) = what.split_once(PARAGRAPH_BREAK).unwrap_or((what, ""));
    write!(f, "a storm of messages: {count}\n\nSome of the messages in flight:")?;
    messages.iter().try_for_each(|message| write!(f, "\n  {message}"))?;
    write!(f, "\n\n{figures}")
}

fn write_unexplained_stall(
    f: &mut fmt::Formatter<'_>,
    node: Option<&str>,
    seconds: u64,
) -> fmt::Result {
    let who = node.map_or("a task of some node".into(), |node| format!("a handler of {node}"));
    write!(
        f,
        "hardly anything happened for {seconds} s: {who} is blocking the thread\n\n\
        Look for an infinite loop, a mutex that is locked twice, or a\n\
        blocking call such as std::thread::sleep (use tokio::time::sleep)."
    )
}

fn write_delivered(f: &mut fmt::Formatter<'_>, messages: &[String]) -> fmt::Result {
    if !messages.is_empty() {
        f.write_str("\n\nThe last messages delivered:")?;
    }
    messages.iter().try_for_each(|message| write!(f, "\n  {message}"))
}

fn write_lines(f: &mut fmt::Formatter<'_>, stream: &str, lines: &[String]) -> fmt::Result {
    if lines.is_empty() {
        return write!(f, "\n\nIt wrote no complete line to {stream}.");
    }
    write!(f, "\n\nThe last lines that it wrote to {stream}:")?;
    lines.iter().try_for_each(|line| write!(f, "\n  {line}"))
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Error::System { source, .. } => Some(source),
            _ => None,
        }
    }
}
