//! The part of a stage's round that runs the challenge's checkpoints, before the sweep.

use workbench_make::{Goal, Invocation, Variable};
use world::error::Error;
use world::text::wrap;

use super::Round;
use crate::checkpoint::{Checkpoint, SEEDS};
use crate::command::watch::curriculum::RoundSetup;
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};
use crate::command::watch::swept::Swept;

impl<O: Observer> Round<'_, O> {
    /// Runs the checkpoints in order, and returns an explanation of the first that isn't reached.
    pub(super) async fn first_missed_checkpoint(&self) -> Result<Option<RoundOutcome>, Error> {
        let checkpoints = &self.setup.checkpoints;
        for (number, checkpoint) in (1..).zip(checkpoints) {
            let title =
                format!("Checkpoint {number} of {} ({})", checkpoints.len(), checkpoint.name);
            if let Some(missed) = self.run_checkpoint(checkpoint, &title).await? {
                return Ok(Some(missed));
            }
            self.observer.judged(RoundKind::Valid, &format!("{title} is reached."), "");
        }
        Ok(None)
    }

    /// Returns an explanation if a run fails. That run isn't shrunk, because it is small already, and would no longer
    /// match the checkpoint's description.
    async fn run_checkpoint(
        &self,
        checkpoint: &Checkpoint,
        title: &str,
    ) -> Result<Option<RoundOutcome>, Error> {
        let path = checkpoint.path.display().to_string();
        let command = Invocation::of(Goal::Simulate)
            .with(Variable::Stage, &self.subject.name())
            .with(Variable::Scenario, &path);
        let flags = vec!["--scenario".into(), path, "--reproduce-with".into(), command.to_string()];
        let setup = &RoundSetup { flags, ..RoundSetup::default() };
        let round = Round { setup, seeds: SEEDS, first: 1, ..*self };

        let mut swept = Swept::default();
        if let Err(why) = round.sweep(&mut swept, SEEDS).await? {
            return Ok(Some(RoundOutcome::broken(&format!("{title} did not finish."), why)));
        }
        let Some(failing) = &swept.failure else { return Ok(None) };
        let run = round.rerun(failing.seed, Some(failing)).await?;
        let reproduce = command.with(Variable::Seed, &failing.seed.to_string());
        let description = wrap("", "", &checkpoint.description);
        Ok(Some(RoundOutcome {
            headline: format!("{title} is not reached. {}", failing.headline()),
            text: format!("{description}\n{}\nTo reproduce it: {reproduce}\n", run.text),
            ..run
        }))
    }

    /// Shows a missed checkpoint, and then sweeps until a run fails. Even if none does, the challenge isn't met.
    pub(super) async fn sweep_after_miss(
        &self,
        missed: RoundOutcome,
    ) -> Result<RoundOutcome, Error> {
        self.observer.explained(&missed);
        let mut swept = Swept::default();
        if let Err(why) = self.sweep(&mut swept, self.seeds).await? {
            return Ok(RoundOutcome::broken("The sweep did not finish.", why));
        }
        // The terminal has already shown this text. The web page needs it only if there is no report to show.
        let mut text = if missed.report.is_some() { String::new() } else { missed.text };
        text += &match &swept.failure {
            Some(failing) => {
                format!("The whole challenge fails too: {}\n", self.reproduce(failing.seed))
            }
            None => {
                "No run of the sweep fails, but the challenge also needs this checkpoint.\n".into()
            }
        };
        Ok(RoundOutcome { text, ..missed })
    }
}
