//! What a round does after a run has failed: it shrinks the run, shows it, and looks for a broken rule.

use std::fs;

use workbench_make::latest_failure;
use world::error::Error;

use super::runs::SeedRerun;
use super::{Build, Round};
use crate::assessment::{Diagnosis, FirstFailure, Swept};
use crate::command::shared::shrinking::SHRINK_FURTHER;
use crate::command::watch::failed_round::{FailedRound, FailurePart, ShownRun};
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome, Took};
use crate::command::watch::subject::WatchSubject;
use crate::simulation::warnings::runaway_advice;

/// A failure whose evidence is known.
pub(super) struct Explained<'a> {
    pub failed: FailedRound,
    /// The command that is drawing the run's report, if there will be one.
    pub rerun: Option<SeedRerun<'a>>,
}

impl<O: Observer> Round<'_, O> {
    /// Shows a failing run of a checkpoint or of the sweep.
    pub(super) async fn show_failure(
        &self,
        failing: &FirstFailure,
        swept: &Swept,
        build: Option<&Build>,
    ) -> Result<RoundOutcome, Error> {
        let mut explained = self.explain(failing, build).await?;
        let failed = &mut explained.failed;
        self.observer.explained(failed, FailurePart::Evidence);
        if !self.interruption.is_requested() {
            failed.broken_rule = self.assessor().find_broken_rule(failing).await?;
        }
        self.observer.explained(failed, FailurePart::Clues);
        failed.took =
            build.map(|build| Took { building: build.took, sweeping: swept.took }.to_string());
        self.conclude(explained).await
    }

    /// Shows a failure's footer, and then waits for its report.
    pub(super) async fn conclude(&self, explained: Explained<'_>) -> Result<RoundOutcome, Error> {
        let Explained { failed, rerun } = explained;
        if let Some(command) = &failed.command {
            latest_failure::remember(command);
        }
        self.observer.explained(&failed, FailurePart::Footer);
        if self.interruption.is_requested() {
            return Err(Error::Interrupted);
        }
        let report = match rerun {
            Some(rerun) => self.report(rerun).await?,
            None => None,
        };
        Ok(RoundOutcome { report, ..RoundOutcome::failed(failed) })
    }

    /// Finds the smallest run that fails in the same way. If that isn't possible, diagnoses the whole run.
    async fn explain(
        &self,
        failing: &FirstFailure,
        build: Option<&Build>,
    ) -> Result<Explained<'_>, Error> {
        let (outcome, flags) = (&failing.run, self.assessor().flags_of(failing));
        let command = self.assessor().reproduce_run(failing);
        let mut failed = FailedRound { command: Some(command.clone()), ..self.failed_round(build) };
        if let Some(missed) = &failing.missed {
            failed.background = format!("{}\n", missed.checkpoint.description);
            failed.missed_checkpoint = Some(missed.checkpoint.name.clone());
        }
        failed.background += &self.assessor().notes(failing);

        if outcome.is_shrinkable() || outcome.error.is_none() {
            self.announce(failing, build);
        }
        if failing.is_shrinkable() {
            let shrunk = self.shrink(&flags, outcome.seed).await?;
            if shrunk.search.is_some() {
                return self.smallest_run(failed, failing, shrunk);
            }
            if self.interruption.is_requested() {
                return Err(Error::Interrupted);
            }
            failed.notes += &format!("No smallest run: {}\n", shrunk.why_undiagnosed().await?);
        }

        // An error is its own evidence. A stalled run would stall again, and a real node may not crash again.
        let whole = |diagnosis| ShownRun {
            origin: failing.origin(),
            is_checkpoint: failing.missed.is_some(),
            search: None,
            diagnosis,
        };
        if outcome.error.is_none() {
            let mut rerun = self.rerun(&flags, outcome.seed).await?;
            if let Some(mut diagnosis) = rerun.diagnosis.take() {
                // A checkpoint may allow some failed requests, so no single one is the problem.
                if outcome.is_shrinkable() && !outcome.has_violation() {
                    diagnosis.problem = "too few requests succeeded".into();
                }
                let failed = failed.with_run(whole(diagnosis));
                return Ok(Explained { failed, rerun: Some(rerun) });
            }
            failed.notes +=
                &format!("The run can't be shown: {}\n", rerun.why_undiagnosed().await?);
        }
        failed.advice += &runaway_advice(outcome, &command);
        let failed = failed.with_run(whole(Diagnosis::of_seed(outcome)));
        Ok(Explained { failed, rerun: None })
    }

    /// Reports a failure as soon as it is found.
    fn announce(&self, failing: &FirstFailure, build: Option<&Build>) {
        let headline = match build {
            Some(build) => format!("{} {build}", failing.headline()),
            None => failing.headline(),
        };
        let mut details = failing.run.rejection_line() + &self.assessor().notes(failing);
        details += &format!("To reproduce it: {}\n", self.assessor().reproduce_run(failing));
        let mut text = "The run will appear here.".to_owned();

        // The headline has the error's first line. The rest must not wait for a long search.
        let outcome = &failing.run;
        let is_slow = outcome.is_endless || matches!(self.subject, WatchSubject::Program(_));
        if is_slow && let Some((_, rest)) = Diagnosis::of_seed(outcome).why.split_once('\n') {
            rest.clone_into(&mut text);
            details += rest;
        }
        let kind = RoundKind::Tested(failing.run.outcome);
        self.observer.judged(kind, &headline, &details);
        self.observer.found(&RoundOutcome::of(kind, &headline, text));
    }

    fn smallest_run<'a>(
        &self,
        mut failed: FailedRound,
        failing: &FirstFailure,
        mut shrunk: SeedRerun<'a>,
    ) -> Result<Explained<'a>, Error> {
        let search = shrunk.search.take();
        if let Some(reliability) = search.as_ref().and_then(|search| search.reliability.as_ref()) {
            failed.advice += &format!("{reliability}\n");
        }
        let scenario = self.latest().join("scenario.toml");
        failed.scenario = fs::read_to_string(&scenario).ok();
        if failed.scenario.is_some() {
            failed.advice.extend(self.subject.kept_scenario().replace_with(&scenario)?);
            failed.command = Some(self.subject.scenario_command(self.flags()));
            if search.as_ref().is_some_and(|search| search.is_cut_short)
                && let Some(command) = self.subject.shrink_command(self.flags())
            {
                failed.advice += &format!("{SHRINK_FURTHER}{}\n", self.jobs.add_to(command));
            }
        }

        // After Ctrl-C, a large run isn't executed again. It has the seed's kind of failure, but not its figures.
        let mut diagnosis = shrunk.diagnosis.take().unwrap_or_else(|| Diagnosis {
            problem: failing.run.failure.clone().map(String::from).unwrap_or_default(),
            ..Diagnosis::of_seed(&failing.run)
        });
        shrunk.warnings.retain(|warning| !diagnosis.clues.contains(warning));
        diagnosis.clues += &shrunk.warnings.concat();
        let failed = failed.with_run(ShownRun {
            origin: failing.origin(),
            is_checkpoint: failing.missed.is_some(),
            search,
            diagnosis,
        });
        Ok(Explained { failed, rerun: Some(shrunk) })
    }
}
