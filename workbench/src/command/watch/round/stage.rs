//! The round of a Rust stage. It starts with a build, and shows the report of the first seed while the others run.

use std::cell::RefCell;
use std::fs;
use std::pin::pin;
use std::time::Duration;

use tokio::time::{Instant, timeout};
use world::checker::Finding;
use world::error::Error;

use super::explain::without_rerun;
use super::{Build, Round};
use crate::assessment::{Assessment, CHECKPOINT_NOTE, Failure, MissedCheckpoint, ProgressListener};
use crate::command::subprocess::child::Finished;
use crate::command::subprocess::stage_program::StageProgram;
use crate::command::watch::failed_round::{FailedRound, FailurePart};
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome, Took};

/// A longer build probably includes the workbench, which depends on crates that a stage can reconfigure, such as tokio.
const SLOW_BUILD: Duration = Duration::from_secs(20);

impl<O: Observer> Round<'_, O> {
    pub(super) async fn run_stage(&self, stage: &StageProgram) -> Result<RoundOutcome, Error> {
        let start = Instant::now();
        let Finished { status, stderr, .. } = self.build(stage).await?;
        if !status.success() {
            return Ok(RoundOutcome::broken("It does not compile.", stderr));
        }
        let build = Build { took: start.elapsed(), warnings: stderr };
        self.observer.built(self.flags()).await;
        self.remove_stored_runs()?;

        let progress = StageProgress { round: self, build: &build, first_run: RefCell::default() };
        let Assessment { result, swept } = self.assessor_with(&progress).assess().await?;
        let took = Took { building: build.took, sweeping: swept.took };
        match result {
            Ok(rule_tests) => {
                let first_run = progress.first_run.take().unwrap_or_else(RoundOutcome::valid);
                let outcome = self.passed(first_run, &swept, &took.to_string());
                Ok(with_rule_tests(outcome, &rule_tests))
            }
            Err(Failure::Checkpoint(missed)) => self.explain_miss(&missed, &build).await,
            Err(Failure::Seed(first)) => self.explain_and_count(*first, swept, Some(&build)).await,
            Err(failure) => Ok(self.without_run(&failure, &swept, Some(&build))),
        }
    }

    async fn build(&self, stage: &StageProgram) -> Result<Finished, Error> {
        self.observer.doing(&format!("building {}", stage.stage));
        let mut build = pin!(stage.build());
        if let Ok(built) = timeout(SLOW_BUILD, &mut build).await {
            return built;
        }
        self.observer
            .doing(&format!("building {}, and any crate whose features are new", stage.stage));
        build.await
    }

    fn remove_stored_runs(&self) -> Result<(), Error> {
        let store = self.subject.store();
        if store.exists() {
            fs::remove_dir_all(&store).map_err(Error::path("remove", &store))?;
        }
        Ok(())
    }

    /// Shows the run that missed a checkpoint. It isn't shrunk, because it is small already, and would no longer match
    /// its description.
    async fn explain_miss(
        &self,
        missed: &MissedCheckpoint,
        build: &Build,
    ) -> Result<RoundOutcome, Error> {
        let assessor = self.assessor();
        let failed = FailedRound {
            notes: CHECKPOINT_NOTE.to_owned(),
            command: Some(assessor.reproduce_miss(missed)),
            ..self.failed_round(format!("{} is not reached.", missed.title), Some(build))
        };
        let mut explained = if missed.outcome.is_endless {
            without_rerun(failed, &missed.outcome)
        } else {
            self.whole_run(failed, &missed.outcome, &assessor.flags_of(&missed.checkpoint)).await?
        };
        let failed = &mut explained.failed;
        self.observer.explained(failed, FailurePart::Evidence);

        // An unfinished server breaks rules that have nothing to do with its checkpoint. But if the nodes contradict
        // each other, a broken rule is the likely cause.
        if missed.outcome.failure.as_deref() == Some(Finding::CONFLICTING_CLAIMS.name()) {
            failed.broken_rule = assessor.find_broken_rule().await?;
        }
        // The description would distract from a broken rule, and push the events off the screen.
        if let (Some(run), None) = (&failed.run, &failed.broken_rule) {
            failed.checkpoint = Some(missed.description(&run.diagnosis).to_owned());
        }
        self.observer.explained(failed, FailurePart::Clues);
        self.conclude(explained).await
    }
}

/// Adds the output of rule tests that have passed. Its last line is a summary.
fn with_rule_tests(mut outcome: RoundOutcome, output: &str) -> RoundOutcome {
    let mut lines = output.lines();
    // The summary goes into the headline, because the page shows no other text above the report.
    if let Some(summary) = lines.next_back() {
        outcome.headline += &format!(" {summary}");
    }
    for line in lines {
        outcome.text += &format!("{line}\n");
    }
    outcome
}

/// Shows each part of a stage's assessment as soon as it has passed.
struct StageProgress<'a, O> {
    round: &'a Round<'a, O>,
    build: &'a Build,
    /// The report of the first seed, once it is known to be valid.
    first_run: RefCell<Option<RoundOutcome>>,
}

impl<O: Observer> ProgressListener for StageProgress<'_, O> {
    fn doing(&self, what: &str) {
        self.round.observer.doing(what);
    }

    fn checkpoint_is_reached(&self, title: &str) {
        self.round.observer.judged(RoundKind::Valid, &format!("{title} is reached."), "");
    }

    async fn first_seed_is_valid(&self) -> Result<(), Error> {
        let seed = self.round.first_seed();
        let headline = format!("Seed {seed} is valid. {}", self.build);
        self.round.observer.judged(RoundKind::Valid, &headline, "");

        let rerun = self.round.rerun(self.round.flags(), seed).await?;
        let mut run = RoundOutcome { headline, ..self.round.valid_run(rerun).await? };
        run.text.insert_str(0, &self.build.warnings);
        self.round.observer.found(&run);
        self.first_run.replace(Some(run));
        Ok(())
    }
}
