//! Decides whether a server *meets* its challenge. `make watch`, `make test`, `make progress` and
//! [`Stage::assert_meets_challenge`](crate::Stage::assert_meets_challenge) all ask [`Assessor::assess`], so they agree.
//!
//! A verdict is about one run, but an *assessment* is about a server. It has three parts, and ends at the first failure:
//!
//! 1. The challenge's checkpoints, in order.
//! 2. A sweep. Every run must be valid, and together they must show that the nodes serve their clients.
//! 3. The rule tests. They come last, because a basic bug would fail them under the name of an unrelated rule, and
//!    because their build must not delay the first verdict.
//!
//! For example, `make test MODULE=mine` makes an [`Assignment`], which looks up the [`Requirements`]: 3 checkpoints and
//! 1,000 seeds of `raft-log`. The stage's simulation is the [`Tester`] that executes those runs. If seed 3 is invalid,
//! the result is [`Failure::Seed`]. Commands differ only in what they show meanwhile, and explain afterwards.

mod diagnosis;
mod failure;
mod in_process;
mod requirements;
mod swept;

use std::ops::ControlFlow;

use runner::system::fatal_seed;
use tokio::time::Instant;
use workbench_make::{Goal, Invocation, Variable, latest_failure};
use world::error::Error;
use world::text::wrap;

pub use self::diagnosis::Diagnosis;
pub use self::failure::{Failure, MissedCheckpoint};
pub use self::requirements::{Assessed, Assignment, Requirements, default_seeds};
pub use self::swept::Swept;
use crate::checkpoint::{self, Checkpoint};
use crate::options::Options;
use crate::options::words::without_flags;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::stricter::notes_on_seed;

/// Why Maelstrom may pass a server that misses a checkpoint.
pub const CHECKPOINT_NOTE: &str = "A checkpoint is a scripted run, which Maelstrom doesn't have.\n";

/// Executes the runs and the rule tests of the server that is being assessed.
pub trait Tester {
    /// Executes `count` runs from the seed `first`, and passes their outcomes to `each` until it returns `Break`.
    async fn sweep(
        &self,
        flags: &[String],
        first: u64,
        count: u64,
        each: impl FnMut(SeedOutcome) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error>;

    async fn test_rules(&self, challenge: &str) -> Result<RuleTests, Error>;

    /// Executes a failing run again, to examine its record. Returns `None` if that isn't possible.
    async fn diagnose(&self, _flags: &[String], _seed: u64) -> Option<Diagnosis> {
        None
    }

    /// The command for a single run with these flags, as a person would type it without `make`.
    fn test_command(&self, flags: &[&str]) -> String;
}

/// How a sweep ended. The error is the output of a program that exited before it had judged every seed.
pub type SweepEnd = Result<(), String>;

/// The result of a stage's rule tests, with what they or the compiler printed.
pub enum RuleTests {
    Absent,
    DoNotCompile(String),
    Failed(String),
    /// No test failed. The last line summarises the results.
    Succeeded(String),
}

/// Follows an assessment.
pub trait ProgressListener {
    /// A new activity has started, or the current one has advanced.
    fn doing(&self, what: &str);

    fn checkpoint_is_reached(&self, _title: &str) {}

    /// The first seed of a simulated sweep is valid. The other seeds wait until this returns.
    async fn first_seed_is_valid(&self) -> Result<(), Error> {
        Ok(())
    }
}

pub struct Assessment {
    /// After a pass, the output of the rule tests, which is empty if there are none.
    pub result: Result<String, Failure>,
    /// The runs of the sweep so far.
    pub swept: Swept,
}

pub struct Assessor<'a, C, P> {
    pub requirements: &'a Requirements,
    /// The number of seeds in the sweep.
    pub seeds: u64,
    pub tester: &'a C,
    pub progress: &'a P,
}

impl<C: Tester, P: ProgressListener> Assessor<'_, C, P> {
    /// Fails only if the assessment itself can't continue, for example because a program cannot be started.
    pub async fn assess(&self) -> Result<Assessment, Error> {
        let mut swept = Swept::default();
        let result = if let Some(failure) = self.run_checkpoints().await? {
            Err(failure)
        } else if let Some(failure) = self.run_sweep(&mut swept).await? {
            Err(failure)
        } else {
            self.progress.doing("all runs are valid; running any rule tests");
            self.run_rule_tests().await?
        };
        if let Err(failure) = &result {
            self.remember(failure);
        }
        Ok(Assessment { result, swept })
    }

    /// Records a stage's failure for `make debug`.
    pub fn remember(&self, failure: &Failure) {
        let Some(stage) = self.requirements.subject.stage() else { return };
        let command = match failure {
            Failure::Unfinished { command, .. } => command.clone(),
            _ => self.explain_command(failure),
        };
        match command {
            Some(command) => latest_failure::remember(&command),
            None => latest_failure::forget(stage),
        }
    }

    /// The failure of a sweep whose program has exited early with this `output`.
    pub fn unfinished(&self, part: &str, output: String) -> Failure {
        let seed = fatal_seed(&output, self.requirements.first_seed());
        let command = seed.map(|seed| self.reproduce(seed));
        Failure::Unfinished { part: part.to_owned(), output, command }
    }

    async fn run_checkpoints(&self) -> Result<Option<Failure>, Error> {
        let checkpoints = &self.requirements.checkpoints;
        for (number, checkpoint) in (1..).zip(checkpoints) {
            let title =
                format!("Checkpoint {number} of {} ({})", checkpoints.len(), checkpoint.name);
            self.progress.doing(&format!("checkpoint {number} of {}", checkpoints.len()));

            let flags = self.flags_of(checkpoint);
            let mut failing = None;
            let ended = self.tester.sweep(&flags, 1, checkpoint::SEEDS, |outcome| {
                if outcome.is_valid() {
                    return ControlFlow::Continue(());
                }
                failing = Some(outcome);
                ControlFlow::Break(())
            });
            if let Err(output) = ended.await? {
                let command =
                    fatal_seed(&output, 1).map(|seed| self.reproduce_checkpoint(checkpoint, seed));
                return Ok(Some(Failure::Unfinished { part: title, output, command }));
            }
            if let Some(outcome) = failing {
                let missed = MissedCheckpoint { title, checkpoint: checkpoint.clone(), outcome };
                return Ok(Some(Failure::Checkpoint(Box::new(missed))));
            }
            self.progress.checkpoint_is_reached(&title);
        }
        Ok(None)
    }

    async fn run_sweep(&self, swept: &mut Swept) -> Result<Option<Failure>, Error> {
        // A simulated run is quick, so the first one is reported alone. Real runs are slow, so they all start at once.
        if self.requirements.subject.is_simulated() {
            if let Err(output) = self.sweep_up_to(swept, 1).await? {
                return Ok(Some(self.unfinished("The simulation", output)));
            }
            if swept.failure.is_none() {
                self.progress.first_seed_is_valid().await?;
            }
        }
        if let Err(output) = self.resume_sweep(swept).await? {
            return Ok(Some(self.unfinished("The sweep", output)));
        }

        if let Some(outcome) = &swept.failure {
            return Ok(Some(Failure::Seed(Box::new(outcome.clone()))));
        }
        // A run that has neither passed nor failed was spoiled by an overloaded machine.
        let (_, spoiled) = swept.tally.counts();
        if spoiled > 0 {
            return Ok(Some(Failure::Overloaded { spoiled, seeds: self.seeds }));
        }
        let numbers = swept.tally.numbers();
        if numbers.missing_evidence().is_some() {
            return Ok(Some(Failure::NoEvidence(numbers.in_words())));
        }
        Ok(None)
    }

    async fn run_rule_tests(&self) -> Result<Result<String, Failure>, Error> {
        let Some(challenge) = &self.requirements.listed else { return Ok(Ok(String::new())) };
        Ok(match self.tester.test_rules(challenge).await? {
            RuleTests::Absent => Ok(String::new()),
            RuleTests::Succeeded(output) => Ok(output),
            RuleTests::DoNotCompile(errors) => Err(Failure::RuleTestsDoNotCompile(errors)),
            RuleTests::Failed(output) => Err(Failure::BrokenRule(output)),
        })
    }

    /// The output of a failing rule test, if there is one. After [`Failure::Seed`], its few steps are usually clearer
    /// than the run, and they name the rule.
    pub async fn find_broken_rule(&self) -> Result<Option<String>, Error> {
        self.progress.doing("running any rule tests");
        match self.run_rule_tests().await? {
            Err(Failure::BrokenRule(output)) => Ok(Some(output)),
            _ => Ok(None),
        }
    }

    /// Continues the sweep until all seeds are judged, or until a failure is worse than any that has been explained.
    pub async fn resume_sweep(&self, swept: &mut Swept) -> Result<SweepEnd, Error> {
        self.sweep_up_to(swept, self.seeds).await
    }

    /// `count` includes the seeds that are already judged.
    async fn sweep_up_to(&self, swept: &mut Swept, count: u64) -> Result<SweepEnd, Error> {
        let first = self.requirements.first_seed();
        // Runs of real processes finish in any order, so search for the first seed that has no outcome yet.
        let pending = (0..count).find(|index| !swept.has(first.saturating_add(*index)));
        let Some(done) = pending.filter(|_| !swept.is_enough()) else { return Ok(Ok(())) };

        self.show_counts(swept);
        let start = Instant::now();
        let flags = &self.requirements.flags;
        let ended = self.tester.sweep(flags, first.saturating_add(done), count - done, |outcome| {
            swept.add(outcome);
            self.show_counts(swept);
            if swept.is_enough() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        let ended = ended.await;
        swept.took += start.elapsed();
        ended
    }

    fn show_counts(&self, swept: &Swept) {
        let (valid, other) = swept.tally.counts();
        self.progress.doing(&format!(
            "{} of {} seeds, {other} not valid",
            valid + other,
            self.seeds
        ));
    }

    /// The flags of a checkpoint's runs.
    pub fn flags_of(&self, checkpoint: &Checkpoint) -> Vec<String> {
        let mut flags = vec!["--scenario".to_owned(), checkpoint.path.display().to_string()];
        if let Some(command) = self.make_command_for(checkpoint) {
            flags.extend(["--reproduce-with".to_owned(), command.to_string()]);
        }
        flags
    }

    fn make_command_for(&self, checkpoint: &Checkpoint) -> Option<Invocation> {
        let stage = self.requirements.subject.stage().filter(|_| !checkpoint.is_built_in)?;
        let command = Invocation::of(Goal::Simulate).with(Variable::Stage, stage);
        Some(command.with(Variable::Scenario, &checkpoint.path.display().to_string()))
    }

    /// The command that reproduces and explains a run of the sweep.
    pub fn reproduce(&self, seed: u64) -> String {
        let flags = || self.requirements.flags.iter().map(String::as_str);
        if let Ok(options) = Options::parse(flags())
            && options.reproduce_with.is_some()
        {
            return options.reproduce(seed);
        }
        let seed = seed.to_string();
        let mut flags = without_flags(flags(), &["--seed"], &[]);
        flags.extend(["--seed", &seed]);
        self.tester.test_command(&flags)
    }

    /// The command that reproduces and explains the run in which a checkpoint was missed.
    pub fn reproduce_miss(&self, missed: &MissedCheckpoint) -> String {
        self.reproduce_checkpoint(&missed.checkpoint, missed.outcome.seed)
    }

    fn reproduce_checkpoint(&self, checkpoint: &Checkpoint, seed: u64) -> String {
        let seed = seed.to_string();
        if let Some(command) = self.make_command_for(checkpoint) {
            return command.with(Variable::Seed, &seed).to_string();
        }
        let path = checkpoint.path.display().to_string();
        self.tester.test_command(&["--scenario", &path, "--seed", &seed])
    }

    /// A line with the command that reduces a missed checkpoint to the few events that matter.
    fn shrinking_advice(&self, missed: &MissedCheckpoint) -> String {
        let Some(command) = self.make_command_for(&missed.checkpoint) else { return String::new() };
        if !missed.outcome.is_shrinkable() {
            return String::new();
        }
        let command =
            command.with_goal(Goal::Shrink).with(Variable::Seed, &missed.outcome.seed.to_string());
        format!("To see the events that cause it: {command}\n")
    }

    /// Lines that say why Maelstrom may pass a server with this failure.
    pub fn notes(&self, failure: &Failure) -> String {
        match failure {
            Failure::Seed(outcome) => self.notes_on_seed(outcome),
            Failure::Checkpoint(_) => CHECKPOINT_NOTE.to_owned(),
            _ => String::new(),
        }
    }

    /// Like [`Self::notes`], for a run of the sweep.
    pub fn notes_on_seed(&self, outcome: &SeedOutcome) -> String {
        let Ok(mut options) = Options::parse(self.requirements.flags.iter().map(String::as_str))
        else {
            return String::new();
        };
        if let Assessed::Program(..) = self.requirements.subject {
            options = options.for_processes();
        }
        notes_on_seed(&options, outcome).iter().map(|note| wrap("", "", note)).collect()
    }

    /// The command that explains a failure, if it happened in a single run.
    pub fn explain_command(&self, failure: &Failure) -> Option<String> {
        match failure {
            Failure::Checkpoint(missed) => Some(self.reproduce_miss(missed)),
            Failure::Seed(outcome) => Some(self.reproduce(outcome.seed)),
            _ => None,
        }
    }

    /// The lines that follow a failure's headline. A checkpoint's run is executed again, in case its record has the cause.
    async fn details(&self, failure: &Failure) -> String {
        if let Failure::Checkpoint(missed) = failure
            && missed.outcome.verdict.is_some()
            && let Some(diagnosis) =
                self.tester.diagnose(&self.flags_of(&missed.checkpoint), missed.outcome.seed).await
        {
            return missed.details(&diagnosis);
        }
        failure.details()
    }

    /// The whole result, for a command that doesn't explain failures itself.
    pub async fn report(&self, assessment: &Assessment) -> Result<String, Error> {
        let warnings = assessment.swept.tally.warning_rows(|seed| self.reproduce(seed));
        let failure = match &assessment.result {
            Ok(rule_tests) => {
                let pass = self.requirements.describe_pass(self.seeds);
                return Ok(format!(
                    "{rule_tests}{warnings}{}{}",
                    wrap("", "", &pass),
                    self.requirements.advice()
                ));
            }
            Err(failure) => failure,
        };

        let headline = format!("{} {}", self.requirements.describe_failure(), failure.headline());
        let mut text =
            wrap("", "", &headline) + &self.details(failure).await + &self.notes(failure);
        if let Failure::NoEvidence(_) = failure {
            text += &warnings.to_string();
        }
        if let Some(command) = self.explain_command(failure) {
            text += &format!("To see why: {command}\n");
            text += &failure.runaway_advice(&command);
        }
        if let Failure::Checkpoint(missed) = failure {
            text += &self.shrinking_advice(missed);
        }
        if let Failure::Seed(outcome) = failure
            && !outcome.is_endless
            && let Some(broken) = self.find_broken_rule().await?
        {
            text += &format!("\nA rule test fails too, which may be the cause.\n\n{broken}");
        }
        Ok(text + &self.requirements.advice())
    }
}
