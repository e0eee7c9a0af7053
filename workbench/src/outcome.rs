//! A run has exactly one *outcome*: it has passed, it has failed, or it is undecided.
//!
//! A checker's [`Verdict`] isn't enough, because a run can end before it is checked. If a node crashes, the run has
//! failed, although no checker has seen it. If the machine was overloaded, the run says nothing about the nodes.
//!
//! [`RunOutcome::new`] is the only place that decides this. The result is stored with the run, and every sign, colour,
//! count, headline and exit status comes from it. A sweep or an assessment has the worst outcome of its parts.

use anstyle::{AnsiColor, Style};
use serde::{Deserialize, Serialize};
use world::checker::Verdict;
use world::error::{Error, IncidentKind, NO_VERDICT};
use world::workload::Results;

/// How a run has ended, ordered from best to worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "StoredOutcome", into = "StoredOutcome")]
pub enum RunOutcome {
    /// Every check has passed.
    Passed,
    /// The run proves nothing about the nodes.
    Undecided(Doubt),
    /// The run proves that the nodes are wrong.
    Failed(Proof),
}

/// Why a run is undecided.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Doubt {
    /// The checks were inconclusive.
    Unknown,
    /// The run could not finish, or its result can't be believed. An error says why.
    NoVerdict,
}

/// What proves that the nodes are wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Proof {
    /// A check has found a violation.
    Violation,
    /// The nodes ended the run before it could be checked, for example with a crash. An error says how.
    EndedRun,
}

impl RunOutcome {
    /// Every outcome, from best to worst.
    pub const ALL: [RunOutcome; 5] = [
        RunOutcome::Passed,
        RunOutcome::Undecided(Doubt::Unknown),
        RunOutcome::Undecided(Doubt::NoVerdict),
        RunOutcome::Failed(Proof::Violation),
        RunOutcome::Failed(Proof::EndedRun),
    ];

    /// The outcome of a run that has this `verdict`, or else that the nodes have ended with this `incident`.
    pub fn new(verdict: Option<Verdict>, incident: Option<IncidentKind>) -> RunOutcome {
        use IncidentKind::{Exit, FailedSetUp, NotReading, Runaway, ServiceCall, Storm};
        match (verdict, incident) {
            (Some(Verdict::Valid), _) => RunOutcome::Passed,
            (Some(Verdict::Invalid), _) => RunOutcome::Failed(Proof::Violation),
            (Some(Verdict::Unknown), _) => RunOutcome::Undecided(Doubt::Unknown),
            (None, Some(Exit | FailedSetUp | NotReading | ServiceCall | Storm)) => {
                RunOutcome::Failed(Proof::EndedRun)
            }
            // Real nodes might have the time or the memory that these nodes were denied.
            (None, Some(Runaway)) => RunOutcome::Undecided(Doubt::NoVerdict),
            // The user, the machine or the workbench has ended the run.
            (None, None) => RunOutcome::Undecided(Doubt::NoVerdict),
        }
    }

    /// The outcome of a run that was checked, or that an error has ended.
    pub fn of(checked: &Result<Results, Error>) -> RunOutcome {
        match checked {
            Ok(results) => results.verdict.into(),
            Err(error) => error.into(),
        }
    }

    /// The outcome of a simulation whose node has ended the whole process.
    pub fn of_abort() -> RunOutcome {
        RunOutcome::new(None, Some(IncidentKind::Exit))
    }

    /// Whether this is [`RunOutcome::Failed`].
    pub fn is_failed(self) -> bool {
        matches!(self, RunOutcome::Failed(_))
    }

    /// The checkers' verdict. `None` if the run wasn't checked.
    pub fn verdict(self) -> Option<Verdict> {
        match self {
            RunOutcome::Passed => Some(Verdict::Valid),
            RunOutcome::Undecided(Doubt::Unknown) => Some(Verdict::Unknown),
            RunOutcome::Failed(Proof::Violation) => Some(Verdict::Invalid),
            RunOutcome::Undecided(Doubt::NoVerdict) | RunOutcome::Failed(Proof::EndedRun) => None,
        }
    }

    /// The words that follow a count of runs, as in `3 invalid`.
    pub fn name(self) -> &'static str {
        match self {
            RunOutcome::Passed => "valid",
            RunOutcome::Undecided(Doubt::Unknown) => "unknown",
            RunOutcome::Undecided(Doubt::NoVerdict) => "without verdict",
            RunOutcome::Failed(Proof::Violation) => "invalid",
            RunOutcome::Failed(Proof::EndedRun) => "failed early",
        }
    }

    /// The words that follow a single run in a sentence, as in `The run is invalid`.
    pub fn predicate(self) -> &'static str {
        match self {
            RunOutcome::Passed => "is valid",
            RunOutcome::Undecided(Doubt::Unknown) => "is unknown",
            RunOutcome::Undecided(Doubt::NoVerdict) => "has no verdict",
            RunOutcome::Failed(Proof::Violation) => "is invalid",
            RunOutcome::Failed(Proof::EndedRun) => "failed",
        }
    }

    /// The colour in a terminal.
    pub fn style(self) -> Style {
        let colour = match self {
            RunOutcome::Passed => AnsiColor::Green,
            RunOutcome::Undecided(_) => AnsiColor::Yellow,
            RunOutcome::Failed(_) => AnsiColor::Red,
        };
        colour.on_default()
    }

    /// Maelstrom's exit status, which is the same for all runs that weren't checked.
    pub fn exit_status(self) -> u8 {
        self.verdict().map_or(NO_VERDICT, Verdict::exit_status)
    }
}

/// Nothing is known about a run until it has ended.
impl Default for RunOutcome {
    fn default() -> RunOutcome {
        RunOutcome::Undecided(Doubt::NoVerdict)
    }
}

impl From<Verdict> for RunOutcome {
    fn from(verdict: Verdict) -> RunOutcome {
        RunOutcome::new(Some(verdict), None)
    }
}

impl From<&Error> for RunOutcome {
    fn from(error: &Error) -> RunOutcome {
        RunOutcome::new(None, error.incident().map(|incident| incident.kind))
    }
}

/// An outcome in a file is one word.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum StoredOutcome {
    Valid,
    Unknown,
    NoVerdict,
    Invalid,
    Failed,
}

impl From<RunOutcome> for StoredOutcome {
    fn from(outcome: RunOutcome) -> StoredOutcome {
        match outcome {
            RunOutcome::Passed => StoredOutcome::Valid,
            RunOutcome::Undecided(Doubt::Unknown) => StoredOutcome::Unknown,
            RunOutcome::Undecided(Doubt::NoVerdict) => StoredOutcome::NoVerdict,
            RunOutcome::Failed(Proof::Violation) => StoredOutcome::Invalid,
            RunOutcome::Failed(Proof::EndedRun) => StoredOutcome::Failed,
        }
    }
}

impl From<StoredOutcome> for RunOutcome {
    fn from(stored: StoredOutcome) -> RunOutcome {
        match stored {
            StoredOutcome::Valid => RunOutcome::Passed,
            StoredOutcome::Unknown => RunOutcome::Undecided(Doubt::Unknown),
            StoredOutcome::NoVerdict => RunOutcome::Undecided(Doubt::NoVerdict),
            StoredOutcome::Invalid => RunOutcome::Failed(Proof::Violation),
            StoredOutcome::Failed => RunOutcome::Failed(Proof::EndedRun),
        }
    }
}
