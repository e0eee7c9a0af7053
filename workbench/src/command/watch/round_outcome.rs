//! The result of a round (the work that `watch` does after each change), and the observer that follows its progress.

use std::time::Duration;

use super::curriculum::NextChallenge;
use super::failed_round::{FailedRound, FailurePart, ShownRun, failing_headline};
use crate::assessment::Unmet;
use crate::outcome::{Doubt, RunOutcome};
use crate::report::verdict_sign::VerdictSign;

/// A round's result so far, ready to display.
#[derive(Debug, Clone)]
pub struct RoundOutcome {
    pub kind: RoundKind,
    pub headline: String,
    /// The details, such as compiler errors, or statistics on messages and latency. The text may contain colour codes.
    pub text: String,
    /// Why the round has failed. This replaces `text`, and the terminal has already shown it.
    pub failure: Option<FailedRound>,
    /// The HTML report of the run to show, if there is one.
    pub report: Option<Vec<u8>>,
    /// The next challenge, if the server can move on to it.
    pub next: Option<NextChallenge>,
    /// Whether the operating system failed to start the program. If so, retrying the round may succeed.
    pub may_be_transient: bool,
}

/// The kind of a round's result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RoundKind {
    /// The server was tested, with this outcome.
    Tested(RunOutcome),
    /// There is no program to test, for example because it doesn't compile.
    Broken,
}

impl RoundKind {
    pub const PASSED: RoundKind = RoundKind::Tested(RunOutcome::Passed);

    pub fn outcome(self) -> RunOutcome {
        match self {
            RoundKind::Tested(outcome) => outcome,
            RoundKind::Broken => RunOutcome::Undecided(Doubt::NoVerdict),
        }
    }

    /// The CSS class of the page.
    pub fn class(self) -> &'static str {
        match self {
            RoundKind::Tested(outcome) => VerdictSign::of(outcome).class,
            RoundKind::Broken => "broken",
        }
    }
}

/// Receives a round's progress.
pub trait Observer {
    /// The round has started a new activity, such as `building echo`.
    fn doing(&self, what: &str);

    /// The stage has been built, and will run with these flags.
    async fn built(&self, flags: &[String]);

    /// Called when a verdict is known, but its report isn't written yet. This may happen several times in a round.
    /// `details` are shown in the terminal, but not on the web page.
    fn judged(&self, kind: RoundKind, headline: &str, details: &str);

    /// There is a new result for the web page, although the round is not over yet.
    fn found(&self, outcome: &RoundOutcome);

    /// One more `part` of a failure is known. Both the web page and the terminal show it.
    fn explained(&self, failed: &FailedRound, part: FailurePart);
}

impl RoundOutcome {
    pub fn broken(problem: &str, text: String) -> RoundOutcome {
        let kind = RoundKind::Broken;
        RoundOutcome::of(kind, &failing_headline(kind.outcome(), problem), text)
    }

    /// An assessment that has ended before it could judge a run or a rule.
    pub fn unfinished(problem: &str, unmet: &Unmet) -> RoundOutcome {
        let outcome = unmet.outcome();
        let headline = failing_headline(outcome, problem);
        RoundOutcome::of(RoundKind::Tested(outcome), &headline, unmet.details())
    }

    /// A valid outcome that has nothing to show yet.
    pub fn valid() -> RoundOutcome {
        RoundOutcome::of(RoundKind::PASSED, "", String::new())
    }

    /// A failure without its report.
    pub fn failed(failed: FailedRound) -> RoundOutcome {
        let origin = failed.run.as_ref().map(ShownRun::describe).unwrap_or_default();
        let headline = format!("{} {origin}", failed.headline());
        let outcome =
            RoundOutcome::of(RoundKind::Tested(failed.outcome), headline.trim_end(), String::new());
        RoundOutcome { failure: Some(failed), ..outcome }
    }

    /// An outcome without a report.
    pub fn of(kind: RoundKind, headline: &str, text: String) -> RoundOutcome {
        let headline = headline.to_owned();
        RoundOutcome {
            kind,
            headline,
            text,
            failure: None,
            report: None,
            next: None,
            may_be_transient: false,
        }
    }
}

/// How long the parts of a round took.
#[derive(Debug, Clone, Copy)]
pub struct Took {
    /// The build.
    pub building: Duration,
    /// The sweep.
    pub sweeping: Duration,
}

/// Formats a sentence such as `Built in 1.2 s, swept in 0.9 s.`
impl std::fmt::Display for Took {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [building, sweeping] =
            [self.building, self.sweeping].map(|duration| duration.as_secs_f64());
        write!(f, "Built in {building:.1} s, swept in {sweeping:.1} s.")
    }
}
