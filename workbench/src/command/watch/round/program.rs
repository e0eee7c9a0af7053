//! The round of a program in any language. Its runs take real time, so a valid one is shown only after the sweep.

use world::error::Error;
use world::text::counted;

use super::Round;
use crate::assessment::{Assessment, Failure, Swept};
use crate::command::stale_program;
use crate::command::watch::program::WatchedProgram;
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};
use crate::output::seed_outcome::SeedOutcome;

impl<O: Observer> Round<'_, O> {
    pub(super) async fn run_program(
        &self,
        program: &WatchedProgram,
    ) -> Result<RoundOutcome, Error> {
        if let Some(why) = program.missing() {
            return Ok(RoundOutcome::broken("The program is missing.", why));
        }
        program.clean()?;
        stale_program::warn(&program.node.file);

        let Assessment { result, swept } = self.assessor().assess().await?;
        match result {
            Ok(_) => self.show_valid_run(&swept).await,
            Err(Failure::Unfinished { output, .. }) => Ok(does_not_run(output)),
            Err(Failure::Seed(failing)) => match failing.error {
                Some(error) if Error::is_system_message(&error) => Ok(does_not_run(error + "\n")),
                _ => self.explain_and_count(swept, None, count_failures).await,
            },
            Err(failure) => Ok(self.without_run(&failure, &swept)),
        }
    }

    /// Reports that a program passed with every seed. The sweep stored no runs, so this reruns one seed to show it.
    async fn show_valid_run(&self, swept: &Swept) -> Result<RoundOutcome, Error> {
        let took = format!("Swept in {:.0} s.", swept.took.as_secs_f64());
        let headline = format!("No run failed in {}.", counted(self.seeds, "seed"));
        self.observer.judged(RoundKind::Valid, &headline, "");
        self.observer.found(&self.passed(RoundOutcome::valid(), swept, &took));

        let seed = self.first_seed();
        let run = self.rerun_valid(seed).await?;
        if run.kind == RoundKind::Valid {
            return Ok(self.passed(run, swept, &took));
        }
        let headline = format!("Seed {seed} was valid in the sweep, but not when it ran again.");
        Ok(RoundOutcome { headline, ..run })
    }
}

fn does_not_run(why: String) -> RoundOutcome {
    let may_be_transient = Error::is_system_message(&why);
    RoundOutcome { may_be_transient, ..RoundOutcome::broken("The program does not run.", why) }
}

fn count_failures(swept: &Swept) -> String {
    let failure = swept.failure.as_ref().map(SeedOutcome::headline).unwrap_or_default();
    let (valid, failed) = swept.tally.counts();
    let runs = counted(valid + failed, "run");
    format!("{failure} Not valid: {failed} of {runs}. Swept in {:.0} s.", swept.took.as_secs_f64())
}
