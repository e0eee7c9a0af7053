//! Runs `make simulate`, `make sweep` and `make compare` in this process, so that tests can check
//! that a command in the book prints the output that the page shows.

use std::io::{self, Write};
use std::path::Path;
use std::str::FromStr;
use std::sync::Arc;

use common::Mutex;
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::output::run_info::RunInfo;
use workbench::output::tally::Tally;
use workbench::report::message_window::{Message, MessageWindow, Window};
use workbench::run::check;
use workbench::shrink::{Effort, FailureKind, shrink};
use workbench::simulation::{JudgedRun, judge_run, printed_without_verdict, simulate_run};
use workbench::sweep::comparison::{ComparedStage, Comparison};
use workbench::sweep::judge_seed;
use workbench_make::workspace::{FlagsFor, StageCrate};
use workbench_make::{Goal, Invocation, Variable, Workspace, shell};
use world::checker::Finding;
use world::record::journal::Journal;
use world::time::Time;

/// A command such as `make simulate MODULE=broadcast-3b CHALLENGE=broadcast-3c SEED=1`.
#[derive(Debug, Clone)]
pub struct Make {
    command: Invocation,
    own_flags: String,
    seed: Option<u64>,
    seeds: Option<u64>,
    shrinks: bool,
}

/// Parses a command. Accepts `make simulate` with `SEED=`, and `make sweep` or `make compare` with `SEEDS=`. Rejects
/// `SCENARIO=`, and any variable that the make target ignores.
impl FromStr for Make {
    type Err = String;

    fn from_str(text: &str) -> Result<Make, String> {
        let wrong = |why: &str| format!("`{text}`: {why}");
        let command =
            Invocation::read(text).ok_or_else(|| wrong("it does not begin with `make`"))?;
        if command != command.only(command.goal().takes()).without(Variable::Scenario) {
            return Err(wrong("a part of it has no effect"));
        }
        let number = |variable| {
            let number = command.get(variable).map(str::parse).transpose();
            number.map_err(|_| wrong("SEED= and SEEDS= take a number"))
        };
        let (seed, seeds) = (number(Variable::Seed)?, number(Variable::Seeds)?);
        match (command.goal(), seed, seeds) {
            // A single run needs a seed, or its output would differ each time.
            (Goal::Simulate, Some(_), None) | (Goal::Sweep | Goal::Compare, _, Some(_)) => {
                Ok(Make { command, own_flags: String::new(), seed, seeds, shrinks: true })
            }
            _ => Err(wrong(
                "a page may show only `simulate` with SEED=, or `sweep` or `compare` with SEEDS=",
            )),
        }
    }
}

impl Make {
    /// Sets the extra flags from the stage's `Cargo.toml`. They have no effect if the command has `CHALLENGE=`.
    pub fn with_own_flags(self, own_flags: &str) -> Make {
        Make { own_flags: own_flags.to_owned(), ..self }
    }

    /// Omits the smallest run from a sweep's output. That saves time if a page shows only the numbers.
    pub fn without_shrinking(self) -> Make {
        Make { shrinks: false, ..self }
    }

    /// The stage that is simulated.
    pub fn module(&self) -> &str {
        self.command.get_or(Variable::Stage, "")
    }

    /// The seed of the run. The default is 1.
    pub fn seed(&self) -> u64 {
        self.seed.unwrap_or(1)
    }

    /// Runs the command with `program` as the server. Returns the command's stdout, or its stderr if the run has no
    /// verdict. The leading empty line is omitted, and so is the path at the end of a sweep's output.
    ///
    /// The run uses the workbench flags of `stage`, unless the command chooses others with `CHALLENGE=`.
    ///
    /// Panics if the flags are invalid. Only tests call this.
    pub fn prints(&self, program: &Program, stage: &str) -> String {
        let (options, seed) = (self.options(stage), self.seed());
        let Some(seeds) = self.seeds else {
            return match judge_run(program.clone(), &options, seed) {
                Ok(judged) => judged.printed().trim_start_matches('\n').to_owned(),
                Err(error) => printed_without_verdict(&error, seed),
            };
        };
        let mut tally = Tally::default();
        (seed..seed + seeds).for_each(|seed| tally.add(judge_seed(program, &options, seed)));
        let mut rows = tally.verdict_rows(&options);
        if self.shrinks
            && let Some(seed) = tally.first_failing()
            && let Ok(shrunk) = shrink(Effort::Brief, program, &options, seed, |_| true)
            && let Ok(small) = shrunk.options(&options, seed)
            && let Ok(run) = judge_run(program.clone(), &small, shrunk.case.seed)
            && !shrunk.is_cut_short
            && shrunk.failure != FailureKind::Found(Finding::MISSED_TARGETS)
        {
            shrunk.summarize(&run.finished()).add_to(&mut rows, None);
        }
        rows.to_string() + &tally.closing_rows(&options)
    }

    /// Returns the stdout of `make compare`, without the leading empty line. The argument `from` is the baseline, given
    /// as a name and a program. The argument `to` is the program of the stage in `MODULE=`.
    ///
    /// Panics if the flags are invalid. Only tests call this.
    pub fn compares(&self, from: (&str, &Program), to: &Program) -> String {
        let workload = self.command.get_or(Variable::Challenge, self.module());
        let seeds = self.options(workload).seeds(self.seeds.unwrap_or_default());
        let sides = [from, (self.module(), to)].map(|(name, program)| {
            let command = self.command.clone().with(Variable::Stage, name).facing(workload);
            let options = Make { command, ..self.clone() }.options(name);
            let judge = |seed| judge_seed(program, &options, seed);
            let outcomes = seeds.clone().map(judge).collect();
            (ComparedStage { name: name.to_owned(), outcomes }, options)
        });
        let [(from, from_options), (to, to_options)] = sides;
        let comparison = Comparison::new([from, to]).unwrap_or_else(|error| panic!("{error}"));
        let [from, to] =
            [&from_options, &to_options].map(|options| move |seed| options.reproduce(seed));
        comparison.text([&from, &to])
    }

    /// Simulates and judges the run. Panics if the flags are invalid or there is no verdict.
    pub fn judged(&self, program: &Program, stage: &str) -> JudgedRun {
        let judged = judge_run(program.clone(), &self.options(stage), self.seed());
        judged.unwrap_or_else(|error| panic!("{}: {error}", self.command))
    }

    /// Returns the messages for a picture, even if the run has no verdict. The arguments `from` and `to` give the time
    /// range in milliseconds. The `init` and `topology` messages are omitted.
    ///
    /// Panics as [`Make::prints`] does.
    pub fn window(&self, program: &Program, stage: &str, from: i64, to: i64) -> MessageWindow {
        let (options, seed) = (self.options(stage), self.seed());
        let written = Written::default();
        let journal = Journal::new(written.clone(), &options.nodes);
        let (recording, outcome) = simulate_run(program.clone(), &options, seed, journal)
            .unwrap_or_else(|error| panic!("{}: {error}", self.command));
        let ending = outcome.as_ref().map(|()| check(&recording, &options).verdict);
        let info = RunInfo::new(&options, seed, &recording, ending);
        let window = Window { from: Time::from_millis(from), to: Time::from_millis(to) };
        let journal = written.0.lock();
        let mut message_window = MessageWindow::read(info, window, usize::MAX, journal.as_slice())
            .unwrap_or_else(|error| panic!("{}: {error}", self.command));
        leave_out_set_up(&mut message_window);
        message_window.with_states(&recording.history)
    }

    /// The workbench options that the command implies, excluding the seed.
    pub fn options(&self, stage: &str) -> Options {
        crate::workloads::define_all();
        let workspace = workspace();
        let named = self.command.get(Variable::Challenge);
        let run = self.command.single_run().facing(named.unwrap_or(self.module()));
        let ours = StageCrate::of_tutorial(workspace.root(), named.unwrap_or(stage));
        let challenge = workspace.canonical_name(&ours.package);
        let flags = workspace.flags(&challenge, FlagsFor::Workbench { draws: run.draws() });
        let mut flags = flags.unwrap_or_else(|error| panic!("{run}: {error}"));
        if named.is_none() {
            flags.extend(shell::words(&self.own_flags));
        }
        flags.extend(run.added_flags(&shell::words(run.get_or(Variable::Flags, ""))));
        let options = Options::parse(flags.iter().map(String::as_str));
        let options = options.unwrap_or_else(|error| panic!("{run}: {error}"));
        Options { reproduce_with: Some(run.to_string()), ..options }
    }
}

/// The stages, challenges and solutions of this repository.
///
/// Panics if they cannot be read. Only tests call this.
pub fn workspace() -> Workspace {
    let root = Path::new(env!("CARGO_WORKSPACE_DIR"));
    Workspace::read(root).unwrap_or_else(|error| panic!("{error}"))
}

/// Removes the `init` and `topology` messages, which are sent before the clock starts.
pub fn leave_out_set_up(message_window: &mut MessageWindow) {
    let is_set_up = |message: &Message| {
        ["\"type\":\"init", "\"type\":\"topology"]
            .iter()
            .any(|kind| message.body.get().contains(kind))
    };
    message_window.messages.retain(|message| !is_set_up(message));
}

/// A shared buffer for the run's journal, which records every message. Another thread writes to it.
#[derive(Clone, Default)]
struct Written(Arc<Mutex<Vec<u8>>>);

impl Write for Written {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
