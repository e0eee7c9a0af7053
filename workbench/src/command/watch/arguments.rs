//! The command line of `workbench watch`, which names either a stage or a program.

use std::path::{Path, PathBuf};

use clap::Args;
use runner::cluster::program::NodeCommand;
use runner::console::Terminal;
use workbench_make::Goal;
use world::error::Error;
use world::numbers::whole;
use world::plan::scenario::ScenarioFile;

use super::curriculum::Curriculum;
use super::lab::Lab;
use super::program::WatchedProgram;
use super::rounds::Watch;
use super::run_flags::RunFlags;
use super::subject::WatchSubject;
use super::watched_paths::{PROGRAM, WatchedPaths};
use crate::assessment::{Assessed, Assignment};
use crate::challenge::challenges_file;
use crate::command::exit::usage_status;
use crate::command::shared::node_program::check_for_processes;
use crate::command::shared::process_program::ProcessProgram;
use crate::command::single_run::series::NoTestCount;
use crate::command::subprocess::browser;
use crate::command::subprocess::runtime::block_on;
use crate::command::subprocess::stage_program::{StageProgram, stage_crate};
use crate::http::{HostName, LocalServer, Token};
use crate::lab::Experiment;
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::options::words::has;

const USAGE: &str = "\
workbench watch --bin <PROGRAM> --challenge <NAME> [OPTIONS] [-- <ARGUMENTS>...]
       workbench watch <STAGE> [OPTIONS] [-- <FLAGS>...]";

const AFTER_HELP: &str =
    "The flags of `workbench test`, such as --latency, are added to the challenge's flags.";

const STAGE: &str = "A Rust stage, in a clone of the repository";

/// Reruns a sweep whenever a program or stage changes, and shows the smallest failing run on a local web page
#[derive(Args)]
#[command(override_usage = USAGE, after_help = AFTER_HELP, args_override_self = true, allow_negative_numbers = true)]
pub struct WatchArguments {
    /// The name of the stage's folder or package. If you use --bin, put the program's arguments here instead
    #[arg(value_name = "STAGE")]
    words: Vec<String>,

    /// The challenge to run. By default, a stage runs its own challenge. If you pass flags but no challenge, only your
    /// flags are used
    #[arg(long, value_name = "NAME")]
    challenge: Option<String>,

    /// How many seeds to run. The first seed is 1, unless you pass --seed. The default is 100 seeds, but a stage with
    /// --churn runs 1000, and a program with a latency target runs 10
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=u64::MAX))]
    seeds: Option<u64>,

    #[command(flatten)]
    jobs: Jobs,

    /// The port of the page, on 127.0.0.1; 0 picks a free port
    #[arg(long, value_name = "NUMBER", default_value_t = 3001)]
    port: u16,

    /// An extra host name that the page accepts, for use with a proxy or a forwarded port
    #[arg(long, value_name = "NAME")]
    allowed_host: Option<HostName>,

    /// The program to run as each node. The program and any files named in its arguments are watched. If one of these
    /// files is a script, nearby scripts are watched too
    #[arg(long, value_name = "PROGRAM", conflicts_with_all = ["simulate", "open"], help_heading = PROGRAM)]
    bin: Option<PathBuf>,

    #[command(flatten)]
    watch: WatchedPaths,

    /// Run the challenge at its full length for every seed, instead of sampling short runs
    #[arg(long, requires = "bin", conflicts_with = "draw", help_heading = PROGRAM)]
    no_draw: bool,

    /// The stage's simulator, built from the Cargo example simulate-STAGE [default: look in target/debug/examples]
    #[arg(long, value_name = "PROGRAM", help_heading = STAGE)]
    simulate: Option<PathBuf>,

    /// Randomise the challenge's latency, request rate and run length for each seed. With --bin, this is the default
    #[arg(long, help_heading = STAGE)]
    draw: bool,

    /// Open the page in a browser, and start in the lab, where you script a run by hand
    #[arg(long, help_heading = STAGE)]
    lab: bool,

    /// The scenario that the lab starts with [default: a single operation]
    #[arg(long, value_name = "FILE", requires = "lab", help_heading = STAGE)]
    open: Option<PathBuf>,

    #[command(flatten)]
    test_count: NoTestCount,

    #[command(flatten)]
    flags: RunFlags,

    /// The flags for a stage's runs. If you use --bin, put the program's arguments here instead
    #[arg(last = true, value_name = "FLAGS")]
    rest: Vec<String>,
}

impl WatchArguments {
    /// Watches until Ctrl-C. The exit status does not depend on the verdicts.
    ///
    /// Fails if a flag has no effect, the port is taken, or a program cannot be started. It is not an error if the
    /// stage does not compile, or if the program has not been built yet.
    pub fn run(self) -> Result<u8, Error> {
        let terminal = Terminal::detect();
        let (subject, mut curriculum) = self.subject(terminal)?;
        let flags = curriculum.setup()?.requirements.flags;
        let options = match Options::parse(flags.iter().map(String::as_str)) {
            Ok(options) => options,
            Err(error) => return Ok(usage_status(&error)),
        };
        check(&options, &subject)?;
        let _lock = subject.lock()?;
        let opened = self.open.map(|path| Experiment::read(ScenarioFile::open(&path)?));
        let opened = opened.transpose()?;
        let server =
            LocalServer::listen(self.port)?.allow(self.allowed_host)?.require(Token::stored());
        let lab = match &subject {
            WatchSubject::Stage(program) => Some(Lab::new(program.clone(), opened)),
            WatchSubject::Program(_) => None,
        };
        if self.lab && terminal.has_stdin && browser::has_display() {
            // Ignore a failure to open the browser, because the page's address is printed anyway.
            browser::open(server.one_time_url("/"));
        }
        // The lab is for experiments, which may use any challenge.
        if !self.lab {
            curriculum.catch_up()?;
        }
        let watch = Watch {
            subject,
            seeds: self.seeds,
            jobs: self.jobs,
            lab,
            begins_in_lab: self.lab,
            terminal,
        };
        block_on(watch.run(&options, curriculum, server))
    }

    pub(in crate::command) fn subject(
        &self,
        terminal: Terminal,
    ) -> Result<(WatchSubject, Curriculum), Error> {
        match &self.bin {
            Some(program) => self.of_program(program, terminal),
            None => self.of_stage(terminal),
        }
    }

    fn of_stage(&self, terminal: Terminal) -> Result<(WatchSubject, Curriculum), Error> {
        let [stage] = &self.words[..] else {
            return Err(Error::Usage(
                "name a program, as in `workbench watch --bin ./node --challenge echo`, or one Rust stage, as in \
                 `workbench watch my-echo`"
                    .into(),
            ));
        };
        if Path::new(stage).is_file() {
            return Err(Error::Usage(format!(
                "{stage} is a file, not a stage: to watch a program, write `--bin {stage}`"
            )));
        }
        if !stage_crate(stage).folder.is_dir() {
            return Err(Error::Usage(format!(
                "there is no folder {stage} here: run watch in the folder of the package {stage}, or in the \
                 workspace that has it in a folder of the same name. To watch a program in another language, pass it to --bin"
            )));
        }
        if self.draw && self.challenge.is_none() {
            return Err(Error::Usage(
                "--draw varies a challenge: name one with --challenge".into(),
            ));
        }
        let flags = [&self.flags.0[..], &self.rest].concat();
        let has_flags = self.challenge.is_some() || !flags.is_empty();
        if !has_flags && !challenges_file(Path::new("")).exists() {
            return Err(Error::Usage(format!(
                "pass the workload after --, as in `workbench watch {stage} -- -w echo`"
            )));
        }
        let challenge = self.challenge.clone().or_else(|| (!has_flags).then(|| stage.clone()));
        let subject = Assessed::Stage(stage.clone());
        let curriculum = Curriculum(Assignment { subject, challenge, flags, draws: self.draw });
        let program = StageProgram::of(stage.clone(), self.simulate.clone(), terminal);
        Ok((WatchSubject::Stage(program), curriculum))
    }

    fn of_program(
        &self,
        program: &Path,
        terminal: Terminal,
    ) -> Result<(WatchSubject, Curriculum), Error> {
        if self.lab {
            return Err(Error::Usage(
                "the lab simulates a Rust stage, so it can't run the program of --bin: remove --lab".into(),
            ));
        }
        let mut flags = self.flags.0.clone();
        if self.challenge.is_none() && !has(&flags, "--workload") {
            return Err(Error::Usage(
                "name a challenge, as in `--challenge broadcast-3c`: `workbench challenges` lists them".into(),
            ));
        }
        // By default, a sweep randomises its settings (`--draw`), but a single run doesn't. `watch` starts both kinds,
        // and they must use the same settings for a given seed. So we decide here, and pass the flag explicitly.
        let is_implied = Goal::Sweep.implies_draw(has(&flags, "--seed"), has(&flags, "--scenario"));
        let draws = is_implied && !self.no_draw;
        if draws && self.challenge.is_none() {
            flags.push("--draw".into());
        }
        let arguments = [&self.words[..], &self.watch.arguments, &self.rest].concat();
        let node = NodeCommand { file: program.to_owned(), arguments };
        let program = ProcessProgram::new(node, terminal)?;
        let challenge = self.challenge.clone();
        let subject = Assessed::Program(program.name());
        let curriculum = Curriculum(Assignment { subject, challenge, flags, draws });
        let watched = WatchedProgram::new(program, self.watch.paths.clone())?;
        Ok((WatchSubject::Program(watched), curriculum))
    }
}

/// Fails if a flag has no effect when watching `subject`.
fn check(options: &Options, subject: &WatchSubject) -> Result<(), Error> {
    match subject {
        WatchSubject::Stage(_) => options.check()?,
        WatchSubject::Program(_) => check_for_processes(options)?,
    }
    options.check_sweep()?;
    if options.store != Path::new("store") {
        let store = match subject {
            WatchSubject::Stage(_) => subject.store().display().to_string(),
            WatchSubject::Program(_) => "a temporary folder".into(),
        };
        return Err(Error::Usage(format!(
            "--store has no effect here: watch keeps the last run in {store}. Remove the flag"
        )));
    }
    Ok(())
}
