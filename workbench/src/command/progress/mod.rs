//! `workbench progress`: shows how far the user's own stages have come through the course.
//!
//! Each step gets one row. The stages that face its challenge are assessed until one of them meets it. Parts that the
//! user hasn't reached are only counted, because their rows would push the user's own off the screen.

mod passes;

use std::path::{Path, PathBuf};

use clap::Args;
use runner::console::{Terminal, print};
use workbench_make::build::simulation_of;
use workbench_make::course::{Course, CourseStep, StepStatus};
use workbench_make::{Goal, Invocation, Variable, Workspace};
use world::error::Error;
use world::numbers::whole;
use world::text::{counted, joined, truncate, wrap};

use self::passes::PassRecord;
use super::assess::StageStatus;
use super::shared::status_line::StatusLine;
use super::subprocess::runtime::until_ctrl_c;
use super::subprocess::stage_program::{EXAMPLES, StageProgram, stage_crate};
use crate::assessment::{Assessed, Assessor, Assignment, Unmet, default_seeds};
use crate::challenge::from_make;
use crate::options::jobs::Jobs;
use crate::simulation::warnings::runaway_advice;

const MAX_REASON_CHARS: usize = 60;

/// Shows which steps of the course your own stages have completed
#[derive(Args)]
pub struct ProgressArguments {
    /// How many seeds a stage must pass, starting at seed 1 [default: 100, or 1000 for a challenge with --churn]
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=u64::MAX))]
    seeds: Option<u64>,

    /// Randomise the latency, request rate and run length for each seed, as the challenges require
    #[arg(long)]
    draw: bool,

    /// The folder in which cargo puts examples
    #[arg(long, value_name = "FOLDER", default_value = EXAMPLES)]
    programs: PathBuf,
}

impl ProgressArguments {
    /// Prints each row as soon as it is known, and then what to do next. The exit status doesn't depend on the rows.
    ///
    /// Fails if a program cannot be started.
    pub fn run(&self) -> Result<u8, Error> {
        let workspace = &Workspace::read(Path::new("")).map_err(from_make)?;
        let course = &Course::read(workspace).map_err(from_make)?;
        let mut table = CourseTable::new(self, workspace, course);
        let ended = until_ctrl_c(table.print_rows());

        // After Ctrl-C, still show the failures so far.
        let CourseTable {
            status, failures, first_open, omitted_parts, assessed, completed, ..
        } = table;
        drop(status);
        print(&format!("\n{failures}"))?;
        ended?;
        if omitted_parts > 0 {
            print(&format!("Not started: {}.\n", counted(omitted_parts, "other part")))?;
        }
        print(&self.footnotes(workspace, &assessed))?;
        print(&next(course, first_open, &completed))?;
        Ok(0)
    }

    fn footnotes(&self, workspace: &Workspace, assessed: &[&str]) -> String {
        let mut text = String::new();
        if let Some(seeds) = self.seeds {
            text += &format!("Each sweep had {}.\n", counted(seeds, "seed"));
        }
        let mut others = workspace.own_stages();
        others.retain(|stage| !assessed.contains(stage));
        if !others.is_empty() {
            let others = joined(others.iter(), "and");
            text += &wrap("", "  ", &format!("Not tested here, but by `make test`: {others}."));
        }
        text
    }
}

/// The command and the chapter for the first step that remains.
fn next(course: &Course, first_open: Option<&CourseStep>, completed: &[(&str, &str)]) -> String {
    match first_open {
        Some(step) => {
            let basis = completed.iter().find(|(_, met)| step.continues.as_deref() == Some(met));
            let mut pages = step.chapter.clone();
            // The book may have pages without a challenge between two chapters.
            let previous =
                course.steps().iter().take_while(|other| other.challenge != step.challenge).last();
            if course.status(step) == StepStatus::NotStarted
                && let Some(first) = previous.and_then(|previous| previous.next_page.as_ref())
                && *first != pages
            {
                pages = format!("from {first} to {pages}");
            }
            format!("Next: {}\nRead: {pages}\n", course.command(step, basis.copied()))
        }
        None if course.steps().is_empty() => String::new(),
        None => "You have completed the course.\n".to_owned(),
    }
}

/// Prints the rows, and collects what follows them.
struct CourseTable<'a> {
    arguments: &'a ProgressArguments,
    workspace: &'a Workspace,
    course: &'a Course<'a>,
    status: StatusLine,
    /// The width of the column of challenges.
    width: usize,
    /// For each failure, a line with the command that explains it.
    failures: String,
    first_open: Option<&'a CourseStep>,
    omitted_parts: usize,
    assessed: Vec<&'a str>,
    /// Each stage that has completed a step, with the step's challenge.
    completed: Vec<(&'a str, &'a str)>,
}

impl<'a> CourseTable<'a> {
    fn new(
        arguments: &'a ProgressArguments,
        workspace: &'a Workspace,
        course: &'a Course,
    ) -> CourseTable<'a> {
        let mut challenges = workspace.challenge_names();
        challenges.retain(|name| workspace.is_listed(name));
        let width = challenges.iter().map(|name| name.len()).max().unwrap_or_default();
        CourseTable {
            arguments,
            workspace,
            course,
            status: StatusLine::new(),
            width,
            failures: String::new(),
            first_open: None,
            omitted_parts: 0,
            assessed: vec![],
            completed: vec![],
        }
    }

    async fn print_rows(&mut self) -> Result<(), Error> {
        let course = self.course;
        for (index, part) in course.steps().chunk_by(|_, next| next.part.is_none()).enumerate() {
            let is_started = part.iter().any(|step| course.status(step) != StepStatus::NotStarted);
            if self.first_open.is_some() && !is_started {
                self.omitted_parts += 1;
                continue;
            }
            if let Some(title) = &part[0].part {
                self.print(&format!("{}{title}\n", if index == 0 { "" } else { "\n" }))?;
            }
            for step in part {
                if !self.print_step(step).await? {
                    self.first_open.get_or_insert(step);
                }
            }
        }

        // A stage may also face a teacher's challenge, or one that its author has defined.
        let mut others = self.workspace.own_stages();
        others.retain(|stage| {
            self.course.step_of(stage).is_none() && !self.course.is_exercise(stage)
        });
        if !others.is_empty() && !self.course.steps().is_empty() {
            self.print("\nOutside the course\n")?;
        }
        for stage in others {
            let challenge = self.workspace.lineage(stage).pop().unwrap_or(stage);
            self.assessed.push(stage);
            let result = self.assess(stage).await?;
            self.print_result(challenge, stage, &result)?;
        }
        Ok(())
    }

    /// Returns whether the reader is done with the step.
    async fn print_step(&mut self, step: &'a CourseStep) -> Result<bool, Error> {
        let mut failed = vec![];
        for candidate in self.course.candidates(step) {
            let (stage, result) = match candidate {
                StepStatus::Faced(stage) => {
                    self.assessed.push(stage);
                    (stage, self.assess(stage).await?)
                }
                // The stage's code is for the later challenge now, and may no longer suit this one.
                StepStatus::MovedOn { stage, challenge } => {
                    (stage, StageResult::met(format!("has moved on to {challenge}")))
                }
                _ => continue,
            };
            if result.is_met {
                for (other, _) in failed {
                    let note = format!(
                        "{other} doesn't meet {}, but {stage} {}.",
                        step.challenge,
                        result.words.trim_end_matches('.')
                    );
                    self.failures += &wrap("", "  ", &note);
                }
                self.print_result(&step.challenge, stage, &result)?;
                self.completed.push((stage, &step.challenge));
                return Ok(true);
            }
            failed.push((stage, result));
        }

        if failed.is_empty() {
            self.print_row(&step.challenge, "-")?;
        }
        for (index, (stage, result)) in failed.iter().enumerate() {
            self.print_result(if index == 0 { &step.challenge } else { "" }, stage, result)?;
        }
        Ok(false)
    }

    fn print_result(
        &mut self,
        challenge: &str,
        stage: &str,
        result: &StageResult,
    ) -> Result<(), Error> {
        self.failures += &result.advice;
        self.print_row(challenge, &format!("{stage} {}", result.words))
    }

    async fn assess(&self, stage: &str) -> Result<StageResult, Error> {
        let test = Invocation::of(Goal::Test).with(Variable::Stage, stage).to_string();
        let requirements = &match self.assignment(stage).requirements() {
            Ok(requirements) => requirements,
            Err(_) => return Ok(StageResult::failed("has a mistake in its challenge", &test)),
        };

        let simulate = self.arguments.programs.join(simulation_of(&stage_crate(stage).package));
        let tester = &StageProgram::of(stage.to_owned(), Some(simulate), Terminal::default());
        if !tester.build(&|doing| self.status.set(doing)).await?.status.success() {
            return Ok(StageResult::failed("does not compile", &test));
        }

        let seeds = self.arguments.seeds.unwrap_or_else(|| default_seeds(&requirements.flags));
        let record = PassRecord::of(tester, requirements, seeds).ok();
        if let Some(words) = record.as_ref().and_then(PassRecord::read) {
            return Ok(StageResult::met(words));
        }

        let progress = &StageStatus { stage, line: &self.status };
        let assessor = Assessor { requirements, seeds, jobs: Jobs::default(), tester, progress };
        Ok(match &assessor.assess().await?.result {
            Ok(rule_tests) if requirements.are_whole() => {
                let words =
                    format!("meets it{}{}", requirements.describe_waiver(), summary_of(rule_tests));
                if let Some(record) = record {
                    record.write(&words);
                }
                StageResult::met(words)
            }
            Ok(_) => StageResult {
                words: format!("passes, but {}", requirements.describe_gaps()),
                is_met: false,
                advice: requirements.advice(),
            },
            Err(unmet @ Unmet::Run(first)) => {
                let command = assessor.reproduce_run(first);
                let mut result = StageResult::unmet(unmet, &command);
                result.advice += &runaway_advice(&first.run, &command);
                result.advice += &assessor.notes(first);
                result
            }
            Err(unmet) => StageResult::unmet(unmet, &test),
        })
    }

    /// The stage's own challenge, as `make watch` and `make test` use it.
    fn assignment(&self, stage: &str) -> Assignment {
        let draws = self.arguments.draw;
        let mut single_run = Invocation::of(Goal::Simulate).with(Variable::Stage, stage);
        if draws {
            single_run = single_run.with(Variable::Draw, "yes");
        }
        Assignment {
            subject: Assessed::Stage(stage.to_owned()),
            challenge: Some(stage.to_owned()),
            flags: vec!["--reproduce-with".to_owned(), single_run.to_string()],
            draws,
        }
    }

    fn print_row(&self, challenge: &str, text: &str) -> Result<(), Error> {
        let label = format!("  {challenge:0$}  ", self.width);
        self.print(&wrap(&label, &" ".repeat(self.width + 6), text))
    }

    fn print(&self, text: &str) -> Result<(), Error> {
        self.status.suspend(|| print(text))
    }
}

/// The result of a stage's assessment.
struct StageResult {
    /// What follows the stage's name, such as `meets it`.
    words: String,
    is_met: bool,
    /// Lines to print below the table.
    advice: String,
}

impl StageResult {
    fn met(words: String) -> StageResult {
        StageResult { words, is_met: true, advice: String::new() }
    }

    fn unmet(unmet: &Unmet, command: &str) -> StageResult {
        if unmet.outcome().is_failed() {
            return StageResult::failed(&describe(unmet), command);
        }
        StageResult {
            words: describe(unmet),
            is_met: false,
            advice: format!("No verdict: {command}\n"),
        }
    }

    fn failed(words: &str, command: &str) -> StageResult {
        StageResult {
            words: words.to_owned(),
            is_met: false,
            advice: format!("Failed: {command}\n"),
        }
    }
}

fn describe(unmet: &Unmet) -> String {
    match unmet {
        Unmet::Unfinished { output, .. } => format!("cannot run: {}", first_line(output)),
        Unmet::Run(first) if !unmet.outcome().is_failed() => {
            format!("has no verdict with {}: {}", first.origin(), first_line(&first.run.reason()))
        }
        Unmet::Run(first) => match &first.missed {
            Some(missed) => format!("misses a checkpoint: {}", missed.checkpoint.name),
            None => format!("fails with {}: {}", first.origin(), first_line(&first.run.reason())),
        },
        Unmet::NoEvidence(_) => "has no verdict: its runs have shown too little".to_owned(),
        Unmet::RuleTestsDoNotCompile(_) => "has rule tests that do not compile".to_owned(),
        Unmet::UntestedRules(_) => "has no verdict: some rules could not be tested".to_owned(),
        Unmet::BrokenRule(_) => "fails its rule tests".to_owned(),
    }
}

/// The last line of the rule tests' output, as a further sentence.
fn summary_of(rule_tests: &str) -> String {
    rule_tests.lines().last().map(|summary| format!(". {summary}")).unwrap_or_default()
}

fn first_line(text: &str) -> String {
    truncate(text.trim().lines().next().unwrap_or_default(), MAX_REASON_CHARS)
}
