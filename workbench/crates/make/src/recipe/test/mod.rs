//! `make test`. For each stage, it asks the workbench whether the stage meets its challenge, and then runs the stage's own
//! tests. If one part fails, the others still run, and a summary lists them all.

mod cargo_commands;
mod children;
mod summary;

use std::process::Command;

use self::cargo_commands::OwnTests;
use self::children::Children;
use self::summary::{Mark, Summary};
use super::context::Context;
use super::names::with_canonical_names;
use super::{processes, runs};
use crate::assessment_status::AssessmentStatus;
use crate::build::{Build, Profile};
use crate::course::Course;
use crate::error::{MakeError, reject};
use crate::goal::Goal;
use crate::goal::Variable::{Bin, Challenge, Stage};
use crate::workspace::STARTER;

/// Rejects invalid variables, before anything is built.
pub(super) fn check(make: &Context) -> Result<(), MakeError> {
    if make.asked.get(Bin).is_some() {
        make.node()?;
        return make.challenge_flags().map(drop);
    }
    // The starter has no challenge of its own, so it is only built.
    if make.asked.get(Stage) == Some(STARTER) && make.asked.get(Challenge).is_none() {
        return Ok(());
    }
    if make.asked.get(Stage).is_some() {
        return runs::check_assessment(make).map(drop);
    }
    match Goal::Test.takes().iter().find(|variable| make.asked.get(**variable).is_some()) {
        Some(variable) => {
            reject(&format!("{}= applies to a single stage: name it with MODULE=", variable.name()))
        }
        None => Ok(()),
    }
}

/// Runs the tests. Returns the summary, and the status to exit with.
///
/// Fails after Ctrl-C, or if a program can't be started.
pub fn run_tests(make: &Context) -> Result<(String, u8), MakeError> {
    let make = &Context { asked: &with_canonical_names(make), ..*make };
    let mut tests = Tests { children: Children::new()?, summary: Summary::default() };
    let mut closing = "";
    match (make.asked.get(Bin), make.asked.get(Stage)) {
        (Some(program), _) => tests.test_program(make, program)?,
        (None, Some(stage)) => tests.test_stage(make, stage)?,
        (None, None) => {
            tests.test_everything_quick(make)?;
            closing = "`make test-all` also tests the later stages, the workbench and the book.\n";
        }
    }
    Ok((format!("{}{closing}", tests.summary), tests.summary.exit_status()))
}

struct Tests {
    children: Children,
    summary: Summary,
}

impl Tests {
    fn test_everything_quick(&mut self, make: &Context) -> Result<(), MakeError> {
        let mark = self.mark_of(cargo_commands::test_common())?;
        self.summary.add(mark, "common".into());
        let mark = self.mark_of(cargo_commands::test_top_level_stages(make.workspace)?)?;
        self.summary.add(mark, "the top-level stages and the known-bad nodes".into());

        // One at a time, so that a stage that doesn't compile yet doesn't stop the others.
        for stage in make.workspace.own_stages() {
            let asked = &make.asked.clone().with(Stage, stage);
            self.test_stage(&Context { asked, ..*make }, stage)?;
        }
        Ok(())
    }

    fn test_program(&mut self, make: &Context, program: &str) -> Result<(), MakeError> {
        self.assess(make, program, processes::assess(make)).map(drop)
    }

    fn test_stage(&mut self, make: &Context, stage: &str) -> Result<(), MakeError> {
        let stage_crate = make.workspace.stage_crate(stage);
        let (package, folder) = (&stage_crate.package, stage_crate.folder.display().to_string());

        // Either branch builds the simulation. Building that first shows a compiler error only once.
        let assessment = if is_exempt(make, stage)? {
            make.builder.build(&Build::simulation(package, Profile::Dev)).map(|_| None)
        } else {
            runs::assess(make).map(Some)
        };
        self.children.check()?;
        if matches!(assessment, Err(MakeError::Failed(_)))
            || !self.children.run(&mut cargo_commands::build_node(package))?.success()
        {
            self.summary.add(Mark::Failed, format!("{folder} does not compile"));
            return Ok(());
        }

        let Some(assessment) = assessment.transpose() else {
            let what = format!("the challenge of {folder}: in the book, it isn't meant to pass");
            self.summary.add(Mark::Skipped, what);
            return self.run_own_tests(package, &folder, None);
        };
        let status = self.assess(make, &folder, assessment)?;
        self.run_own_tests(package, &folder, status)
    }

    /// Runs the assessment of `subject`, if its `command` could be prepared. Returns its status, if it has one.
    fn assess(
        &mut self,
        make: &Context,
        subject: &str,
        command: Result<Command, MakeError>,
    ) -> Result<Option<AssessmentStatus>, MakeError> {
        use AssessmentStatus::*;

        let code = match command.and_then(|mut command| self.children.run(&mut command)) {
            Ok(status) => status.code().and_then(|code| u8::try_from(code).ok()),
            Err(error @ MakeError::Interrupted) => return Err(error),
            Err(error) => {
                self.children.check()?;
                error.print();
                None
            }
        };
        let status = code.and_then(AssessmentStatus::of_code);
        let (mark, remark) = match status {
            Some(Met) if asks_for_help(make) => (Mark::Skipped, ": FLAGS= asked for help"),
            Some(Met) => (Mark::Passed, ""),
            Some(PartlyMet) => (Mark::Partial, ": it passes, but not all checks ran as written"),
            Some(Failed | FailedUnfinished) => (Mark::Failed, ""),
            Some(Undecided | UndecidedUnfinished) => (Mark::Unknown, " has no verdict: see above"),
            None => (Mark::Error, " was not tested: see the error above"),
        };
        self.summary.add(mark, format!("the challenge of {subject}{remark}"));
        Ok(status)
    }

    /// Runs the tests that a stage has, if any, after an assessment that has ended with this status.
    fn run_own_tests(
        &mut self,
        package: &str,
        folder: &str,
        assessment: Option<AssessmentStatus>,
    ) -> Result<(), MakeError> {
        let mut kinds = vec![];
        for kind in [OwnTests::UnitAndIntegration, OwnTests::Doctests] {
            // Cargo's report on no tests would push the assessment off the screen. If the tests don't compile, running
            // them shows why.
            let listed = self.children.output(&mut kind.listing(package))?;
            if !listed.status.success() || !listed.stdout.trim_ascii().is_empty() {
                kinds.push(kind);
            }
        }
        if kinds.is_empty() {
            return Ok(());
        }
        if assessment.is_some_and(AssessmentStatus::is_unfinished) {
            let what = format!("the tests of {folder}: they might never end, like the run above");
            self.summary.add(Mark::Skipped, what);
            return Ok(());
        }

        let mut worst = Mark::Passed;
        for kind in kinds {
            worst = worst.max(self.mark_of(kind.command(package))?);
        }
        self.summary.add(worst, format!("the tests of {folder}"));
        Ok(())
    }

    fn mark_of(&self, mut tests: Command) -> Result<Mark, MakeError> {
        Ok(if self.children.run(&mut tests)?.success() { Mark::Passed } else { Mark::Failed })
    }
}

/// Whether a stage isn't meant to meet a challenge. Whoever sets a variable such as `CHALLENGE=` or `SEED=` wants a
/// verdict, whatever the stage is called.
fn is_exempt(make: &Context, stage: &str) -> Result<bool, MakeError> {
    let mut others = Goal::Test.takes().iter().filter(|variable| **variable != Stage);
    if others.any(|variable| make.asked.get(*variable).is_some()) {
        return Ok(false);
    }
    let is_own = make.workspace.own_stages().contains(&stage);
    Ok(stage == STARTER || (is_own && Course::read(make.workspace)?.fails_on_purpose(stage)))
}

fn asks_for_help(make: &Context) -> bool {
    let mut flags = make.more_flags.iter().take_while(|word| *word != "--");
    flags.any(|flag| flag == "--help" || flag == "-h")
}
