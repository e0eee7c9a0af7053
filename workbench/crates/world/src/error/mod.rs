//! The errors that stop a command or a run, and their messages for the user.

mod limits;
mod moment;
mod node;
mod withheld;

use std::path::PathBuf;
use std::{fmt, io};

use serde::{Deserialize, Serialize};

pub use self::limits::{Runaway, Storm, StormCount};
pub use self::moment::Moment;
pub use self::node::{Exit, FailureCause, NodeFailure};
pub use self::withheld::{Withheld, WithheldReason};
use crate::time::Time;

/// Maelstrom's exit status for a run that could not be checked.
pub const NO_VERDICT: u8 = 255;

/// Maelstrom's exit status for invalid arguments.
pub const WRONG_ARGUMENTS: u8 = 254;

/// Why a command failed, or a run could not be checked. `Display` gives the message for the user.
#[derive(Debug)]
pub enum Error {
    /// A node failed: it did not start, did not answer `init`, exited, …
    Node(Box<NodeFailure>),
    /// An operation on a file, a folder or a process failed.
    System {
        /// What was attempted, as in "write store/latest".
        doing: String,
        /// What the operating system said.
        source: io::Error,
    },
    /// The nodes sent far more messages than the workload can explain.
    Storm(Box<Storm>),
    /// The nodes hang, or have exceeded a limit on their resources.
    Runaway(Box<Runaway>),
    /// The workbench or the machine may have caused the run's result.
    Withheld(Box<Withheld>),
    /// A run can't be shrunk, because its only problem is that too few operations succeeded. It would pass as a scenario,
    /// because scenarios are judged more leniently.
    TooFewSuccesses,
    /// The user asked for something invalid or unsupported. The text says why, and what to do instead.
    Usage(String),
    /// Ctrl-C, or another termination signal.
    Interrupted,
}

/// The facts about an [`Error`] that the nodes have caused. Stored runs and sweeps keep them beside the error's text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incident {
    /// What happened.
    pub kind: IncidentKind,
    /// The node, if the error is about a single one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// When it happened. `None` before the main phase.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at: Option<Time>,
}

/// How the nodes have ended a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum IncidentKind {
    /// A node ended.
    Exit,
    /// A node did not answer `init` or `topology` correctly.
    FailedSetUp,
    /// A node stopped reading its input.
    NotReading,
    /// A node used a service in a way that the flags forbid.
    ServiceCall,
    /// See [`Storm`].
    Storm,
    /// See [`Runaway`].
    Runaway,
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

    /// What the nodes did to cause this error. Returns `None` if they are not to blame.
    pub fn incident(&self) -> Option<Incident> {
        let (kind, node, when) = match self {
            Error::Node(failure)
                if matches!(failure.cause, FailureCause::Ended { is_missing_file: true, .. }) =>
            {
                return None;
            }
            Error::Node(failure) => {
                (kind_of(&failure.cause), Some(failure.node.clone()), Some(failure.when))
            }
            Error::Storm(storm) => (IncidentKind::Storm, None, Some(storm.when)),
            Error::Runaway(runaway) => (IncidentKind::Runaway, runaway.node.clone(), runaway.when),
            Error::System { .. }
            | Error::Withheld(_)
            | Error::TooFewSuccesses
            | Error::Usage(_)
            | Error::Interrupted => {
                return None;
            }
        };
        Some(Incident { kind, node, at: when.and_then(Moment::time) })
    }

    /// Why the run's verdict is withheld, if it is.
    pub fn withheld_reason(&self) -> Option<WithheldReason> {
        match self {
            Error::Withheld(withheld) => Some(withheld.reason),
            _ => None,
        }
    }

    /// Whether the run was stopped because it would never have finished.
    pub fn is_endless(&self) -> bool {
        matches!(self, Error::Storm(_) | Error::Runaway(_))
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
            Error::Usage(_) | Error::TooFewSuccesses => WRONG_ARGUMENTS,
            Error::Node(_)
            | Error::System { .. }
            | Error::Storm(_)
            | Error::Runaway(_)
            | Error::Withheld(_) => NO_VERDICT,
        }
    }
}

impl From<Withheld> for Error {
    fn from(withheld: Withheld) -> Error {
        Error::Withheld(Box::new(withheld))
    }
}

fn kind_of(cause: &FailureCause) -> IncidentKind {
    match cause {
        FailureCause::Ended { .. } => IncidentKind::Exit,
        FailureCause::NoReply { .. } | FailureCause::WrongReply { .. } => IncidentKind::FailedSetUp,
        FailureCause::NotReading(_) => IncidentKind::NotReading,
        FailureCause::CalledService(_) | FailureCause::ExceededServiceBytes(_) => {
            IncidentKind::ServiceCall
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Interrupted => f.write_str("interrupted"),
            Error::Usage(why) => f.write_str(why),
            Error::System { doing, source } => write!(f, "could not {doing}: {source}"),
            Error::Node(failure) => failure.fmt(f),
            Error::Storm(storm) => storm.fmt(f),
            Error::Runaway(runaway) => runaway.fmt(f),
            Error::Withheld(withheld) => withheld.fmt(f),
            Error::TooFewSuccesses => f.write_str(
                "this run fails only because too few operations succeeded, which can happen to a correct server in a \
                 short or faulty run. Try a longer --time-limit, or fewer faults",
            ),
        }
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Error::System { source, .. } => Some(source),
            _ => None,
        }
    }
}
