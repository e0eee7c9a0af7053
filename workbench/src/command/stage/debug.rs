//! The hidden `debug` command of a stage's simulation, which is behind `make debug`.
//!
//! The command starts itself twice. With `--dry-run`, it simulates the run without a debugger, to check the moment that
//! the user has asked for, and to learn what trial runs would reveal. Then a debugger's script in `scripts/debugger`
//! starts it with `--dry-run-result`. That process simulates nothing but the one run, so no other run can hit a breakpoint.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Once};
use std::{env, fs};

use clap::Args;
use common::Mutex;
use runner::cluster::tasks::{Inspection, Program};
use runner::console::{print, print_stderr};
use runner::debugger::{self, NodeStep};
use serde::{Deserialize, Serialize};
use serde_json::json;
use world::error::{Error, WRONG_ARGUMENTS};
use world::names::NodeNames;
use world::text::{escape_control, listed};
use world::time::Time;

use crate::command::status_line::StatusLine;
use crate::options::Options;
use crate::output::run_info::RunOutcome;
use crate::run::{FinishedRun, KeptJournal};
use crate::simulation::{check_server, finish_run};

const SESSION: &str = "target/debugger/session.json";
const JOURNAL: &str = "target/debugger/journal.jsonl";

/// A story dates a message after the disk sync that held it back, so its code may have run this much earlier.
const SYNC_MILLIS: i64 = 5;

/// Simulates one run in a debugger
#[derive(Args)]
#[command(args_override_self = true)]
pub struct DebugArguments {
    /// The folder of the server's code
    #[arg(long, hide = true)]
    sources: PathBuf,

    /// The path of gdb or lldb. Without it, the session is only prepared
    #[arg(long, hide = true)]
    debugger: Option<PathBuf>,

    /// Where to stop, such as n1@2.392
    #[arg(long, hide = true)]
    at: Option<String>,

    /// Do a dry run with this seed, and print the result
    #[arg(long, hide = true)]
    dry_run: Option<u64>,

    #[arg(long, hide = true, value_parser = |json: &str| serde_json::from_str::<DryRunResult>(json))]
    dry_run_result: Option<DryRunResult>,

    #[command(flatten)]
    options: Options,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct DryRunResult {
    seed: u64,
    has_runtimes: bool,
    stalls: bool,
    /// The milliseconds that set-up takes.
    set_up: i64,
    /// The node and the time at which to stop.
    node: usize,
    millis: i64,
    /// Without latency, set-up happens at time 0 too, but a story's lines are about the main phase.
    skips_set_up: bool,
}

impl DebugArguments {
    pub fn run(&self, program: &Program) -> Result<u8, Error> {
        self.options.check()?;
        // Recording the nodes' state would call `Handler::show`, and hit the breakpoints in whatever that calls.
        let program = &program.inspected(Inspection::Off);
        if let Some(dry_run) = self.dry_run_result {
            return self.simulate_in_debugger(program, dry_run);
        }
        if let Some(seed) = self.dry_run {
            return print(&format!("\n{}", json!(self.do_dry_run(program, seed)?))).map(|()| 0);
        }

        let seed = self.options.seed_or_random();
        print_stderr(&format!("Debugging the run of: {}", self.options.reproduce(seed)));
        let moment = self.moment(seed)?;
        let this_program =
            env::current_exe().map_err(Error::path("find", Path::new("the simulation")))?;
        let mut command = Command::new(&this_program);
        command.args(arguments_with(format!("--dry-run={seed}"))).stderr(Stdio::inherit());
        let output = command.output().map_err(Error::path("run", &this_program))?;
        if output.status.code() == Some(WRONG_ARGUMENTS.into()) {
            return Ok(WRONG_ARGUMENTS);
        }

        let result = output.stdout.rsplit(|byte| *byte == b'\n').next().unwrap_or_default();
        let dry_run = serde_json::from_slice(result).unwrap_or_else(|_| {
            print_stderr(
                "A node ends the process, as a stack overflow does. Type `continue` to get there.",
            );
            let (node, time) = moment.unwrap_or((0, Time::ZERO));
            DryRunResult {
                seed,
                node,
                millis: time.millis(),
                skips_set_up: moment.is_some(),
                ..DryRunResult::default()
            }
        });
        self.start_debugger(&this_program, dry_run)
    }

    fn moment(&self, seed: u64) -> Result<Option<(usize, Time)>, Error> {
        self.at
            .as_ref()
            .map(|text| parse_moment(text, &self.options.for_seed(seed).nodes))
            .transpose()
    }

    fn do_dry_run(&self, program: &Program, seed: u64) -> Result<DryRunResult, Error> {
        let nodes = self.options.for_seed(seed).nodes;
        let moment = self.moment(seed)?;
        let status = StatusLine::plain("simulating the run without the debugger");
        let hosting = check_server(program, &self.options, seed)?;
        if hosting.program.has_processes() {
            return Err(Error::Asked(format!(
                "a debugger can't follow this run, because its nodes need separate processes\n\n{}",
                hosting.note.unwrap_or_default()
            )));
        }
        let has_runtimes = hosting.program.has_runtimes();
        let node = moment.map_or(0, |(node, _)| node);
        let steps = StepTimes::record(node);
        let run = finish_run(program.without_trials(has_runtimes), &self.options, seed);
        drop(status);
        print_stderr(&describe_end(&run));

        let steps = steps.lock();
        let stalls = matches!(run, Err(Error::Stalled { .. }));
        let millis = match moment {
            // Unoptimised code may only be slow, and then gets further in the debugger, which has no limit on time.
            Some((_, time)) if stalls => steps.nearest(&nodes[node], time).unwrap_or(time.millis()),
            Some((_, time)) => steps.nearest(&nodes[node], time)?,
            None => -steps.set_up,
        };
        if stalls {
            print_stderr("Type `continue`, and the debugger stops again where the node is stuck.");
        }
        let skips_set_up =
            steps.has_main_phase && moment.is_some_and(|(_, time)| time >= Time::ZERO);
        Ok(DryRunResult {
            seed,
            has_runtimes,
            stalls,
            set_up: steps.set_up,
            node,
            millis,
            skips_set_up,
        })
    }

    fn start_debugger(&self, program: &Path, dry_run: DryRunResult) -> Result<u8, Error> {
        let arguments = arguments_with(format!("--dry-run-result={}", json!(dry_run)));
        let session = json!({
            "program": program.to_string_lossy(),
            "arguments": arguments,
            "node": self.options.for_seed(dry_run.seed).nodes[dry_run.node],
            "sources": self.sources.to_string_lossy(),
        });
        fs::write(SESSION, session.to_string())
            .map_err(Error::path("write", Path::new(SESSION)))?;

        let Some(debugger) = &self.debugger else { return Ok(0) };
        let mut command = Command::new(debugger);
        if debugger.file_name().unwrap_or_default().to_string_lossy().contains("lldb") {
            command.args([
                "--source-quietly",
                "--one-line",
                "command script import workbench/scripts/debugger/in_lldb.py",
            ]);
        } else {
            command.args(["--quiet", "--command", "workbench/scripts/debugger/in_gdb.py"]);
        }
        Err(Error::path("run", debugger)(command.exec()))
    }

    fn simulate_in_debugger(&self, program: &Program, dry_run: DryRunResult) -> Result<u8, Error> {
        let nodes = self.options.for_seed(dry_run.seed).nodes;
        let stop = Once::new();
        debugger::attach(dry_run.stalls);
        debugger::on_step(move |NodeStep { node, clock, time }| {
            let millis = time.map_or(clock.cast_signed() - dry_run.set_up, Time::millis);
            debugger::set_thread_name(&format!(
                "{}@{:.3}",
                &nodes[node],
                Time::from_millis(millis).seconds()
            ));
            let is_skipped = dry_run.skips_set_up && time.is_none();
            if node == dry_run.node && !is_skipped && millis >= dry_run.millis {
                stop.call_once(|| debugger::workbench_stop());
            }
        });

        let run =
            finish_run(program.without_trials(dry_run.has_runtimes), &self.options, dry_run.seed);
        print_stderr(&describe_end(&run));
        if let KeptJournal::InMemory(journal) = run?.journal {
            fs::write(JOURNAL, &*journal).map_err(Error::path("write", Path::new(JOURNAL)))?;
            print_stderr(&format!("Its messages are in {JOURNAL}"));
        }
        Ok(0)
    }
}

/// The arguments of this process, with one more flag.
fn arguments_with(flag: String) -> Vec<String> {
    let mut arguments: Vec<String> =
        env::args_os().skip(1).map(|word| word.display().to_string()).collect();
    arguments.insert(1, flag);
    arguments
}

fn describe_end(run: &Result<FinishedRun, Error>) -> String {
    let error = match run {
        Ok(FinishedRun { results: Some(results), .. }) => {
            return format!("The run is {}.", results.verdict.name());
        }
        Ok(run) => match &run.info.outcome {
            RunOutcome::NoVerdict(error) => error.clone(),
            _ => String::new(),
        },
        Err(error) => error.to_string(),
    };
    format!("The run has no verdict: {}", error.lines().next().unwrap_or_default())
}

/// Parses `n1@2.392` or `n1@2.392 s`.
fn parse_moment(text: &str, nodes: &NodeNames) -> Result<(usize, Time), Error> {
    let reject = |why: &str| Error::Asked(format!("AT={}: {why}", escape_control(text)));
    let (name, seconds) = text.split_once('@').unwrap_or_default();
    let Ok(time) = seconds.trim().trim_end_matches(['s', ' ']).parse() else {
        return Err(reject("write a node and a time in seconds, as in AT=n1@2.392"));
    };
    match nodes.place(name.trim()) {
        Some(node) => Ok((node, time)),
        None => {
            Err(reject(&format!("this run has no such node. It has {}.", listed(nodes.iter()))))
        }
    }
}

/// When one node ran. All values are milliseconds since the start of set-up.
#[derive(Default)]
struct StepTimes {
    of_node: Vec<i64>,
    set_up: i64,
    /// The last step of any node.
    end: i64,
    has_main_phase: bool,
}

impl StepTimes {
    fn record(node: usize) -> Arc<Mutex<StepTimes>> {
        let shared = Arc::<Mutex<StepTimes>>::default();
        let recorded = shared.clone();
        debugger::on_step(move |step| {
            let mut times = recorded.lock();
            let clock = step.clock.cast_signed();
            times.end = clock;
            times.has_main_phase = step.time.is_some();
            times.set_up = clock - step.time.map_or(0, Time::millis);
            if step.node == node && times.of_node.last() != Some(&clock) {
                times.of_node.push(clock);
            }
        });
        shared
    }

    /// The time of the step that a story's line at `time` refers to, or else of the node's next step.
    fn nearest(&self, node: &str, time: Time) -> Result<i64, Error> {
        let asked = time.millis();
        let steps = || self.of_node.iter().map(|clock| clock - self.set_up);
        let just_before = steps().rfind(|millis| (asked - SYNC_MILLIS..=asked).contains(millis));
        if let Some(millis) = just_before.or_else(|| steps().find(|millis| *millis > asked)) {
            return Ok(millis);
        }

        let end = Time::from_millis(self.end - self.set_up);
        let last = Time::from_millis(steps().next_back().unwrap_or_default());
        let problem = if time > end {
            format!("the run ends at {end}")
        } else {
            format!("{node} is idle or down from then on")
        };
        Err(Error::Asked(format!(
            "cannot stop at {time}, because {problem}. For the last step of {node}, use AT={node}@{:.3}",
            last.seconds()
        )))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_is_written_as_a_story_prints_it() {
        let parse =
            |text| parse_moment(text, &NodeNames::numbered(2)).map_err(|error| error.to_string());
        for text in ["n1@2.392", "n1@2.392 s", " n1 @ 2.392s "] {
            assert_eq!(parse(text), Ok((1, Time::from_millis(2392))));
        }
        assert!(parse("n2@1").unwrap_err().contains("no such node"));
        for text in ["n1", "2.392", "n1@2,392", "n1@NaN"] {
            assert!(parse(text).unwrap_err().contains("as in AT=n1@2.392"), "{text}");
        }
    }

    #[test]
    fn the_stop_allows_for_a_disk_sync_and_otherwise_waits_for_the_next_step() {
        let steps =
            StepTimes { of_node: vec![110, 112, 310], set_up: 10, end: 510, has_main_phase: true };
        let stop = |millis| {
            steps.nearest("n1", Time::from_millis(millis)).map_err(|error| error.to_string())
        };
        assert_eq!([100, 102, 107, 108].map(stop), [100, 102, 102, 300].map(Ok));
        assert!(stop(400).unwrap_err().contains("n1 is idle"));
        assert!(stop(600).unwrap_err().contains("the run ends at 0.500 s"));
    }
}
