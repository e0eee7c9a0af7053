//! Builds and runs a stage's `simulate` example, for `compare` and for assessments.

use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use runner::console::Terminal;
use runner::system::fatal_sentence;
use tokio::process::Command;
use workbench_make::build::{Build, Profile, simulation_of};
use workbench_make::own_stage::{UNTESTED_RULES_NOTE, rule_test_command, touch_replaced_files};
use workbench_make::shell::quoted;
use workbench_make::workspace::{StageCrate, Workspace};
use world::error::{Error, WRONG_ARGUMENTS};

use super::cargo;
use super::child::{self, Finished};
use super::updates::Update;
use crate::assessment::{EarlyExit, RuleTests, SweepEnd, SweepEvent, Tester};
use crate::output::seed_outcome::SeedOutcome;

/// Cargo's default folder for built examples.
pub const EXAMPLES: &str = "target/debug/examples";

/// The exit status of `outcomes` if real nodes fail while they are set up.
pub const FAILED_SET_UP: u8 = 3;

/// Finds a stage's crate in the workspace in the current folder.
pub fn stage_crate(stage: &str) -> StageCrate {
    StageCrate::find(Path::new(""), stage)
}

/// A stage, and the program that simulates it.
#[derive(Debug, Clone)]
pub struct StageProgram {
    pub stage: String,
    /// The executable of the stage's `simulate` example.
    pub simulate: PathBuf,
    /// The terminal of the command that prints this program's output.
    pub terminal: Terminal,
}

/// A sentence that says how a node has ended the program, and then the node's last output.
pub struct Abort(pub String);

impl StageProgram {
    /// If no path is given, the executable is expected in cargo's default folder.
    pub fn of(stage: String, simulate: Option<PathBuf>, terminal: Terminal) -> StageProgram {
        let usual = || Path::new(EXAMPLES).join(simulation_of(&stage_crate(&stage).package));
        let simulate = simulate.unwrap_or_else(usual);
        StageProgram { stage, simulate, terminal }
    }

    /// Builds the program, and tells `doing` what cargo is doing. Cargo uses colours if our stdout supports them.
    pub async fn build(&self, doing: &dyn Fn(&str)) -> Result<Finished, Error> {
        let building = format!("building {}", self.stage);
        doing(&building);
        if let Ok(workspace) = Workspace::read(Path::new("")) {
            // The program is `TARGET/PROFILE/examples/NAME`.
            let target = self.simulate.ancestors().nth(3).unwrap_or(Path::new("target"));
            touch_replaced_files(&workspace, target);
        }
        let colour = if self.terminal.has_colour { "always" } else { "never" };
        let build = Build::simulation(&stage_crate(&self.stage).package, Profile::Dev);
        let show = |status: &str| doing(&format!("{building}: {status}"));
        cargo::run(&mut build.command(&["--color", colour]).into(), &show).await
    }

    /// Passes the program a [`Question`](crate::lab::Question) from the lab's web page. Returns the JSON answer, or
    /// else how a node has ended the program.
    ///
    /// Fails with [`Error::Usage`] if the question is invalid, and with another error if the run does not finish.
    pub async fn ask(&self, question: &[u8]) -> Result<Result<String, Abort>, Error> {
        const LAST_LINES: usize = 5;
        let Finished { status, stdout, stderr } =
            child::run_with_input(Command::new(&self.simulate).arg("lab"), question).await?;
        let why = match stdout.trim() {
            _ if status.success() => return Ok(Ok(stdout)),
            _ if let Some((before, sentence)) = fatal_sentence(&stderr) => {
                return Ok(Err(Abort(format!("{sentence}\n{}", before.trim()))));
            }
            "" => {
                let lines: Vec<&str> = stderr.lines().collect();
                format!(
                    "{status}\n\n{}",
                    lines[lines.len().saturating_sub(LAST_LINES)..].join("\n")
                )
            }
            why if status.code() == Some(WRONG_ARGUMENTS.into()) => {
                return Err(Error::Usage(why.into()));
            }
            why => why.to_owned(),
        };
        Err(Error::System { doing: "finish the run".into(), source: io::Error::other(why) })
    }

    /// Simulates `seeds` runs, and passes their outcomes to `each` in seed order. Stops early if `each` returns
    /// `Break`. Returns `Ok(Err(_))` if the program exits before it has reported every seed.
    pub async fn outcomes(
        &self,
        flags: &[String],
        seeds: u64,
        each: impl FnMut(SweepEvent) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error> {
        read_outcomes(|flags| self.command("outcomes", flags), flags, seeds, each).await
    }

    pub fn command(&self, name: &str, arguments: &[String]) -> Command {
        let mut command = child::in_colour(&self.simulate, self.terminal);
        command.arg(name).args(arguments);
        command
    }
}

impl Tester for StageProgram {
    async fn sweep(
        &self,
        flags: &[String],
        first: u64,
        count: u64,
        each: impl FnMut(SweepEvent) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error> {
        self.outcomes(&from_seed(flags, first), count, each).await
    }

    /// Builds the stage's rule tests, and runs them for a challenge.
    async fn test_rules(&self, challenge: &str, doing: &dyn Fn(&str)) -> Result<RuleTests, Error> {
        let command = || rule_test_command(Path::new(""), &stage_crate(&self.stage), challenge);
        let Some((build, test)) = command().zip(command()) else { return Ok(RuleTests::Absent) };
        let show = |status: &str| doing(&format!("rule tests: {status}"));
        let built = cargo::run(Command::from(build).arg("--no-run"), &show).await?;
        if !built.status.success() {
            return Ok(RuleTests::DoNotCompile(built.stderr));
        }
        let Finished { status, stderr, .. } = cargo::run(&mut test.into(), &show).await?;
        // Cargo repeats the compiler's warnings, and adds a line of its own after a failure.
        let lines = stderr.strip_prefix(&built.stderr).unwrap_or(&stderr).split_inclusive('\n');
        let text: String = lines.filter(|line| !line.contains("test failed, to rerun")).collect();
        Ok(if status.success() {
            RuleTests::Succeeded(text)
        } else if text.contains(UNTESTED_RULES_NOTE) {
            RuleTests::Untested(text)
        } else {
            RuleTests::Failed(text)
        })
    }

    fn test_command(&self, flags: &[&str]) -> String {
        let words = [self.simulate.to_string_lossy().into_owned(), "test".to_owned()];
        let words = words.iter().map(String::as_str).chain(flags.iter().copied());
        words.map(quoted).collect::<Vec<_>>().join(" ")
    }
}

/// Adds `--seed`, which overrides any seed in `flags`.
pub fn from_seed(flags: &[String], first: u64) -> Vec<String> {
    [flags, &["--seed".to_owned(), first.to_string()]].concat()
}

/// Like [`StageProgram::outcomes`], for any program with an `outcomes` subcommand. The closure `command` receives the
/// flags, and builds the command line that runs that subcommand.
pub async fn read_outcomes(
    command: impl FnOnce(&[String]) -> Command,
    flags: &[String],
    seeds: u64,
    mut each: impl FnMut(SweepEvent) -> ControlFlow<()>,
) -> Result<SweepEnd, Error> {
    let mut command = command(&[flags, &["--seeds".to_owned(), seeds.to_string()]].concat());
    let (mut left, mut is_enough) = (seeds, false);
    let mut warnings = String::new();
    let finished = child::run_by_line(&mut command, |line| {
        match Update::read(line) {
            Some(Update::Warned(warning)) => warnings += &warning,
            Some(Update::Running(words)) => return each(SweepEvent::Running(words)),
            _ => {}
        }
        let Ok(outcome) = serde_json::from_str::<SeedOutcome>(line) else {
            return ControlFlow::Continue(());
        };
        left = left.saturating_sub(1);
        let flow = each(SweepEvent::Judged(outcome));
        is_enough = flow.is_break();
        flow
    });
    let Finished { stderr, status, .. } = finished.await?;
    if is_enough || left == 0 {
        return Ok(Ok(warnings));
    }
    let output = if stderr.trim().is_empty() { status.to_string() } else { stderr };
    let has_failed_set_up = status.code() == Some(FAILED_SET_UP.into());
    Ok(Err(EarlyExit { output, has_failed_set_up }))
}

/// Whether an error from [`read_outcomes`] suggests that the program is not a stage's `simulate` example. A `simulate`
/// example always prints why it failed. Other programs tend to print nothing, or their usage.
pub fn is_another_program(why: &str) -> bool {
    why.starts_with("exit status") || why.contains("Usage:")
}
