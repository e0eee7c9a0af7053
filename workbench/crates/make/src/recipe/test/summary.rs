//! The table that ends `make test`, and the exit status that follows from it.

use std::fmt;

/// How one part of `make test` has ended. A later variant is worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mark {
    Passed,
    Skipped,
    /// It has passed, but not all checks ran as written.
    Partial,
    /// It has no verdict.
    Unknown,
    /// An error has kept it from running.
    Error,
    Failed,
}

impl Mark {
    fn label(self) -> &'static str {
        match self {
            Mark::Passed => "passed",
            Mark::Skipped => "skipped",
            Mark::Partial => "partial",
            Mark::Unknown => "UNKNOWN",
            Mark::Error => "ERROR",
            Mark::Failed => "FAILED",
        }
    }
}

#[derive(Default)]
pub(super) struct Summary {
    rows: Vec<(Mark, String)>,
}

impl Summary {
    pub fn add(&mut self, mark: Mark, what: String) {
        self.rows.push((mark, what));
    }

    /// The status for the worst row. A failure and a missing verdict have the same statuses as in a single run.
    pub fn exit_status(&self) -> u8 {
        match self.rows.iter().map(|(mark, _)| *mark).max() {
            None | Some(Mark::Passed | Mark::Skipped | Mark::Partial) => 0,
            Some(Mark::Failed) => 1,
            Some(Mark::Unknown) => 2,
            Some(Mark::Error) => 255,
        }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "\nSummary:")?;
        self.rows.iter().try_for_each(|(mark, what)| writeln!(f, "  {:7}  {what}", mark.label()))
    }
}
