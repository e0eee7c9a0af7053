//! The hidden `assess` commands, with which `make test` decides whether a server meets its challenge. A stage's
//! simulation assesses that stage, and the workbench assesses a program in any language.

use std::env;
use std::path::PathBuf;

use clap::Args;
use runner::cluster::program::NodeCommand;
use runner::console::{Terminal, print};
use workbench_make::AssessmentStatus;
use world::error::Error;
use world::numbers::whole;

use super::exit::usage_status;
use super::shared::node_program::check_for_processes;
use super::shared::process_program::ProcessProgram;
use super::shared::stale_program;
use super::shared::status_line::StatusLine;
use super::subprocess::runtime::until_ctrl_c;
use super::subprocess::stage_program::StageProgram;
use crate::assessment::{Assessed, Assessor, Assignment, ProgressListener, Tester, Unmet};
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::options::words::own;

/// Runs a challenge's checkpoints, sweep and rule tests, until one fails
#[derive(Args)]
pub(super) struct AssessArguments {
    /// The name of this program's stage
    stage: String,

    #[command(flatten)]
    challenge: ChallengeArguments,
}

impl AssessArguments {
    /// Prints the result. The exit status is 0 only if the stage meets its challenge.
    pub fn run(self, terminal: Terminal) -> Result<u8, Error> {
        // As in `watch`, the runs get a process of their own, which a server can hang or abort.
        let this_program = env::current_exe().map_err(Error::system("find the simulation"))?;
        let tester = StageProgram::of(self.stage.clone(), Some(this_program), terminal);
        self.challenge.assess(Assessed::Stage(self.stage), &tester)
    }
}

/// Runs a challenge's checkpoints and sweep with real processes, until a run fails
#[derive(Args)]
pub(super) struct ProcessAssessArguments {
    /// The program to run as each node. Its arguments follow the flags, after a second `--`
    #[arg(long, value_name = "PROGRAM")]
    bin: PathBuf,

    #[command(flatten)]
    challenge: ChallengeArguments,
}

impl ProcessAssessArguments {
    /// Prints the result. The exit status is 0 only if the program meets its challenge.
    pub fn run(self) -> Result<u8, Error> {
        let ProcessAssessArguments { bin, mut challenge } = self;
        let flag_count = own(&challenge.flags).len();
        let arguments = challenge.flags.drain(flag_count..).skip(1).collect();

        let program =
            ProcessProgram::new(NodeCommand { file: bin, arguments }, Terminal::detect())?;
        program.clean()?;
        stale_program::reject(&program.node.file)?;
        challenge.assess(Assessed::Program(program.name()), &program)
    }
}

// What to assess a server against. Don't make this a doc comment: clap would print it as the command's help.
#[derive(Args)]
struct ChallengeArguments {
    /// The name of the challenge
    #[arg(value_name = "CHALLENGE")]
    against: String,

    /// How many seeds the server must pass [default: as in `workbench watch`]
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=u64::MAX))]
    seeds: Option<u64>,

    #[command(flatten)]
    jobs: Jobs,

    /// Flags to add to the challenge's flags
    #[arg(last = true)]
    flags: Vec<String>,
}

impl ChallengeArguments {
    /// Assesses `subject`, prints the result, and returns the exit status.
    fn assess(self, subject: Assessed, tester: &impl Tester) -> Result<u8, Error> {
        let ChallengeArguments { against, seeds, jobs, flags } = self;
        let assignment = Assignment { subject, challenge: Some(against), flags, draws: true };
        let requirements = &assignment.requirements()?;
        match Options::parse(requirements.flags.iter().map(String::as_str)) {
            Ok(options) => check(&options, &requirements.subject)?,
            Err(error) => return Ok(usage_status(&error)),
        }
        let seeds = seeds.unwrap_or_else(|| requirements.default_seeds());

        let (report, result) = until_ctrl_c(async {
            let stage = requirements.subject.name();
            let progress = &StageStatus { stage, line: &StatusLine::new() };
            let assessor = Assessor { requirements, seeds, jobs, tester, progress };
            let assessment = assessor.assess().await?;
            Ok((assessor.report(&assessment).await?, assessment.result))
        })?;
        print(&report)?;
        let status = match result {
            Err(unmet) => status_of(&unmet),
            Ok(_) if requirements.has_wrong_checker() => AssessmentStatus::Undecided,
            Ok(_) if !requirements.are_whole() => AssessmentStatus::PartlyMet,
            Ok(_) => AssessmentStatus::Met,
        };
        Ok(status.code())
    }
}

fn status_of(unmet: &Unmet) -> AssessmentStatus {
    match (unmet.outcome().is_failed(), unmet.is_unfinished_run()) {
        (true, false) => AssessmentStatus::Failed,
        (true, true) => AssessmentStatus::FailedUnfinished,
        (false, false) => AssessmentStatus::Undecided,
        (false, true) => AssessmentStatus::UndecidedUnfinished,
    }
}

/// Fails if a flag has no effect on an assessment.
fn check(options: &Options, subject: &Assessed) -> Result<(), Error> {
    if subject.is_simulated() {
        options.check()?;
    } else {
        check_for_processes(options)?;
    }
    options.check_sweep()?;
    if options.store.as_os_str() != "store" {
        return Err(Error::Usage(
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
