//! The round of a Rust stage. It starts with a build, and shows the report of the first seed while the others run.

use std::cell::RefCell;
use std::fs;
use std::pin::pin;
use std::time::Duration;

use tokio::time::{Instant, timeout};
use world::error::Error;
use world::text::wrap;

use super::Round;
use super::explain::Build;
use crate::assessment::{Assessment, Failure, MissedCheckpoint, ProgressListener, Swept};
use crate::command::subprocess::child::Finished;
use crate::command::subprocess::stage_program::StageProgram;
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome, Took, not_valid};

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
            Err(Failure::Checkpoint(missed)) => self.explain_miss(missed, &build).await,
            Err(Failure::Seed(first)) => {
                self.explain_and_count(swept, Some(&build), |swept| {
                    let (valid, failed) = swept.tally.counts();
                    let took = Took { sweeping: swept.took, ..took };
                    not_valid(failed as usize, valid + failed, first.seed, took)
                })
                .await
            }
            Err(failure) => Ok(self.without_run(&failure, &swept)),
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

    /// Shows the run that missed a checkpoint, and then sweeps until a run fails. The checkpoint's run isn't shrunk,
    /// because it is small already, and would no longer match its description.
    async fn explain_miss(
        &self,
        missed: Box<MissedCheckpoint>,
        build: &Build,
    ) -> Result<RoundOutcome, Error> {
        let assessor = self.assessor();
        let run =
            self.rerun_failing(&assessor.flags_of(&missed.checkpoint), missed.outcome.seed).await?;
        let description = wrap("", "", &missed.checkpoint.description);
        let reproduce = assessor.reproduce_miss(&missed);
        let shrink = assessor.shrinking_advice(&missed);
        let failure = Failure::Checkpoint(missed);
        let notes = assessor.notes(&failure);
        let text = format!(
            "{}{description}{notes}\n{}\nTo reproduce it: {reproduce}\n{shrink}",
            build.warnings, run.text
        );
        let explained = RoundOutcome { headline: failure.headline(), text, ..run };
        self.observer.explained(&explained);

        let mut swept = Swept::default();
        if let Err(why) = assessor.resume_sweep(&mut swept).await? {
            return Ok(RoundOutcome::broken("The sweep did not finish.", why));
        }
        let mut outcome = explained.already_shown();
        outcome.text += &match &swept.failure {
            Some(failing) => {
                format!("The whole challenge fails too: {}\n", assessor.reproduce(failing.seed))
            }
            None => {
                "No run of the sweep fails, but the challenge also needs this checkpoint.\n".into()
            }
        };
        Ok(outcome)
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

        let mut run = RoundOutcome { headline, ..self.round.rerun_valid(seed).await? };
        run.text.insert_str(0, &self.build.warnings);
        self.round.observer.found(&run);
        self.first_run.replace(Some(run));
        Ok(())
    }
}
