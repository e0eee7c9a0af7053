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
//! the result is [`Failure::Run`]. Commands differ only in what they show meanwhile, and explain afterwards.
//!
//! A program in another language gets the same assessment. Its tester runs real processes, and has no rule tests.

mod diagnosis;
mod failure;
mod in_process;
mod requirements;

use std::ops::{ControlFlow, Range};
use std::time::Duration;

use runner::system::fatal_seed;
use tokio::time::Instant;
use workbench_make::{Goal, Invocation, Variable, latest_failure};
use world::error::Error;
use world::text::wrap;

pub use self::diagnosis::Diagnosis;
use self::failure::MissedCheckpoint;
pub use self::failure::{Failure, FirstFailure};
pub use self::requirements::{
    Assessed, Assignment, Requirements, default_process_seeds, default_seeds,
};
use crate::checkpoint::{self, Checkpoint};
use crate::options::Options;
use crate::options::words::{values, without_flags};
use crate::output::labels::SeedFailure;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::stricter::{fails_strict_check, finding_note, notes_on_seed};
use crate::output::tally::Tally;
use crate::simulation::warnings::runaway_advice;

/// Why Maelstrom may pass a server that misses a checkpoint.
const CHECKPOINT_NOTE: &str = "A checkpoint is a scripted run, which Maelstrom doesn't have.\n";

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

    /// Builds and runs the rule tests, and tells `doing` about their progress.
    async fn test_rules(&self, challenge: &str, doing: &dyn Fn(&str)) -> Result<RuleTests, Error>;

    /// The command for a single run with these flags, as a person would type it without `make`.
    fn test_command(&self, flags: &[&str]) -> String;
}

/// How a sweep ended: with its [warnings](Swept::warnings), or with the output of a program that exited before it had
/// judged every seed.
pub type SweepEnd = Result<String, String>;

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
    pub swept: Swept,
}

/// The runs of an assessment's sweep, which stops at the first failure.
#[derive(Debug, Default)]
pub struct Swept {
    pub tally: Tally,
    /// Lines about what the server does that a simulation may not test, such as reading the wall clock.
    pub warnings: String,
    pub took: Duration,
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
    fn remember(&self, failure: &Failure) {
        let Some(stage) = self.requirements.subject.stage() else { return };
        let command = match failure {
            Failure::Unfinished { command, .. } => command.clone(),
            Failure::Run(run) => Some(self.reproduce_run(run)),
            _ => None,
        };
        match command {
            Some(command) => latest_failure::remember(&command),
            None => latest_failure::forget(stage),
        }
    }

    async fn run_checkpoints(&self) -> Result<Option<Failure>, Error> {
        let checkpoints = &self.requirements.checkpoints;
        for (number, checkpoint) in (1..).zip(checkpoints) {
            let label = format!("{number} of {} ({})", checkpoints.len(), checkpoint.name);
            let title = format!("Checkpoint {label}");
            self.progress.doing(&format!("checkpoint {number} of {}", checkpoints.len()));

            let flags = self.checkpoint_flags(checkpoint);
            let mut failing = None;
            let mut spoiled = 0;
            let ended = self.tester.sweep(&flags, 1, checkpoint::SEEDS, |outcome| {
                if outcome.failure == Some(SeedFailure::Overload) {
                    spoiled += 1;
                } else if !outcome.is_valid() {
                    failing = Some(outcome);
                    return ControlFlow::Break(());
                }
                ControlFlow::Continue(())
            });
            if let Err(output) = ended.await? {
                let command =
                    fatal_seed(&output, 1).map(|seed| self.reproduce_checkpoint(checkpoint, seed));
                return Ok(Some(Failure::Unfinished { part: title, output, command }));
            }
            if let Some(outcome) = failing {
                let missed = Some(MissedCheckpoint { label, checkpoint: checkpoint.clone() });
                return Ok(Some(Failure::Run(Box::new(FirstFailure { outcome, missed }))));
            }
            if spoiled > 0 {
                return Ok(Some(Failure::Overloaded { spoiled, seeds: checkpoint::SEEDS }));
            }
            self.progress.checkpoint_is_reached(&title);
        }
        Ok(None)
    }

    async fn run_sweep(&self, swept: &mut Swept) -> Result<Option<Failure>, Error> {
        // A simulated run is quick, so the first one is reported alone. Real runs are slow, so they all start at once.
        let alone = u64::from(self.requirements.subject.is_simulated());
        if alone > 0 {
            if let Some(failure) = self.sweep_part("The simulation", 0..alone, swept).await? {
                return Ok(Some(failure));
            }
            self.progress.first_seed_is_valid().await?;
        }
        if alone < self.seeds
            && let Some(failure) = self.sweep_part("The sweep", alone..self.seeds, swept).await?
        {
            return Ok(Some(failure));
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
        Ok(match self.tester.test_rules(challenge, &|what| self.progress.doing(what)).await? {
            RuleTests::Absent => Ok(String::new()),
            RuleTests::Succeeded(output) => Ok(output),
            RuleTests::DoNotCompile(errors) => Err(Failure::RuleTestsDoNotCompile(errors)),
            RuleTests::Failed(output) => Err(Failure::BrokenRule(output)),
        })
    }

    /// The output of a failing rule test, if that may explain `run`. Its few steps are usually clearer than the run, and
    /// they name the rule.
    pub async fn find_broken_rule(&self, run: &FirstFailure) -> Result<Option<String>, Error> {
        if !run.suggests_broken_rule() {
            return Ok(None);
        }
        self.progress.doing("running any rule tests");
        match self.run_rule_tests().await? {
            Err(Failure::BrokenRule(output)) => Ok(Some(output)),
            _ => Ok(None),
        }
    }

    /// Judges the seeds at these `indices` of the sweep, until one fails. `part` names them if their program exits early.
    async fn sweep_part(
        &self,
        part: &str,
        indices: Range<u64>,
        swept: &mut Swept,
    ) -> Result<Option<Failure>, Error> {
        let first = self.requirements.first_seed().saturating_add(indices.start);
        let mut judged = indices.start;
        let mut failing = None;
        let start = Instant::now();
        self.progress.doing(&format!("{judged} of {} seeds", self.seeds));
        let count = indices.end - indices.start;
        let ended = self.tester.sweep(&self.requirements.flags, first, count, |outcome| {
            if outcome.has_failed() {
                failing = Some(outcome);
                return ControlFlow::Break(());
            }
            swept.tally.add(outcome);
            judged += 1;
            self.progress.doing(&format!("{judged} of {} seeds", self.seeds));
            ControlFlow::Continue(())
        });
        let ended = ended.await?;
        swept.took += start.elapsed();

        match ended {
            Ok(warnings) => swept.warnings = warnings,
            Err(output) => {
                let command = fatal_seed(&output, first).map(|seed| self.reproduce(seed));
                return Ok(Some(Failure::Unfinished { part: part.to_owned(), output, command }));
            }
        }
        Ok(failing.map(|outcome| Failure::Run(Box::new(FirstFailure { outcome, missed: None }))))
    }

    /// The flags with which `run` has failed, except its seed.
    pub fn flags_of(&self, run: &FirstFailure) -> Vec<String> {
        match &run.missed {
            Some(missed) => self.checkpoint_flags(&missed.checkpoint),
            None => self.requirements.flags.clone(),
        }
    }

    fn checkpoint_flags(&self, checkpoint: &Checkpoint) -> Vec<String> {
        let mut flags = vec!["--scenario".to_owned(), checkpoint.path.display().to_string()];
        if let Some(command) = self.make_command_for(checkpoint) {
            flags.extend(["--reproduce-with".to_owned(), command.to_string()]);
        }
        flags
    }

    fn make_command_for(&self, checkpoint: &Checkpoint) -> Option<Invocation> {
        if checkpoint.is_built_in {
            return None;
        }
        let command = match self.requirements.subject.stage() {
            Some(stage) => Invocation::of(Goal::Simulate).with(Variable::Stage, stage),
            None => self.make_run_command()?,
        };
        Some(command.with(Variable::Scenario, &checkpoint.path.display().to_string()))
    }

    /// The `make run` that names only the program and its arguments, if make has started this assessment.
    fn make_run_command(&self) -> Option<Invocation> {
        let flags: Vec<&str> = self.requirements.flags.iter().map(String::as_str).collect();
        let typed = Invocation::read(values(&flags, &["--reproduce-with"]).pop()?)?;
        let command = Invocation::of(Goal::Run).with(Variable::Bin, typed.get(Variable::Bin)?);
        let typed_flags = format!(" {}", typed.get_or(Variable::Flags, ""));
        Some(match typed_flags.split_once(" -- ") {
            Some((_, arguments)) => command.with(Variable::Flags, &format!("-- {arguments}")),
            None => command,
        })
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

    /// The command that reproduces and explains a failing run.
    pub fn reproduce_run(&self, FirstFailure { outcome, missed }: &FirstFailure) -> String {
        match missed {
            Some(missed) => self.reproduce_checkpoint(&missed.checkpoint, outcome.seed),
            None => self.reproduce(outcome.seed),
        }
    }

    fn reproduce_checkpoint(&self, checkpoint: &Checkpoint, seed: u64) -> String {
        let seed = seed.to_string();
        if let Some(command) = self.make_command_for(checkpoint) {
            return command.with(Variable::Seed, &seed).to_string();
        }
        let path = checkpoint.path.display().to_string();
        self.tester.test_command(&["--scenario", &path, "--seed", &seed])
    }

    /// Says if Maelstrom doesn't check the run's finding. A checkpoint has requirements of its own, so it gets this note
    /// only if `--strict=false` would help.
    pub fn finding_note(&self, FirstFailure { outcome, missed }: &FirstFailure) -> Option<String> {
        if missed.is_some() && !fails_strict_check(outcome) {
            return None;
        }
        let options = Options::parse(self.requirements.flags.iter().map(String::as_str)).ok()?;
        finding_note(&options, outcome)
    }

    /// Lines that say why Maelstrom may pass a server that fails this run.
    pub fn notes(&self, run @ FirstFailure { outcome, missed }: &FirstFailure) -> String {
        if missed.is_some() {
            return self
                .finding_note(run)
                .map_or(CHECKPOINT_NOTE.to_owned(), |note| wrap("", "", &note));
        }
        let Ok(mut options) = Options::parse(self.requirements.flags.iter().map(String::as_str))
        else {
            return String::new();
        };
        if let Assessed::Program(..) = self.requirements.subject {
            options = options.for_processes();
        }
        notes_on_seed(&options, outcome).iter().map(|note| wrap("", "", note)).collect()
    }

    /// The warnings about a sweep in which no run has failed.
    pub fn warnings(&self, swept: &Swept) -> String {
        swept.tally.warning_rows(|seed| self.reproduce(seed)).to_string() + &swept.warnings
    }

    /// The whole result, for a command that doesn't explain failures itself.
    pub async fn report(&self, assessment: &Assessment) -> Result<String, Error> {
        let warnings = self.warnings(&assessment.swept);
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

        let headline = match failure {
            Failure::Overloaded { .. } => failure.headline(),
            _ => format!("{} {}", self.requirements.describe_failure(), failure.headline()),
        };
        let mut text = wrap("", "", &headline) + &failure.details();
        if let Failure::NoEvidence(_) = failure {
            text += &warnings;
        }
        if let Failure::Run(run) = failure {
            let command = self.reproduce_run(run);
            text += &format!("{}To see why: {command}\n", self.notes(run));
            text += &runaway_advice(&run.outcome, &command);
            if let Some(broken) = self.find_broken_rule(run).await? {
                text += &format!("\nA rule test fails too, which may be the cause.\n\n{broken}");
            }
        }
        Ok(text + &self.requirements.advice())
    }
}
