//! The round of a program in any language. Its runs take real time, so a valid one is shown only after the sweep.

use world::error::Error;
use world::text::{counted, wrap};

use super::Round;
use super::explain::Explained;
use crate::assessment::{Assessment, Swept, Unmet};
use crate::command::shared::stale_program;
use crate::command::watch::failed_round::{FailedRound, FailurePart, ShownRun};
use crate::command::watch::program::WatchedProgram;
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};
use crate::outcome::{Doubt, RunOutcome};

impl<O: Observer> Round<'_, O> {
    pub(super) async fn run_program(
        &self,
        watched: &WatchedProgram,
    ) -> Result<RoundOutcome, Error> {
        if let Some(why) = watched.missing() {
            return Ok(RoundOutcome::broken("The program is missing.", why));
        }
        if let Err(stale) = stale_program::reject(&watched.program.node.file) {
            let why = wrap("", "", &format!("{stale}, and the sweep will start."));
            return Ok(RoundOutcome::broken("The program is out of date.", why));
        }
        watched.program.clean()?;

        let Assessment { result, swept } = self.assessor().assess().await?;
        match result {
            Ok(_) => self.show_valid_run(&swept).await,
            Err(unmet @ Unmet::Unfinished { outcome: RunOutcome::Failed(_), .. }) => {
                Ok(RoundOutcome::unfinished("The program does not run.", &unmet))
            }
            Err(Unmet::Unfinished { output, .. }) => Ok(does_not_run(output)),
            Err(Unmet::Run(failing)) => match failing.run.error {
                Some(error) if Error::is_system_message(&error) => Ok(does_not_run(error + "\n")),
                _ => self.show_failure(&failing, &swept, None).await,
            },
            Err(failure) => Ok(self.without_run(&failure, &swept, None)),
        }
    }

    /// Reports that a program passed with every seed. The sweep stored no runs, so this reruns one seed to show it.
    async fn show_valid_run(&self, swept: &Swept) -> Result<RoundOutcome, Error> {
        let took = format!("Swept in {:.0} s.", swept.took.as_secs_f64());
        let headline = format!("No run failed in {}.", counted(self.seeds, "seed"));
        self.observer.judged(RoundKind::PASSED, &headline, "");
        self.observer.found(&self.passed(RoundOutcome::valid(), swept, &took));

        let seed = self.first_seed();
        let mut rerun = self.rerun(self.flags(), seed).await?;
        if rerun.diagnosis.is_none() && !self.latest().join("run.json").exists() {
            return Ok(does_not_run(rerun.exit.await?.stderr));
        }

        // Real processes may fail on a seed that was valid before. An unknown verdict doesn't count as a failure,
        // because a busy machine is the likely cause.
        let failure = rerun
            .diagnosis
            .take_if(|diagnosis| diagnosis.outcome != RunOutcome::Undecided(Doubt::Unknown));
        let Some(diagnosis) = failure else {
            return Ok(self.passed(self.valid_run(rerun).await?, swept, &took));
        };

        let command = Some(self.assessor().reproduce(seed));
        let mut failed = FailedRound { command, ..self.failed_round(None) };
        failed.advice +=
            &format!("Seed {seed} was valid in the sweep, but not when it ran again.\n");
        let origin = format!("seed {seed}");
        let failed =
            failed.with_run(ShownRun { origin, is_checkpoint: false, search: None, diagnosis });
        self.observer.explained(&failed, FailurePart::Evidence);
        self.observer.explained(&failed, FailurePart::Clues);
        self.conclude(Explained { failed, rerun: Some(rerun) }).await
    }
}

fn does_not_run(why: String) -> RoundOutcome {
    let may_be_transient = Error::is_system_message(&why);
    RoundOutcome { may_be_transient, ..RoundOutcome::broken("The program does not run.", why) }
}
