//! One *round*: the work that `watch` does after each change to a Rust stage or to a program given with `--bin`.
//!
//! A round is an [assessment](crate::assessment), which alone decides the result. The round adds what a person wants to
//! see: the report of a valid run, or the smallest run that fails.

mod explain;
mod program;
mod runs;
mod stage;

use std::fmt;
use std::ops::ControlFlow;
use std::time::Duration;

use world::error::Error;

use super::curriculum::RoundSetup;
use super::failed_round::{FailedRound, FailurePart};
use super::interruption::Interruption;
use super::round_outcome::{Observer, RoundKind, RoundOutcome};
use super::subject::WatchSubject;
use crate::assessment::{
    Assessor, ProgressListener, RuleTests, SweepEnd, SweepEvent, Swept, Tester, Unmet,
};
use crate::command::subprocess::stage_program::{from_seed, read_outcomes};
use crate::options::jobs::Jobs;

#[derive(Debug)]
pub struct Round<'a, O> {
    pub subject: &'a WatchSubject,
    pub setup: &'a RoundSetup,
    pub seeds: u64,
    pub jobs: Jobs,
    pub observer: &'a O,
    pub interruption: &'a Interruption,
}

/// The successful build of a stage.
struct Build {
    took: Duration,
    /// What the compiler printed.
    warnings: String,
}

impl fmt::Display for Build {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Built in {:.1} s.", self.took.as_secs_f64())
    }
}

impl<O: Observer> Round<'_, O> {
    /// Fails if a program cannot be started, if a file cannot be read or removed, or if Ctrl-C interrupts shrinking.
    pub async fn run(&self) -> Result<RoundOutcome, Error> {
        let mut outcome = match self.subject {
            WatchSubject::Stage(stage) => self.run_stage(stage).await?,
            WatchSubject::Program(program) => self.run_program(program).await?,
        };
        outcome.text += &self.setup.requirements.advice();
        Ok(outcome)
    }

    fn assessor(&self) -> Assessor<'_, Self, Self> {
        self.assessor_with(self)
    }

    fn assessor_with<'a, P: ProgressListener>(&'a self, progress: &'a P) -> Assessor<'a, Self, P> {
        let requirements = &self.setup.requirements;
        Assessor { requirements, seeds: self.seeds, jobs: self.jobs, tester: self, progress }
    }

    /// The flags of the sweep's runs.
    fn flags(&self) -> &[String] {
        &self.setup.requirements.flags
    }

    fn first_seed(&self) -> u64 {
        self.setup.requirements.first_seed()
    }

    /// Starts the description of a failure with the clues that don't come from a run.
    fn failed_round(&self, build: Option<&Build>) -> FailedRound {
        let advice = self.setup.requirements.advice();
        let compiler_output = build.map(|build| build.warnings.clone()).unwrap_or_default();
        FailedRound { advice, compiler_output, ..FailedRound::default() }
    }

    /// Shows a failure that no single run has caused.
    fn without_run(&self, failure: &Unmet, swept: &Swept, build: Option<&Build>) -> RoundOutcome {
        let (outcome, problem) = (failure.outcome(), failure.headline());
        let mut failed = FailedRound { outcome, problem, ..self.failed_round(build) };
        match failure {
            Unmet::NoEvidence(_) | Unmet::UntestedRules(_) => {
                failed.notes = failure.details();
                failed.advice += &self.assessor().warnings(swept);
            }
            Unmet::BrokenRule(output) => {
                failed.broken_rule = Some(output.clone());
                let challenge = self.setup.requirements.listed.as_deref().unwrap_or_default();
                failed.command =
                    Some(format!("make test MODULE={} CHALLENGE={challenge}", self.subject.name()));
            }
            _ => return RoundOutcome::unfinished(&failure.headline(), failure),
        }
        for part in [FailurePart::Evidence, FailurePart::Clues, FailurePart::Footer] {
            self.observer.explained(&failed, part);
        }
        RoundOutcome::failed(failed)
    }

    /// Completes the outcome of a round that has passed. `took` is a sentence about the round's duration.
    fn passed(&self, run: RoundOutcome, swept: &Swept, took: &str) -> RoundOutcome {
        let pass = self.setup.requirements.describe_pass(self.seeds);
        let mut headline = match &self.setup.next_step {
            Some(next_step) => format!("{pass} {next_step} {took}"),
            None => format!("{pass} {took}"),
        };
        // The warnings go into the headline, because the page shows no other text above the report.
        for warning in swept.tally.warnings() {
            headline += &format!(" Warning: {warning}.");
        }

        // The first run may have had the same warnings.
        let warnings = self.assessor().warnings(swept);
        let is_new = |line: &&str| !run.text.contains(line);
        let warnings: String = warnings.split_inclusive('\n').filter(is_new).collect();
        let text = run.text + &swept.tally.costs() + &warnings;
        RoundOutcome { headline, text, next: self.setup.next.clone(), ..run }
    }
}

impl<O: Observer> Tester for Round<'_, O> {
    async fn sweep(
        &self,
        flags: &[String],
        first: u64,
        count: u64,
        each: impl FnMut(SweepEvent) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error> {
        let flags = from_seed(flags, first);
        read_outcomes(|flags| self.subject.command("outcomes", flags), &flags, count, each).await
    }

    async fn test_rules(&self, challenge: &str, doing: &dyn Fn(&str)) -> Result<RuleTests, Error> {
        match self.subject {
            WatchSubject::Stage(stage) => stage.test_rules(challenge, doing).await,
            WatchSubject::Program(_) => Ok(RuleTests::Absent),
        }
    }

    fn test_command(&self, flags: &[&str]) -> String {
        self.subject.test_command(flags)
    }
}

impl<O: Observer> ProgressListener for Round<'_, O> {
    fn doing(&self, what: &str) {
        self.observer.doing(what);
    }

    fn checkpoint_is_reached(&self, title: &str) {
        self.observer.judged(RoundKind::PASSED, &format!("{title} is reached."), "");
    }
}
