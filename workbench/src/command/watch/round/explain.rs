//! What a round does after a seed has failed: it shrinks the run, looks for a broken rule, and counts the other failures.

use std::time::Duration;
use std::{fmt, fs};

use tokio::time::{Instant, timeout};
use world::error::{Error, WRONG_ARGUMENTS};
use world::text::wrap;

use super::Round;
use super::runs::story;
use crate::assessment::Swept;
use crate::command::shrinking::{BRIEF_SEARCH, SHRINK_FURTHER};
use crate::command::status_line::status_message;
use crate::command::subprocess::child::{self, Finished};
use crate::command::watch::round_outcome::{Observer, RoundKind, RoundOutcome};
use crate::command::watch::subject::WatchSubject;
use crate::output::seed_outcome::SeedOutcome;

/// The successful build of a stage.
pub(super) struct Build {
    pub took: Duration,
    /// What the compiler printed.
    pub warnings: String,
}

impl fmt::Display for Build {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Built in {:.1} s.", self.took.as_secs_f64())
    }
}

impl<O: Observer> Round<'_, O> {
    /// Shrinks and reports the sweep's failure, then resumes the sweep. Repeats this if a worse failure turns up.
    pub(super) async fn explain_and_count(
        &self,
        mut swept: Swept,
        build: Option<&Build>,
        headline: impl FnOnce(&Swept) -> String,
    ) -> Result<RoundOutcome, Error> {
        let mut explained = RoundOutcome::of(RoundKind::Invalid, "", String::new());
        let mut is_rule_broken = None;
        while let Some(failing) = swept.take_unexplained() {
            self.announce(&failing, build);
            explained = self.explain(&failing).await?;
            explained.text.insert_str(0, build.map_or("", |build| &build.warnings));
            if failing.is_endless {
                // The run would never have finished. Skip the remaining seeds, which would probably be just as slow.
                return Ok(explained);
            }
            self.observer.explained(&explained);
            if self.interruption.is_requested() {
                return Err(Error::Interrupted);
            }

            if is_rule_broken.is_none() {
                is_rule_broken = Some(self.show_broken_rule().await?);
            }
            if let Err(why) = self.assessor().resume_sweep(&mut swept).await? {
                return Ok(RoundOutcome::broken("The sweep did not finish.", why));
            }
        }

        let mut outcome = RoundOutcome { headline: headline(&swept), ..explained.already_shown() };
        if is_rule_broken == Some(true) {
            outcome.headline += " A rule test fails too: its steps are in the terminal.";
        }
        outcome.text += &self.warnings(&swept);
        Ok(outcome)
    }

    /// Reports a failure as soon as it is found. If the run ended with an error, includes the error's full text.
    fn announce(&self, failing: &SeedOutcome, build: Option<&Build>) {
        let headline = match build {
            Some(build) => format!("{} {build}", failing.headline()),
            None => failing.headline(),
        };
        let mut details = format!("To reproduce it: {}\n", self.assessor().reproduce(failing.seed));
        details += &self.assessor().notes_on_seed(failing);
        let mut text = "The run will appear here.".to_owned();
        if let Some(error) = &failing.error {
            text = format!("\n{error}\n\n");
            details += &text;
        }
        self.observer.judged(RoundKind::Invalid, &headline, &details);
        self.observer.found(&RoundOutcome::of(RoundKind::Invalid, &headline, text));
    }

    /// Shows the steps of a rule test that fails. Returns whether there is one.
    async fn show_broken_rule(&self) -> Result<bool, Error> {
        let Some(steps) = self.assessor().find_broken_rule().await? else { return Ok(false) };
        let headline = "A rule test fails too, which may be the cause.";
        self.observer.judged(RoundKind::Invalid, headline, &format!("\n{steps}\n"));
        Ok(true)
    }

    /// Shrinks the failing run. If that isn't possible, shows the whole run and says why it wasn't shrunk.
    async fn explain(&self, failing: &SeedOutcome) -> Result<RoundOutcome, Error> {
        let start = Instant::now();
        let mut why_whole = failing.why_not_shrinkable().map(str::to_owned);
        if why_whole.is_none() {
            let shrunk = self.shrink(failing.seed).await?;
            let has_timed_out =
                self.shrinking_timeout().is_some_and(|timeout| start.elapsed() >= timeout);
            if has_timed_out && shrunk.stdout.is_empty() {
                why_whole = Some("the seed did not fail again within a minute".to_owned());
            } else if shrunk.status.code() == Some(WRONG_ARGUMENTS.into()) {
                why_whole = shrunk.stderr.lines().last().map(str::to_owned);
            } else {
                let mut outcome = self.read_run(RoundKind::Invalid, story(&shrunk))?;
                let scenario = self.subject.store().join("latest/scenario.toml");
                outcome.smallest = fs::read_to_string(&scenario).ok();
                if outcome.smallest.is_some() {
                    let command = self.subject.keep_scenario(&scenario, self.flags())?;
                    outcome.text += &format!("\nTo run it: {command}\n");
                    if has_timed_out
                        && let Some(command) = self.subject.shrink_command(self.flags())
                    {
                        outcome.text += &format!("{SHRINK_FURTHER}{}\n", self.jobs.add_to(command));
                    }
                }
                let seconds = start.elapsed().as_secs_f64();
                let ending = if has_timed_out { "Stopped shrinking after" } else { "Shrunk in" };
                outcome.headline = format!("{} {ending} {seconds:.1} s.", failing.headline());
                return Ok(outcome);
            }
        }
        let mut outcome = match (&failing.error, self.subject) {
            // Don't rerun the seed: the error has been shown already, and a real node may not crash again.
            (Some(error), WatchSubject::Program(_)) => {
                RoundOutcome::of(RoundKind::Invalid, "", format!("{error}\n"))
            }
            _ => self.rerun_failing(self.flags(), failing.seed).await?,
        };
        let note = format!("No smallest run: {}", why_whole.unwrap_or_default());
        outcome.text += &format!("\n{}", wrap("", "", &note));
        Ok(RoundOutcome { headline: failing.headline(), ..outcome })
    }

    /// A simulation's search limits its work instead, so that it is deterministic.
    fn shrinking_timeout(&self) -> Option<Duration> {
        matches!(self.subject, WatchSubject::Program(_)).then_some(BRIEF_SEARCH)
    }

    /// Waits until shrinking should end with the smallest run so far.
    async fn end_of_shrinking(&self) {
        let limit = self.shrinking_timeout().unwrap_or(Duration::MAX);
        let _ = timeout(limit, self.interruption.requested()).await;
    }

    /// Runs the `shrink` command, shows its progress, and forwards Ctrl-C to it.
    async fn shrink(&self, seed: u64) -> Result<Finished, Error> {
        self.observer.doing(&format!("shrinking seed {seed}"));
        let show = |line: &str| {
            status_message(line).into_iter().for_each(|doing| self.observer.doing(doing))
        };
        let mut command = self.subject.command(
            "shrink",
            &[self.flags_of_run(self.flags(), seed), self.jobs.words()].concat(),
        );
        self.interruption.set_shrinking(true);
        let finished = child::run_observed(&mut command, &[], show, self.end_of_shrinking()).await;
        self.interruption.set_shrinking(false);
        match finished? {
            finished if self.interruption.is_requested() && finished.stdout.is_empty() => {
                Err(Error::Interrupted)
            }
            finished => Ok(finished),
        }
    }
}
