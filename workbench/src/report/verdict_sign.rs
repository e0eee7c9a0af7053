//! An outcome at a glance: a sign, a word and a colour.

use crate::outcome::{Doubt, Proof, RunOutcome};

/// How a page displays an outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VerdictSign {
    /// The CSS class that sets the colours: `valid`, `invalid`, `unknown` or `none`. Every failure is `invalid`.
    pub class: &'static str,
    /// A symbol that conveys the outcome without colour.
    pub sign: &'static str,
    /// The outcome in a word or two.
    pub word: &'static str,
}

impl VerdictSign {
    /// The sign for a run without a verdict.
    pub const NONE: VerdictSign = VerdictSign { class: "none", sign: "!", word: "No verdict" };
    /// The sign for a folder that can't be read.
    pub const UNREADABLE: VerdictSign = VerdictSign { word: "Unreadable", ..VerdictSign::NONE };

    /// The sign for the outcome of a run or a sweep.
    pub fn of(outcome: RunOutcome) -> VerdictSign {
        let (class, sign, word) = match outcome {
            RunOutcome::Passed => ("valid", "✓", "Valid"),
            RunOutcome::Undecided(Doubt::Unknown) => ("unknown", "?", "Unknown"),
            RunOutcome::Undecided(Doubt::NoVerdict) => return VerdictSign::NONE,
            RunOutcome::Failed(Proof::Violation) => ("invalid", "✗", "Invalid"),
            RunOutcome::Failed(Proof::EndedRun) => ("invalid", "✗", "Failed"),
        };
        VerdictSign { class, sign, word }
    }
}
