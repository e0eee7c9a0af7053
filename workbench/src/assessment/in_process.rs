//! Assesses a server inside a test, for projects that have no Makefile.

use std::ops::ControlFlow;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use common::Handler;
use runner::cluster::tasks::Program;
use runner::console::print_stderr;
use runner::system::without_test_capture;
use runner::virtual_time::state_leak_evidence;
use workbench_make::shell::quoted;
use workbench_make::workspace::FlagsFor;
use world::error::Error;
use world::plan::scenario::ScenarioFile;
use world::text::wrap;

use super::{
    Assessed, Assessor, Assignment, ProgressListener, RuleTests, SweepEnd, Tester, default_seeds,
};
use crate::challenge::{Catalogue, challenge_of};
use crate::options::Options;
use crate::options::words::values;
use crate::output::seed_outcome::SeedOutcome;
use crate::simulation::stage::{Stage, print_in_test};
use crate::sweep::{Next, Sweep};

impl Stage {
    /// Creates a stage for one of the tutorial's challenges, such as `broadcast-3c`. This works in any project.
    ///
    /// Panics if there is no such challenge.
    pub fn with_challenge(name: &str, challenge: &str) -> Stage {
        let flags = flags_of(challenge).unwrap_or_else(|error| panic!("{error}"));
        Stage::with_flags(name, &flags)
    }

    /// Tests servers of type `H` as `make test` does: with the challenge's checkpoints, and then a sweep that includes its
    /// races. Rule tests are a test program of their own, so they aren't included.
    ///
    /// Panics if the server fails. The message names the finding, the seed, and the command that explains the run.
    ///
    /// All nodes of a test share every `static`, unlike real nodes. If the server has one, this prints a warning, even
    /// in a test that passes. The warning has a command that separates the nodes.
    pub fn assert_meets_challenge<H: Handler>(&self) {
        let program = Program::of::<H>();
        match without_test_capture(|| assess(self, program)) {
            Ok(Ok(report)) => print_in_test(&report),
            Ok(Err(report)) => panic!("{report}"),
            Err(error) => panic!("{error}"),
        }
    }
}

fn flags_of(challenge: &str) -> Result<String, Error> {
    let catalogue = Catalogue::open()?;
    // This rejects an unknown name, and suggests others.
    catalogue.flags(challenge, FlagsFor::Maelstrom)?;
    let found = catalogue.challenges()?.into_iter().find(|one| one.name == challenge);
    Ok(found.map(|found| found.flags).unwrap_or_default())
}

/// Returns the report of a pass, or else of a failure.
fn assess(stage: &Stage, program: Program) -> Result<Result<String, String>, Error> {
    let requirements = &assignment(stage)?.requirements()?;
    let tester = &InProcess { name: &stage.name, program };
    let warning = tester.warning_of_statics(&requirements.flags)?;
    if let Some(warning) = &warning {
        // The harness would hide the `eprintln!` of a test that passes.
        print_stderr(warning);
    }
    let seeds = default_seeds(&requirements.flags);
    let assessor = Assessor { requirements, seeds, tester, progress: &Silent };

    let assessment = now(assessor.assess())?;
    let report = now(assessor.report(&assessment))?;
    Ok(match (assessment.result, warning) {
        (Ok(_), _) => Ok(report),
        (Err(_), None) => Err(report),
        (Err(_), Some(warning)) => {
            Err(format!("{warning}\n\nThe shared state may be the only cause of this:\n{report}"))
        }
    })
}

/// Divides a stage's flags into one of the tutorial's challenges, if they start with one, and the rest.
fn assignment(stage: &Stage) -> Result<Assignment, Error> {
    let challenges = Catalogue::open()?.challenges()?;
    let listed = challenge_of(&challenges, &stage.flags);
    let flags = match listed {
        Some(listed) => stage.flags[listed.flags.len()..].to_owned(),
        None => format!("--draw {}", stage.flags),
    };
    Ok(Assignment {
        subject: Assessed::Server(stage.name.clone()),
        challenge: listed.map(|listed| listed.name.clone()),
        flags: flags.split_whitespace().map(str::to_owned).collect(),
        draws: true,
    })
}

/// Completes a future that never waits. It needs no runtime, so it also works inside a `#[tokio::test]`.
fn now<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => output,
        Poll::Pending => unreachable!("a sweep in this process blocks instead of waiting"),
    }
}

struct InProcess<'a> {
    name: &'a str,
    program: Program,
}

impl InProcess<'_> {
    /// `make test` can give each node a process, and so its own statics, but a test can't. Nor can it tell whether that
    /// matters: a shared counter changes the replies, but they may be right either way.
    fn warning_of_statics(&self, flags: &[String]) -> Result<Option<String>, Error> {
        let name = self.name;
        let evidence = state_leak_evidence(&self.program, &parse(flags)?.run_settings());
        let (state, command) = match (self.program.own_static(), &evidence) {
            (None, None) => return Ok(None),
            (Some(variable), _) => (
                format!("has a static, such as {variable}"),
                format!(
                    "cargo run --example simulate-{name} -- sweep --seeds {}",
                    default_seeds(flags)
                ),
            ),
            // The static is in another crate, or the program has no symbols. Only real processes are sure to separate it.
            (None, Some(_)) => (
                "keeps state in a static or a file".to_owned(),
                format!("cargo build && workbench sweep --bin target/debug/{name}"),
            ),
        };

        let text = format!(
            "warning: {name} {state}. All nodes and runs of a test share it, unlike real nodes, so this test's \
             verdict may be wrong. {} Keep the state in fields of your server, or let this command decide:",
            evidence.unwrap_or_default()
        );
        let flags: Vec<String> = flags.iter().map(quoted).collect();
        Ok(Some(format!("{}  {command} {}", wrap("", "", &text), flags.join(" "))))
    }
}

impl Tester for InProcess<'_> {
    async fn sweep(
        &self,
        flags: &[String],
        first: u64,
        count: u64,
        mut each: impl FnMut(SeedOutcome) -> ControlFlow<()>,
    ) -> Result<SweepEnd, Error> {
        let seeds = first..first.saturating_add(count);
        let mut sweep = Sweep::start(&self.program, &parse(flags)?, seeds)?.in_order(first);
        while let Next::Outcome(outcome) = sweep.next(Duration::MAX) {
            if each(outcome).is_break() {
                break;
            }
        }
        Ok(Ok(String::new()))
    }

    async fn test_rules(&self, _: &str, _: &dyn Fn(&str)) -> Result<RuleTests, Error> {
        Ok(RuleTests::Absent)
    }

    fn test_command(&self, flags: &[&str]) -> String {
        let flags: Vec<String> = flags.iter().map(quoted).collect();
        format!("cargo run --example simulate-{} -- test {}", self.name, flags.join(" "))
    }
}

fn parse(flags: &[String]) -> Result<Options, Error> {
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    if let Some(path) = values(&flags, &["--scenario"]).pop() {
        return Options::of_scenario(ScenarioFile::open(path.as_ref())?);
    }
    let options = Options::parse(flags).map_err(|error| Error::Asked(error.to_string()))?;
    options.check()?;
    Ok(options)
}

struct Silent;

impl ProgressListener for Silent {
    fn doing(&self, _what: &str) {}
}
