//! The exit statuses with which the workbench's `assess` commands report to `make test`.

/// How an assessment has ended. Any other exit status means that an error has prevented it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum AssessmentStatus {
    /// The server meets its challenge.
    Met = 0,
    /// A check has proved that the server is wrong.
    Failed = 1,
    /// The server has no verdict.
    Undecided = 2,
    /// The server has passed, but not the whole challenge.
    PartlyMet = 3,
    /// Like `Failed`, with a run that had to be stopped.
    FailedUnfinished = 4,
    /// Like `Undecided`, with a run that had to be stopped.
    UndecidedUnfinished = 5,
}

impl AssessmentStatus {
    /// The exit status.
    pub fn code(self) -> u8 {
        self as u8
    }

    /// The meaning of an exit status, if it reports an assessment.
    pub fn of_code(code: u8) -> Option<AssessmentStatus> {
        use AssessmentStatus::*;
        let all = [Met, Failed, Undecided, PartlyMet, FailedUnfinished, UndecidedUnfinished];
        all.into_iter().find(|status| status.code() == code)
    }

    /// Whether a run had to be stopped. The stage's own tests have no limits, so they might then never end.
    pub fn is_unfinished(self) -> bool {
        matches!(self, AssessmentStatus::FailedUnfinished | AssessmentStatus::UndecidedUnfinished)
    }
}
