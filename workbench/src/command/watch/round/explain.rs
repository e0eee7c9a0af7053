//! What a round does after a seed has failed: it shrinks the run, looks for a broken rule, and counts the other failures.

use std::fs;
use std::time::Duration;

use tokio::time::{Instant, timeout};
use workbench_make::latest_failure;
use world::error::Error;
use world::text::counted;

use super::runs::SeedRerun;
use super::{Build, Round};
use crate::assessment::{Diagnosis, Swept};
use crate::command::shrinking::SHRINK_FURTHER;
use crate::command::watch::failed_round::{FailedRound, FailurePart, ShownRun};
use crate::command::watch::round_outcome::{
    Observer, RoundKind, RoundOutcome, Took, count_failures,
};
use crate::command::watch::subject::WatchSubject;
use crate::output::seed_outcome::SeedOutcome;
use crate::simulation::warnings::runaway_advice;

/// How long a round counts further seeds after it has explained a failure.
const COUNTING_TIME: Duration = Duration::from_secs(2);

/// A failure whose evidence is known.
pub(super) struct Explained<'a> {
    pub failed: FailedRound,
    /// The command that is drawing the run's report, if there will be one.
    pub rerun: Option<SeedRerun<'a>>,
}

impl<O: Observer> Round<'_, O> {
    /// Shrinks and shows the sweep's failure, then resumes the sweep briefly. Repeats this if a worse failure turns up.
    pub(super) async fn explain_and_count(
        &self,
        mut failing: SeedOutcome,
        mut swept: Swept,
        build: Option<&Build>,
    ) -> Result<RoundOutcome, Error> {
        swept.take_unexplained();
        let first = failing.seed;
        // If a single run takes longer than that, counting would only keep the machine busy.
        let is_quick = swept.took.div_f64(swept.count() as f64) < COUNTING_TIME;
        let mut time_left = if is_quick { COUNTING_TIME } else { Duration::ZERO };
        loop {
            let mut explained = self.explain(&failing, build).await?;
            let failed = &mut explained.failed;
            self.observer.explained(failed, FailurePart::Evidence);

            // After a run that would never have finished, the rule tests and the other seeds would probably hang too.
            let should_continue = !failing.is_endless && !self.interruption.is_requested();
            if should_continue {
                failed.broken_rule = self.assessor().find_broken_rule().await?;
            }
            self.observer.explained(failed, FailurePart::Clues);

            if should_continue && !time_left.is_zero() {
                let start = Instant::now();
                if let Ok(ended) =
                    timeout(time_left, self.assessor().resume_sweep(&mut swept)).await
                    && let Err(why) = ended?
                {
                    let failure = self.assessor().unfinished("The sweep", why);
                    self.assessor().remember(&failure);
                    return Ok(RoundOutcome::broken(&failure.headline(), failure.details()));
                }
                time_left = time_left.saturating_sub(start.elapsed());
            }
            if let Some(worse) = swept.take_unexplained() {
                failing = worse;
                continue;
            }

            if failing.seed != first {
                failed.advice += &format!(
                    "Seed {} fails in a worse way. Scroll up for seed {first}.\n",
                    failing.seed
                );
            }
            failed.headline = self.count(&swept, first);
            failed.took =
                build.map(|build| Took { building: build.took, sweeping: swept.took }.to_string());
            return self.conclude(explained).await;
        }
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

    fn count(&self, swept: &Swept, first: u64) -> String {
        let (_, failed) = swept.tally.counts();
        let mut text = match self.subject {
            WatchSubject::Stage(_) => count_failures(failed, swept.count(), first),
            // Real runs end in any order, so no seed is the first.
            WatchSubject::Program(_) => {
                format!("Not valid: {failed} of {}.", counted(swept.count(), "run"))
            }
        };
        if let skipped @ 1.. = self.seeds.saturating_sub(swept.count()) {
            text += &format!(" Skipped {}.", counted(skipped, "seed"));
        }
        text
    }

    /// Finds the smallest run that fails like this seed. If that isn't possible, diagnoses the seed's whole run.
    async fn explain(
        &self,
        failing: &SeedOutcome,
        build: Option<&Build>,
    ) -> Result<Explained<'_>, Error> {
        let mut failed = FailedRound {
            notes: self.assessor().notes_on_seed(failing),
            command: Some(self.assessor().reproduce(failing.seed)),
            ..self.failed_round(format!("Seed {} fails.", failing.seed), build)
        };
        if failing.is_shrinkable() || failing.error.is_none() {
            self.announce(failing, build);
        }
        if failing.is_shrinkable() {
            let shrunk = self.shrink(failing.seed).await?;
            if shrunk.search.is_some() {
                return self.smallest_run(failed, failing, shrunk);
            }
            if self.interruption.is_requested() {
                return Err(Error::Interrupted);
            }
            failed.notes += &format!("No smallest run: {}\n", shrunk.why_undiagnosed().await?);
        }

        if failing.error.is_some() {
            // The error is the evidence. A stalled run would stall again, and a real node may not crash again.
            return Ok(without_rerun(failed, failing));
        }
        self.whole_run(failed, failing, self.flags()).await
    }

    /// Reports a failure as soon as it is found.
    fn announce(&self, failing: &SeedOutcome, build: Option<&Build>) {
        let headline = match build {
            Some(build) => format!("{} {build}", failing.headline()),
            None => failing.headline(),
        };
        let mut details = format!("To reproduce it: {}\n", self.assessor().reproduce(failing.seed));
        let mut text = "The run will appear here.".to_owned();

        // The headline has the error's first line. The rest must not wait for a long search.
        let is_slow = failing.is_endless || matches!(self.subject, WatchSubject::Program(_));
        if is_slow && let Some((_, rest)) = Diagnosis::of_outcome(failing).why.split_once('\n') {
            rest.clone_into(&mut text);
            details += rest;
        }
        self.observer.judged(RoundKind::Invalid, &headline, &details);
        self.observer.found(&RoundOutcome::of(RoundKind::Invalid, &headline, text));
    }

    fn smallest_run<'a>(
        &self,
        mut failed: FailedRound,
        failing: &SeedOutcome,
        mut shrunk: SeedRerun<'a>,
    ) -> Result<Explained<'a>, Error> {
        let scenario = self.latest().join("scenario.toml");
        failed.scenario = fs::read_to_string(&scenario).ok();
        if failed.scenario.is_some() {
            failed.command = Some(self.subject.keep_scenario(&scenario, self.flags())?);
            if shrunk.search.as_ref().is_some_and(|search| search.is_cut_short)
                && let Some(command) = self.subject.shrink_command(self.flags())
            {
                failed.advice += &format!("{SHRINK_FURTHER}{}\n", self.jobs.add_to(command));
            }
        }

        // After Ctrl-C, a large run isn't executed again. It has the seed's kind of failure, but not its figures.
        let mut diagnosis = shrunk.diagnosis.take().unwrap_or_else(|| Diagnosis {
            problem: failing.failure.clone().unwrap_or_default(),
            ..Diagnosis::of_outcome(failing)
        });
        shrunk.warnings.retain(|warning| !diagnosis.clues.contains(warning));
        diagnosis.clues += &shrunk.warnings.concat();
        failed.run = Some(ShownRun { seed: failing.seed, search: shrunk.search.take(), diagnosis });
        Ok(Explained { failed, rerun: Some(shrunk) })
    }

    /// Executes a run again that has failed with these `flags`, and adds its diagnosis to `failed`.
    pub(super) async fn whole_run(
        &self,
        mut failed: FailedRound,
        failing: &SeedOutcome,
        flags: &[String],
    ) -> Result<Explained<'_>, Error> {
        let mut rerun = self.rerun(flags, failing.seed).await?;
        let Some(diagnosis) = rerun.diagnosis.take() else {
            failed.notes +=
                &format!("The run can't be shown: {}\n", rerun.why_undiagnosed().await?);
            return Ok(without_rerun(failed, failing));
        };
        failed.run = Some(ShownRun { seed: failing.seed, search: None, diagnosis });
        Ok(Explained { failed, rerun: Some(rerun) })
    }
}

/// Explains a failure with no more than the sweep knows about it.
pub(super) fn without_rerun<'a>(mut failed: FailedRound, failing: &SeedOutcome) -> Explained<'a> {
    if let Some(command) = &failed.command {
        failed.advice += &runaway_advice(failing, command);
    }
    let diagnosis = Diagnosis::of_outcome(failing);
    failed.run = Some(ShownRun { seed: failing.seed, search: None, diagnosis });
    Explained { failed, rerun: None }
}
