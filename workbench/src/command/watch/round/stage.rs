//! The round of a Rust stage. It starts with a build, and shows the report of the first seed while the others run.

use std::cell::RefCell;

use tokio::time::Instant;
use world::error::Error;

use super::{Build, Round};
use crate::assessment::{Assessment, FirstFailure, ProgressListener, Unmet};
use crate::command::subprocess::child::Finished;
use crate::command::subprocess::stage_program::StageProgram;
use crate::command::watch::compiler_warnings;
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome, Took};
use crate::store;

impl<O: Observer> Round<'_, O> {
    pub(super) async fn run_stage(&self, stage: &StageProgram) -> Result<RoundOutcome, Error> {
        let start = Instant::now();
        let Finished { status, stderr, .. } =
            stage.build(&|what| self.observer.doing(what)).await?;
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
            Err(Unmet::Run(failing)) => self.show_failure(&failing, &swept, Some(&build)).await,
            Err(failure) => Ok(self.without_run(&failure, &swept, Some(&build))),
        }
    }

    /// Removes the runs of earlier rounds. Like `make prune`, it spares a run whose scenario the user has edited.
    fn remove_stored_runs(&self) -> Result<(), Error> {
        let root = self.subject.store();
        if !root.exists() {
            return Ok(());
        }
        for run in store::folders(&root)? {
            if run.edited_scenario()?.is_none() {
                run.remove()?;
            }
        }
        Ok(())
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
        self.round.checkpoint_is_reached(title);
    }

    fn target_is_missed(&self, first: &FirstFailure) {
        let kind = RoundKind::Tested(first.run.outcome);
        self.round.observer.judged(kind, &first.headline(), &first.run.rejection_line());
    }

    async fn first_seed_is_valid(&self) -> Result<(), Error> {
        let seed = self.round.first_seed();
        let headline = format!("Seed {seed} is valid. {}", self.build);
        self.round.observer.judged(RoundKind::PASSED, &headline, "");

        let rerun = self.round.rerun(self.round.flags(), seed).await?;
        let mut run = RoundOutcome { headline, ..self.round.valid_run(rerun).await? };
        run.text.insert_str(0, &compiler_warnings::in_brief(&self.build.warnings));
        self.round.observer.found(&run);
        self.first_run.replace(Some(run));
        Ok(())
    }
}
