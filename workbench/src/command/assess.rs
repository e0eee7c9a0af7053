//! The hidden `assess` command of a stage's simulation, with which `make test` decides whether the stage meets its challenge.

use std::env;

use clap::Args;
use runner::console::{Terminal, print};
use world::checker::Verdict;
use world::error::Error;
use world::numbers::whole;

use super::exit::usage_status;
use super::shared::status_line::StatusLine;
use super::subprocess::runtime::until_ctrl_c;
use super::subprocess::stage_program::StageProgram;
use crate::assessment::{Assessed, Assessor, Assignment, Failure, ProgressListener, default_seeds};
use crate::options::Options;

/// The exit status if the stage has passed, but not the whole challenge. `scripts/test.sh` doesn't count it as a failure.
const PARTIAL_PASS: u8 = 3;

/// The exit status if a run had to be stopped. `scripts/test.sh` then skips the stage's own tests, which might never end.
const UNFINISHED_RUN: u8 = 4;

/// Runs a challenge's checkpoints, sweep and rule tests, until one fails
#[derive(Args)]
pub(super) struct AssessArguments {
    /// The name of this program's stage
    stage: String,

    /// The name of the challenge
    #[arg(value_name = "CHALLENGE")]
    against: String,

    /// How many seeds the stage must pass [default: 100, or 1000 for a challenge with --churn]
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=u64::MAX))]
    seeds: Option<u64>,

    /// Flags to add to the challenge's flags
    #[arg(last = true)]
    flags: Vec<String>,
}

impl AssessArguments {
    /// Prints the result. The exit status is 0 only if the stage meets its challenge.
    pub fn run(self, terminal: Terminal) -> Result<u8, Error> {
        let AssessArguments { stage, against, seeds, flags } = self;
        let subject = Assessed::Stage(stage.clone());
        let assignment = Assignment { subject, challenge: Some(against), flags, draws: true };
        let requirements = &assignment.requirements()?;
        match Options::parse(requirements.flags.iter().map(String::as_str)) {
            Ok(options) => check(&options)?,
            Err(error) => return Ok(usage_status(&error)),
        }

        // As in `watch`, the runs get a process of their own, which a server can hang or abort.
        let this_program = env::current_exe().map_err(Error::system("find the simulation"))?;
        let tester = &StageProgram::of(stage.clone(), Some(this_program), terminal);
        let seeds = seeds.unwrap_or_else(|| default_seeds(&requirements.flags));

        let (report, result) = until_ctrl_c(async {
            let progress = &StageStatus { stage: &stage, line: &StatusLine::new() };
            let assessor = Assessor { requirements, seeds, tester, progress };
            let assessment = assessor.assess().await?;
            Ok((assessor.report(&assessment).await?, assessment.result))
        })?;
        print(&report)?;
        Ok(if result.as_ref().is_err_and(Failure::is_unfinished_run) {
            UNFINISHED_RUN
        } else if result.is_err() {
            Verdict::Invalid.exit_status()
        } else if requirements.has_wrong_checker() {
            Verdict::Unknown.exit_status()
        } else if !requirements.are_whole() {
            PARTIAL_PASS
        } else {
            Verdict::Valid.exit_status()
        })
    }
}

/// Fails if a flag has no effect on an assessment.
fn check(options: &Options) -> Result<(), Error> {
    options.check()?;
    options.check_sweep()?;
    if options.store.as_os_str() != "store" {
        return Err(Error::Asked(
            "--store has no effect here, because no run is stored. Remove the flag".into(),
        ));
    }
    Ok(())
}

/// Shows the progress of a stage's assessment on a status line.
pub(super) struct StageStatus<'a> {
    pub stage: &'a str,
    pub line: &'a StatusLine,
}

impl ProgressListener for StageStatus<'_> {
    fn doing(&self, what: &str) {
        self.line.set(format!("{}: {what}", self.stage));
    }
}
