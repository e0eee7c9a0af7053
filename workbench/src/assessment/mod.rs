//! Decides whether a server *meets* its challenge. `make watch`, `make test`, `make progress` and
//! [`Stage::assert_meets_challenge`](crate::Stage::assert_meets_challenge) all ask [`Assessor::assess`], so they agree.
//!
//! A verdict is about one run, but an *assessment* is about a server. It has four parts:
//!
//! 1. The checkpoints that are steps on the way, in order.
//! 2. A sweep. Every run must be valid, and together they must show that the nodes serve their clients.
//! 3. The checkpoints that are final tests. They are about corner cases, and the sweep explains common mistakes better.
//! 4. The rule tests. They come last, because a basic bug would fail them under the name of an unrelated rule, and
//!    because their build must not delay the first verdict.
//!
//! The server *fails* at the first run or rule that proves a fault. If that run only misses a target, a few more seeds are
//! tried, because a violation matters more. An undecided run proves nothing, so the search
//! continues. If it finds no fault, the server then has *no verdict*.
//!
//! For example, `make test MODULE=mine` makes an [`Assignment`], which looks up the [`Requirements`]: 3 checkpoints and
//! 1,000 seeds of `raft-log`. The stage's simulation is the [`Tester`] that executes those runs. If seed 3 is invalid,
//! the result is [`Unmet::Run`]. Commands differ only in what they show meanwhile, and explain afterwards.
//!
//! A program in another language gets the same assessment. Its tester runs real processes, and has no rule tests.

mod diagnosis;
mod in_process;
mod reproduce;
mod requirements;
#[cfg(test)]
mod tests;
mod unmet;

use std::ops::{ControlFlow, Range};
use std::time::Duration;

use runner::system::fatal_seed;
use tokio::time::Instant;
use workbench_make::latest_failure;
use world::checker::Finding;
use world::error::{Error, IncidentKind};
use world::text::wrap;

pub use self::diagnosis::Diagnosis;
pub use self::requirements::{
    Assessed, Assignment, Requirements, default_process_seeds, default_seeds,
};
use self::unmet::MissedCheckpoint;
pub use self::unmet::{FirstFailure, Unmet};
use crate::checkpoint::{self, Checkpoint, CheckpointKind};
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::outcome::Outcome;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::stricter::{fails_strict_check, finding_note, notes_on_seed};
use crate::output::tally::Tally;
use crate::simulation::warnings::runaway_advice;

/// Why Maelstrom may pass a server that misses a checkpoint.
const CHECKPOINT_NOTE: &str = "A checkpoint is a scripted run, which Maelstrom doesn't have.\n";

/// After a missed target, the search for a violation ends after this many seeds, or this many messages.
const EXTRA_SEEDS: u64 = 40;
const EXTRA_MESSAGES: f64 = 500_000.0;

/// Executes the runs and the rule tests of the server that is being assessed.
pub trait Tester {
    /// Executes `count` runs from the seed `first`, and reports to `each` until it returns `Break`.
    async fn sweep(
        &self,
        flags: &[String],
        first: u64,
        count: u64,
        each: impl FnMut(SweepEvent) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error>;

    /// Builds and runs the rule tests, and tells `doing` about their progress.
    async fn test_rules(&self, challenge: &str, doing: &dyn Fn(&str)) -> Result<RuleTests, Error>;

    /// The command for a single run with these flags, as a person would type it without `make`.
    fn test_command(&self, flags: &[&str]) -> String;
}

/// What a [`Tester`] reports during a sweep.
#[expect(clippy::large_enum_variant, reason = "whoever matches an outcome owns it")]
pub enum SweepEvent {
    Judged(SeedOutcome),
    /// Words about the real runs that are in progress, such as `4 running`.
    Running(String),
}

/// How a sweep ended: with its [warnings](Swept::warnings), or before it had judged every seed.
pub type SweepEnd = Result<String, EarlyExit>;

/// The program that executes the runs has exited too early.
pub struct EarlyExit {
    pub output: String,
    /// Whether real nodes have failed while they were set up.
    pub has_failed_set_up: bool,
}

/// The result of a stage's rule tests, with what they or the compiler printed.
pub enum RuleTests {
    Absent,
    DoNotCompile(String),
    Failed(String),
    /// No rule is broken, but some tests couldn't arrange their situation.
    Untested(String),
    /// Every rule has passed. The last line summarises the results.
    Succeeded(String),
}

/// Follows an assessment.
pub trait ProgressListener {
    /// A new activity has started, or the current one has advanced.
    fn doing(&self, what: &str);

    fn checkpoint_is_reached(&self, _title: &str) {}

    /// The server has failed, but the search continues for a run that says more.
    fn target_is_missed(&self, _first: &FirstFailure) {}

    /// The first seed of a simulated sweep is valid. The other seeds wait until this returns.
    async fn first_seed_is_valid(&self) -> Result<(), Error> {
        Ok(())
    }
}

pub struct Assessment {
    /// After a pass, the output of the rule tests, which is empty if there are none.
    pub result: Result<String, Unmet>,
    pub swept: Swept,
}

/// The runs of an assessment's sweep that have passed.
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
    pub jobs: Jobs,
    pub tester: &'a C,
    pub progress: &'a P,
}

/// A part of an assessment that executes runs.
enum AssessmentPart<'a> {
    /// A checkpoint, and its number.
    Checkpoint(usize, &'a Checkpoint),
    /// The seeds at these indices of the sweep.
    Sweep(Range<u64>),
}

impl<C: Tester, P: ProgressListener> Assessor<'_, C, P> {
    /// Fails only if the assessment itself can't continue, for example because a program cannot be started.
    pub async fn assess(&self) -> Result<Assessment, Error> {
        let mut swept = Swept::default();
        let result = self.find_result(&mut swept).await?;
        if let Err(unmet) = &result {
            self.remember(unmet);
        }
        Ok(Assessment { result, swept })
    }

    async fn find_result(&self, swept: &mut Swept) -> Result<Result<String, Unmet>, Error> {
        let mut undecided = None;
        for part in self.parts() {
            let unmet = match part {
                AssessmentPart::Checkpoint(number, checkpoint) => {
                    self.run_checkpoint(number, checkpoint).await?
                }
                AssessmentPart::Sweep(indices) => self.run_sweep(indices, swept).await?,
            };
            match unmet {
                Some(Unmet::Run(first)) if self.may_hide_violation(&first) => {
                    return Ok(Err(Unmet::Run(Box::new(self.most_severe(*first).await?))));
                }
                Some(unmet) if unmet.outcome().is_failed() || unmet.is_unfinished_run() => {
                    return Ok(Err(unmet));
                }
                _ => undecided = undecided.or(unmet),
            }
        }
        let numbers = swept.tally.numbers();
        let no_evidence = numbers.missing_evidence().map(|_| Unmet::NoEvidence(numbers.in_words()));

        self.progress.doing("no run failed; running any rule tests");
        let rules = self.run_rule_tests().await?;
        Ok(match undecided.or(no_evidence) {
            Some(unmet) if !rules.as_ref().is_err_and(|rules| rules.outcome().is_failed()) => {
                Err(unmet)
            }
            _ => rules,
        })
    }

    /// A bug that loses data may be rare, and yet make most runs miss a cost target. Real runs are too slow to find out.
    fn may_hide_violation(&self, FirstFailure { run, missed }: &FirstFailure) -> bool {
        missed.is_none()
            && run.is_decided_by(Finding::MISSED_TARGETS)
            && self.requirements.subject.is_simulated()
    }

    /// Tries a few more seeds after the `first` failure, and returns the run that a sweep would choose as its example.
    async fn most_severe(&self, first: FirstFailure) -> Result<FirstFailure, Error> {
        let seed = first.run.seed;
        let left = self.seeds - (seed - self.requirements.first_seed()) - 1;
        if left == 0 {
            return Ok(first);
        }
        self.progress.target_is_missed(&first);
        self.progress.doing(&format!("seed {seed} misses a target; looking for a violation"));

        let mut example = first.run;
        let mut messages = 0.0;
        let flags = [self.requirements.flags.clone(), self.jobs.words()].concat();
        let search = self.tester.sweep(&flags, seed + 1, left.min(EXTRA_SEEDS), |event| {
            let SweepEvent::Judged(run) = event else { return ControlFlow::Continue(()) };
            messages += run.msgs_per_op * run.operations as f64;
            if run.has_violation() && run.is_better_example_than(Some(&example)) {
                example = run;
                return ControlFlow::Break(());
            }
            if messages > EXTRA_MESSAGES {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        // The server has failed already, so it doesn't matter if these runs can't finish.
        let _ = search.await?;
        Ok(FirstFailure { run: example, missed: None })
    }

    fn parts(&self) -> Vec<AssessmentPart<'_>> {
        let checkpoints = |kind| {
            let numbered = (1..).zip(&self.requirements.checkpoints);
            let of_kind = numbered.filter(move |(_, checkpoint)| checkpoint.kind == kind);
            of_kind.map(|(number, checkpoint)| AssessmentPart::Checkpoint(number, checkpoint))
        };
        // A simulated run is quick, so the first one is reported alone. Real runs are slow, so they all start at once.
        let alone = u64::from(self.requirements.subject.is_simulated());
        let sweep = [0..alone, alone..self.seeds].into_iter().filter(|indices| !indices.is_empty());

        let mut parts: Vec<AssessmentPart> = checkpoints(CheckpointKind::Step).collect();
        parts.extend(sweep.map(AssessmentPart::Sweep));
        parts.extend(checkpoints(CheckpointKind::Final));
        parts
    }

    /// Records a stage's failure for `make debug`.
    fn remember(&self, unmet: &Unmet) {
        let Some(stage) = self.requirements.subject.stage() else { return };
        let command = match unmet {
            Unmet::Unfinished { command, .. } => command.clone(),
            Unmet::Run(run) => Some(self.reproduce_run(run)),
            _ => None,
        };
        match command {
            Some(command) => latest_failure::remember(&command),
            None => latest_failure::forget(stage),
        }
    }

    async fn run_checkpoint(
        &self,
        number: usize,
        checkpoint: &Checkpoint,
    ) -> Result<Option<Unmet>, Error> {
        let count = self.requirements.checkpoints.len();
        let label = format!("{number} of {count} ({})", checkpoint.name);
        let title = format!("Checkpoint {label}");
        let activity = format!("checkpoint {number} of {count}");
        self.progress.doing(&activity);

        let is_simulated = self.requirements.subject.is_simulated();
        let runs = if is_simulated { checkpoint::SEEDS } else { checkpoint.real_runs() };
        let mut search = FaultSearch::default();
        let flags = [self.checkpoint_flags(checkpoint), self.jobs.words()].concat();
        let ended = self.tester.sweep(&flags, 1, runs, |event| match event {
            SweepEvent::Judged(outcome) => search.add(&outcome),
            SweepEvent::Running(running) => {
                self.progress.doing(&format!("{activity}; {running}"));
                ControlFlow::Continue(())
            }
        });
        if let Err(exit) = ended.await? {
            let seed = fatal_seed(&exit.output, 1);
            return Ok(Some(unfinished(
                title,
                exit,
                seed.map(|seed| self.reproduce_checkpoint(checkpoint, seed)),
            )));
        }
        let Some(run) = search.worst else {
            self.progress.checkpoint_is_reached(&title);
            return Ok(None);
        };
        let missed = Some(MissedCheckpoint { label, checkpoint: checkpoint.clone() });
        Ok(Some(Unmet::Run(Box::new(FirstFailure { run, missed }))))
    }

    /// Judges the seeds at these `indices` of the sweep, until one fails.
    async fn run_sweep(
        &self,
        indices: Range<u64>,
        swept: &mut Swept,
    ) -> Result<Option<Unmet>, Error> {
        let first = self.requirements.first_seed().saturating_add(indices.start);
        let is_first_alone = indices.end == 1 && self.requirements.subject.is_simulated();
        let mut judged = indices.start;
        let mut search = FaultSearch::default();
        let start = Instant::now();
        self.progress.doing(&format!("{judged} of {} seeds", self.seeds));

        let flags = [self.requirements.flags.clone(), self.jobs.words()].concat();
        let mut running = String::new();
        let ended = self.tester.sweep(&flags, first, indices.end - indices.start, |event| {
            match event {
                SweepEvent::Judged(outcome) => {
                    search.add(&outcome)?;
                    if !outcome.counts_against() {
                        swept.tally.add(outcome);
                    }
                    judged += 1;
                }
                SweepEvent::Running(words) => running = format!("; {words}"),
            }
            let mut activity = format!("{judged} of {} seeds{running}", self.seeds);
            if let Some(undecided) = &search.worst {
                activity += &format!("; seed {} has no verdict", undecided.seed);
            }
            self.progress.doing(&activity);
            ControlFlow::Continue(())
        });
        let ended = ended.await?;
        swept.took += start.elapsed();

        match ended {
            Ok(warnings) => swept.warnings = warnings,
            Err(exit) => {
                let part = if is_first_alone { "The simulation" } else { "The sweep" };
                let command = fatal_seed(&exit.output, first).map(|seed| self.reproduce(seed));
                return Ok(Some(unfinished(part.to_owned(), exit, command)));
            }
        }
        if is_first_alone && swept.tally.numbers().valid == 1 {
            self.progress.first_seed_is_valid().await?;
        }
        Ok(search.worst.map(|run| Unmet::Run(Box::new(FirstFailure { run, missed: None }))))
    }

    async fn run_rule_tests(&self) -> Result<Result<String, Unmet>, Error> {
        let Some(challenge) = &self.requirements.listed else { return Ok(Ok(String::new())) };
        Ok(match self.tester.test_rules(challenge, &|what| self.progress.doing(what)).await? {
            RuleTests::Absent => Ok(String::new()),
            RuleTests::Succeeded(output) => Ok(output),
            RuleTests::DoNotCompile(errors) => Err(Unmet::RuleTestsDoNotCompile(errors)),
            RuleTests::Untested(output) => Err(Unmet::UntestedRules(output)),
            RuleTests::Failed(output) => Err(Unmet::BrokenRule(output)),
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
            Err(Unmet::BrokenRule(output)) => Ok(Some(output)),
            _ => Ok(None),
        }
    }

    /// Says if Maelstrom doesn't check the run's finding. A checkpoint has requirements of its own, so it gets this note
    /// only if `--strict=false` would help.
    fn finding_note(&self, FirstFailure { run, missed }: &FirstFailure) -> Option<String> {
        if missed.is_some() && !fails_strict_check(run) {
            return None;
        }
        let options = Options::parse(self.requirements.flags.iter().map(String::as_str)).ok()?;
        finding_note(&options, run)
    }

    /// Lines that say why Maelstrom may pass a server that fails this run.
    pub fn notes(&self, first @ FirstFailure { run, missed }: &FirstFailure) -> String {
        if missed.is_some() {
            return self
                .finding_note(first)
                .map_or(CHECKPOINT_NOTE.to_owned(), |note| wrap("", "", &note));
        }
        let Ok(mut options) = Options::parse(self.requirements.flags.iter().map(String::as_str))
        else {
            return String::new();
        };
        if let Assessed::Program(..) = self.requirements.subject {
            options = options.for_processes();
        }
        notes_on_seed(&options, run).iter().map(|note| wrap("", "", note)).collect()
    }

    /// The warnings about a sweep in which no run has failed.
    pub fn warnings(&self, swept: &Swept) -> String {
        swept.tally.warning_rows(|seed| self.reproduce(seed)).to_string() + &swept.warnings
    }

    /// The whole result, for a command that doesn't explain failures itself.
    pub async fn report(&self, assessment: &Assessment) -> Result<String, Error> {
        let warnings = self.warnings(&assessment.swept);
        let unmet = match &assessment.result {
            Ok(rule_tests) => {
                let pass = self.requirements.describe_pass(self.seeds);
                return Ok(format!(
                    "{rule_tests}{warnings}{}{}",
                    wrap("", "", &pass),
                    self.requirements.advice()
                ));
            }
            Err(unmet) => unmet,
        };

        let headline = format!("{} {}", self.requirements.describe_unmet(unmet), unmet.headline());
        let mut text = wrap("", "", &headline) + &unmet.details();
        if let Unmet::NoEvidence(_) = unmet {
            text += &warnings;
        }
        // A withheld verdict explains itself, and the same seed may not show it again.
        if let Unmet::Run(first) = unmet
            && first.run.withheld_reason().is_none()
        {
            let command = self.reproduce_run(first);
            text += &format!("{}To see why: {command}\n", self.notes(first));
            text += &runaway_advice(&first.run, &command);
            if let Some(broken) = self.find_broken_rule(first).await? {
                text += &format!("\nA rule test fails too, which may be the cause.\n\n{broken}");
            }
        }
        Ok(text + &self.requirements.advice())
    }
}

/// Looks for a run that proves a fault. Until it finds one, it keeps the first undecided run.
#[derive(Default)]
struct FaultSearch {
    worst: Option<SeedOutcome>,
}

impl FaultSearch {
    /// Returns `Break` if the search is over. No run can follow a runaway, which has ended its program.
    fn add(&mut self, run: &SeedOutcome) -> ControlFlow<()> {
        if run.outcome.is_failed() || run.is_runaway() {
            self.worst = Some(run.clone());
            return ControlFlow::Break(());
        }
        if run.counts_against() {
            self.worst.get_or_insert_with(|| run.clone());
        }
        ControlFlow::Continue(())
    }
}

/// `command` reproduces the run in which a simulated node has ended the program, if one has.
fn unfinished(part: String, exit: EarlyExit, command: Option<String>) -> Unmet {
    let incident = match exit.has_failed_set_up {
        true => Some(IncidentKind::FailedSetUp),
        false => command.is_some().then_some(IncidentKind::Exit),
    };
    Unmet::Unfinished { part, output: exit.output, command, outcome: Outcome::new(None, incident) }
}
