//! `workbench progress`: lists the challenges that the user's own stages meet.
//!
//! Each stage is built, and then run with many seeds under every challenge that has the stage's workload. Results
//! aren't cached, so they always reflect the current code.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use clap::Args;
use runner::console::{Terminal, print};
use workbench_make::build::simulation_of;
use workbench_make::course::Course;
use workbench_make::{Goal, Invocation, Variable};
use world::error::Error;
use world::numbers::whole;
use world::text::{counted, truncate, wrap};

use super::status_line::StatusLine;
use super::subprocess::runtime::until_ctrl_c;
use super::subprocess::stage_program::{EXAMPLES, RuleTests, StageProgram, stage_crate};
use crate::challenge::{Catalogue, Challenge, read_challenges, read_flags};
use crate::checkpoint::{self, Checkpoint};
use crate::options::words::has;
use crate::output::tally::Tally;

/// How many seeds a stage must pass.
const SEEDS: u64 = 100;

/// Challenges with `--churn` need more seeds. Their runs are short, so each run is less likely to expose a bug.
const CHURN_SEEDS: u64 = 1000;

const MAX_REASON_CHARS: usize = 60;

/// Lists the challenges that your own stages meet
#[derive(Args)]
pub struct ProgressArguments {
    /// How many seeds a stage must pass, starting at seed 1 [default: 100, or 1000 for a challenge with --churn]
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=u64::MAX))]
    seeds: Option<u64>,

    /// Randomise the latency, request rate and run length for each seed
    #[arg(long)]
    draw: bool,

    /// The folder in which cargo puts examples
    #[arg(long, value_name = "FOLDER", default_value = EXAMPLES)]
    programs: PathBuf,
}

struct StageAttempt<'a> {
    challenge: &'a str,
    stage: &'a str,
    result: Result<(), Failure>,
}

enum Failure {
    DoesNotCompile,
    CannotRun(String),
    RarelyServes,
    MissesCheckpoint(String),
    FailsRuleTests,
    Fails { seed: u64, reason: String },
}

/// Formats a result such as `my-echo meets it`.
impl fmt::Display for StageAttempt<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let short =
            |why: &str| truncate(why.trim().lines().next().unwrap_or_default(), MAX_REASON_CHARS);
        write!(f, "{} ", self.stage)?;
        match &self.result {
            Ok(()) => write!(f, "meets it"),
            Err(Failure::DoesNotCompile) => write!(f, "does not compile"),
            Err(Failure::RarelyServes) => write!(f, "answers too few requests to be judged"),
            Err(Failure::MissesCheckpoint(name)) => write!(f, "misses a checkpoint: {name}"),
            Err(Failure::FailsRuleTests) => write!(f, "fails its rule tests"),
            Err(Failure::CannotRun(why)) => write!(f, "cannot run: {}", short(why)),
            Err(Failure::Fails { seed, reason }) => {
                write!(f, "fails with seed {seed}: {}", short(reason))
            }
        }
    }
}

impl ProgressArguments {
    /// Tests each stage against every challenge that has the stage's workload. Prints each result immediately.
    ///
    /// Fails if a program cannot be started.
    pub fn run(&self) -> Result<u8, Error> {
        let challenges = read_challenges(Path::new(""))?;
        let catalogue = Catalogue::open()?;
        let course = catalogue.course()?;
        let mut attempts = Vec::new();
        if let Err(error) = until_ctrl_c(self.try_all(&challenges, &mut attempts)) {
            print(&failures(&attempts, self.draw))?;
            return Err(error);
        }
        let seeds = match self.seeds {
            None if self.draw => format!("{SEEDS} seeds ({CHURN_SEEDS} with churn)"),
            seeds => counted(seeds.unwrap_or(SEEDS), "seed"),
        };
        let rule = format!(
            "A stage meets a challenge if it is valid with {seeds},\nand fails no checkpoint or rule test."
        );
        print(&format!("\n{rule}\n{}{}", failures(&attempts, self.draw), next(&course, &attempts)))
            .map(|()| 0)
    }

    async fn try_all<'a>(
        &self,
        challenges: &'a [Challenge],
        attempts: &mut Vec<StageAttempt<'a>>,
    ) -> Result<(), Error> {
        let (listed, mut own): (Vec<_>, Vec<_>) =
            challenges.iter().partition(|one| one.is_listed());
        own.retain(|stage| Path::new(&stage.name).is_dir());
        let width = listed.iter().map(|one| one.name.len()).max().unwrap_or_default() + 3;
        let progress = StatusLine::new();
        let print_row = |label: &str, text: &str| {
            let row = wrap(&format!("{label:width$}"), &" ".repeat(width + 2), text);
            progress.suspend(|| print(&row))
        };

        let mut compiles = BTreeMap::new();
        for challenge in listed {
            let mut label = Some(challenge.name.as_str());
            for stage in own.iter().filter(|stage| stage.workload() == challenge.workload()) {
                let stage = stage.name.as_str();
                let simulate = self.programs.join(simulation_of(&stage_crate(stage).package));
                let program =
                    StageProgram::of(stage.to_owned(), Some(simulate), Terminal::default());
                if !compiles.contains_key(stage) {
                    progress.set(format!("building {stage}"));
                    compiles.insert(stage, program.build().await?.status.success());
                }
                let result = match compiles[stage] {
                    true => self.judge(&program, challenge, &progress).await?,
                    false => Err(Failure::DoesNotCompile),
                };
                let attempt = StageAttempt { challenge: &challenge.name, stage, result };
                print_row(label.take().unwrap_or_default(), &attempt.to_string())?;
                attempts.push(attempt);
            }
            if let Some(label) = label {
                print_row(label, "-")?;
            }
        }
        Ok(())
    }

    /// Checks what `watch` checks: the sweep, the checkpoints and the rule tests.
    async fn judge(
        &self,
        program: &StageProgram,
        challenge: &Challenge,
        progress: &StatusLine,
    ) -> Result<Result<(), Failure>, Error> {
        if let Err(failure) = self.sweep(program, challenge, progress).await? {
            return Ok(Err(failure));
        }
        for checkpoint in Checkpoint::of_challenge(Path::new(""), &challenge.name)? {
            if program.follows_its_chapter() && !reaches(program, &checkpoint).await? {
                return Ok(Err(Failure::MissesCheckpoint(checkpoint.name)));
            }
        }
        Ok(match program.test_rules(&challenge.name).await? {
            RuleTests::Absent | RuleTests::Succeeded(_) => Ok(()),
            RuleTests::DoNotCompile(_) | RuleTests::Failed(_) => Err(Failure::FailsRuleTests),
        })
    }

    /// Runs a stage against a challenge with many seeds. Stops at the first failing seed.
    async fn sweep(
        &self,
        program: &StageProgram,
        challenge: &Challenge,
        progress: &StatusLine,
    ) -> Result<Result<(), Failure>, Error> {
        let flags = read_flags(Path::new(""), &challenge.name, self.draw)?;
        let mut result = Ok(());
        let seeds = self.seeds.unwrap_or_else(|| default_seeds(&flags));
        let (stage, name) = (&program.stage, &challenge.name);
        let show = |valid| progress.set(format!("{stage} under {name}, {valid} of {seeds} seeds"));
        show(0);
        let mut tally = Tally::default();
        let ended = program.sweep(&flags, seeds, |outcome| {
            if outcome.is_valid() {
                show(outcome.seed);
                tally.add(outcome);
                return ControlFlow::Continue(());
            }
            result = Err(Failure::Fails { seed: outcome.seed, reason: outcome.reason() });
            ControlFlow::Break(())
        });
        let ended = ended.await?;
        let evidence =
            tally.numbers().missing_evidence().map_or(Ok(()), |_| Err(Failure::RarelyServes));
        Ok(result.and(ended.map_err(Failure::CannotRun)).and(evidence))
    }
}

async fn reaches(program: &StageProgram, checkpoint: &Checkpoint) -> Result<bool, Error> {
    let flags = ["--scenario", &checkpoint.path.to_string_lossy(), "--seed", "1"].map(String::from);
    let mut is_valid = true;
    let ended = program.sweep(&flags, checkpoint::SEEDS, |outcome| {
        is_valid = outcome.is_valid();
        if is_valid { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    Ok(ended.await?.is_ok() && is_valid)
}

pub(super) fn default_seeds(flags: &[String]) -> u64 {
    if has(flags, "--churn") && !has(flags, "--faults") { CHURN_SEEDS } else { SEEDS }
}

fn is_met(challenge: &str, attempts: &[StageAttempt]) -> bool {
    attempts.iter().any(|attempt| attempt.challenge == challenge && attempt.result.is_ok())
}

/// For each stage, a command that reproduces its first failure. Ignores challenges that any stage has met.
fn failures(attempts: &[StageAttempt], draw: bool) -> String {
    let simulate = Invocation::of(Goal::Simulate);
    let simulate = if draw { simulate.with(Variable::Draw, "yes") } else { simulate };
    let mut text = String::new();
    let mut named = BTreeSet::new();
    for StageAttempt { challenge, stage, result } in attempts {
        if let Err(Failure::Fails { seed, .. }) = result
            && !is_met(challenge, attempts)
            && named.insert(stage)
        {
            let command = simulate.clone().with(Variable::Stage, stage).facing(challenge);
            text += &format!("Failed: {}\n", command.with(Variable::Seed, &seed.to_string()));
        }
    }
    text
}

/// Suggests the command and the chapter for the first step of the course that remains.
fn next(course: &Course, attempts: &[StageAttempt]) -> String {
    let met = attempts.iter().filter(|attempt| attempt.result.is_ok());
    let met: Vec<_> = met.map(|attempt| (attempt.stage, attempt.challenge)).collect();
    match course.first_open(&met) {
        Some(step) => format!("Next: {}\nRead: {}\n", course.command(step, None), step.chapter),
        None if course.steps().is_empty() => String::new(),
        None => "You have met every challenge of the course.\n".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use workbench_make::Workspace;

    use super::*;

    /// Attempts in which the stage `mine` meets challenge 3a, and the stage `other` meets no challenge.
    fn attempts() -> [StageAttempt<'static>; 5] {
        let fails = |seed| Err(Failure::Fails { seed, reason: "lost".into() });
        [
            ("3a", "mine", Ok(())),
            ("3a", "other", fails(1)),
            ("3b", "mine", fails(2)),
            ("3b", "other", fails(3)),
            ("3c", "mine", fails(4)),
        ]
        .map(|(challenge, stage, result)| StageAttempt { challenge, stage, result })
    }

    #[test]
    fn churn_needs_more_seeds_unless_other_faults_replace_it() {
        let seeds =
            |flags: &str| default_seeds(&flags.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(seeds("-w lin-kv --draw"), 100);
        assert_eq!(seeds("-w lin-kv --churn --draw"), 1000);
        assert_eq!(seeds("-w lin-kv --churn --draw --faults=any"), 100);
    }

    #[test]
    fn each_stage_is_shown_its_first_failure_in_an_open_challenge() {
        insta::assert_snapshot!(failures(&attempts(), true), @r"
        Failed: make simulate MODULE=mine CHALLENGE=3b DRAW=yes SEED=2
        Failed: make simulate MODULE=other CHALLENGE=3b DRAW=yes SEED=3
        ");
    }

    #[test]
    fn the_first_open_step_is_suggested_with_its_chapter() {
        let folder = tempfile::tempdir().unwrap();
        for (parent, name, text) in [
            ("workbench", "challenges.mk", "3a = -w broadcast\n3b = -w broadcast\n"),
            ("book", "course.toml", "3a = { stage = 'one' }\n3b = { stage = 'one' }\n"),
            ("mine", "Cargo.toml", "[package.metadata.stage]\nflags = '$(3a)'\n"),
        ] {
            fs::create_dir(folder.path().join(parent)).unwrap();
            fs::write(folder.path().join(parent).join(name), text).unwrap();
        }
        let workspace = Workspace::read(folder.path()).unwrap();
        let text = next(&Course::read(&workspace).unwrap(), &attempts());
        assert_eq!(text, "Next: make watch MODULE=mine CHALLENGE=3b\nRead: book/src/3b.md\n");
    }
}
