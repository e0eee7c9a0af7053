//! Why a command is rejected or fails.

use std::fmt;
use std::io::{self, Write};
use std::path::Path;
use std::process::ExitStatus;

/// The exit status after Ctrl-C, as in shells.
pub(crate) const INTERRUPTED: u8 = 130;

/// Why a command is rejected or fails, with a message for the user.
#[derive(Debug)]
pub enum MakeError {
    /// The command is invalid. The message says why, and what to do instead.
    Usage(String),
    /// A system call failed.
    System {
        /// What was attempted, as in "write mine/Cargo.toml".
        doing: String,
        /// The operating system's error.
        source: io::Error,
    },
    /// Cargo or git failed, and has already printed why.
    Failed(ExitStatus),
    /// The user has pressed Ctrl-C.
    Interrupted,
}

impl MakeError {
    /// Makes an error about a file or a program, as in `MakeError::path("write", path)`.
    pub fn path(verb: &str, path: impl AsRef<Path>) -> impl FnOnce(io::Error) -> MakeError {
        let doing = format!("{verb} {}", path.as_ref().display());
        move |source| MakeError::System { doing, source }
    }

    /// The status to exit with: 254 for an invalid command, 255 for a system error, or the failed program's status.
    pub fn exit_status(&self) -> u8 {
        match self {
            MakeError::Usage(_) => 254,
            MakeError::System { .. } => 255,
            MakeError::Failed(status) => status.code().map_or(255, |code| code as u8),
            MakeError::Interrupted => INTERRUPTED,
        }
    }

    /// Prints the error to stderr, unless the user has already seen its cause.
    pub fn print(&self) {
        if !matches!(self, MakeError::Failed(_) | MakeError::Interrupted) {
            // Continue even if stderr is closed.
            let _ = writeln!(io::stderr(), "{self}");
        }
    }
}

impl fmt::Display for MakeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            MakeError::Usage(why) => f.write_str(why),
            MakeError::System { doing, source } => write!(f, "could not {doing}: {source}"),
            MakeError::Failed(status) => status.fmt(f),
            MakeError::Interrupted => f.write_str("interrupted"),
        }
    }
}

impl std::error::Error for MakeError {}

pub(crate) fn reject<T>(why: &str) -> Result<T, MakeError> {
    Err(MakeError::Usage(why.to_owned()))
}

/// Returns `value` if it is one of the `known` names. Otherwise fails with "there is no such `noun`".
pub(crate) fn one_of<'a>(
    variable: &str,
    value: Option<&'a str>,
    noun: &str,
    known: &[&str],
) -> Result<&'a str, MakeError> {
    let wrong = match value {
        Some(name) if known.contains(&name) => return Ok(name),
        Some(name) => format!("{variable}={name}: there is no such {noun}"),
        None => format!("{variable}=: name a {noun}"),
    };
    match known {
        [] => reject(&format!("{wrong}. There are none.")),
        _ => reject(&format!("{wrong}. Choose from: {}.", known.join(" "))),
    }
}
