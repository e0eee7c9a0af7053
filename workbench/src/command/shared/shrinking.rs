//! Shrinks a failing run on a background thread, for `shrink` and `sweep`. Handles simulations and real processes.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use common::Mutex;
use runner::cluster::program::NodeCommand;
use runner::cluster::tasks::Program;
use runner::system::Reproduction;
use tokio::time::Instant;
use workbench_make::shell::quoted;
use workbench_make::{Goal, Invocation, Variable};
use world::error::Error;
use world::plan::scenario::ScenarioFile;
use world::text::counted;

use super::background::{Background, Interrupt, POLL};
use super::status_line::StatusLine;
use crate::command::subprocess::stage_program::stage_crate;
use crate::options::{Options, this_program};
use crate::process_pool::{ProcessPool, ProcessRun};
use crate::shrink::parallel::{Confirmed, Progress, shrink_processes};
use crate::shrink::{Effort, Shrunk, shrink};
use crate::store::Store;

/// How long `sweep` and `watch` shrink a run of real processes. The `shrink` command has no such limit.
pub const BRIEF_SEARCH: Duration = Duration::from_secs(60);

/// This label precedes the command that continues a search that was cut short.
pub const SHRINK_FURTHER: &str = "To shrink it further: ";

/// An ongoing search for the smallest failing run. The search runs on another thread, and its result is a `T`.
pub struct Shrinking<T> {
    search: Background<T>,
    shared: Arc<Shared<T>>,
    /// Whether the nodes are real processes. If so, the command must wait for the search to end, even after Ctrl-C.
    has_processes: bool,
}

struct Shared<T> {
    is_stopped: AtomicBool,
    progress: Mutex<String>,
    /// How many operations the smallest run of real processes has so far.
    operations: AtomicUsize,
    /// When real processes had reproduced the failure, so that the search for a smaller run could start.
    reproduced: OnceLock<Instant>,
    /// The smallest run so far, which becomes the result if the search is abandoned.
    so_far: Mutex<Option<T>>,
}

pub struct SmallestSimulation {
    pub shrunk: Shrunk,
    /// Whether the run takes at most about a second to simulate and render. If so, it is shown even after Ctrl-C.
    pub is_quick: bool,
}

impl SmallestSimulation {
    /// `took` is how long the run took to simulate during the search.
    fn new(shrunk: Shrunk, took: Duration) -> SmallestSimulation {
        const MAX_SIZE: usize = 1_000;
        const MAX_ATTEMPT: Duration = Duration::from_millis(250);
        let size = shrunk.case.operations().len() * shrunk.case.options.nodes.count();
        SmallestSimulation { shrunk, is_quick: size <= MAX_SIZE && took <= MAX_ATTEMPT }
    }
}

impl<T: Send + 'static> Shrinking<T> {
    /// Starts to shrink the simulated run that `options` and `seed` define.
    pub fn of_simulation(
        program: &Program,
        options: &Options,
        seed: u64,
        effort: Effort,
    ) -> Result<Shrinking<T>, Error>
    where
        T: From<SmallestSimulation>,
    {
        // If a simpler version of the run ends the process, the run itself may not, so only shrinking reproduces that.
        let reproduction = Reproduction { command: options.shrink_command(seed), first_seed: seed };
        let (program, options) = (program.reproduced_by(reproduction), options.clone());
        Shrinking::start(seed, false, move |shared| {
            let (mut best, mut took, mut start) = (None, Duration::ZERO, Instant::now());
            let shrunk = shrink(effort, &program, &options, seed, |so_far| {
                if best.as_ref() != Some(&so_far.case) {
                    (best, took) = (Some(so_far.case.clone()), start.elapsed());
                }
                *shared.so_far.lock() = Some(SmallestSimulation::new(so_far.clone(), took).into());
                let (size, runs) = (so_far.case.size(), counted(so_far.runs, "run"));
                start = Instant::now();
                shared.report(seed, &format!("{size} after {runs}"))
            })?;
            Ok(SmallestSimulation::new(shrunk, took).into())
        })
    }

    /// Starts to shrink a run of real processes. `failing` is an earlier failing run of this seed, if there is one.
    /// At the `deadline`, the search ends with the smallest run so far.
    pub fn of_processes(
        pool: &ProcessPool,
        options: &Options,
        seed: u64,
        failing: Option<ProcessRun>,
        deadline: Option<Instant>,
    ) -> Result<Shrinking<T>, Error>
    where
        T: From<Confirmed<ProcessRun>>,
    {
        let (pool, options) = (pool.clone(), options.clone());
        let rounds_to_reproduce = usize::from(failing.is_none());
        Shrinking::start(seed, true, move |shared| {
            let confirmed = shrink_processes(&pool, &options, seed, failing, &mut |progress| {
                let Progress { best, round, ended, runs } = progress;
                if round > rounds_to_reproduce {
                    shared.reproduced.get_or_init(Instant::now);
                }
                let (size, runs) = (best.size(), counted(runs, "run"));
                shared.operations.store(best.operations().len(), Ordering::SeqCst);
                let has_time = deadline.is_none_or(|deadline| Instant::now() < deadline);
                shared.report(seed, &format!("{size} in round {round}, {ended} of {runs}"))
                    && has_time
            });
            confirmed.map(T::from)
        })
    }

    fn start(
        seed: u64,
        has_processes: bool,
        search: impl FnOnce(&Shared<T>) -> Result<T, Error> + Send + 'static,
    ) -> Result<Shrinking<T>, Error> {
        let shared = Arc::new(Shared {
            is_stopped: AtomicBool::new(false),
            progress: Mutex::new(String::new()),
            operations: AtomicUsize::new(usize::MAX),
            reproduced: OnceLock::new(),
            so_far: Mutex::new(None),
        });
        shared.report(seed, "the first run");
        let own = shared.clone();
        Ok(Shrinking { search: Background::start(move || search(&own))?, shared, has_processes })
    }

    /// A status message, such as `shrinking seed 3: 2 operations and 1 node after 80 runs`.
    pub fn progress(&self) -> String {
        self.shared.progress.lock().clone()
    }

    /// How many operations the smallest run of real processes has so far. `usize::MAX` until the search has started.
    pub fn operations(&self) -> usize {
        self.shared.operations.load(Ordering::SeqCst)
    }

    /// Returns the result if the search has ended. Don't call any method after this one has returned `Some`.
    pub fn try_result(&mut self) -> Option<Result<T, Error>> {
        self.search.poll(Duration::ZERO)
    }

    /// Waits for the result, and shows the progress. After Ctrl-C, the result is the smallest run so far.
    pub fn finish(self, interrupt: &mut Interrupt) -> Result<T, Error> {
        self.finish_within(Duration::MAX, interrupt)
    }

    /// Like [`Self::finish`], with a `timeout` for real processes. It starts once they have reproduced the failure,
    /// because that alone can take longer.
    pub fn finish_within(
        mut self,
        timeout: Duration,
        interrupt: &mut Interrupt,
    ) -> Result<T, Error> {
        let status = StatusLine::new();
        loop {
            status.set(self.progress());
            let searched = self.shared.reproduced.get().map(Instant::elapsed);
            let is_stopped = interrupt.is_requested() || searched >= Some(timeout);
            self.shared.is_stopped.store(is_stopped, Ordering::SeqCst);
            if let Some(result) = self.search.poll(POLL) {
                return result;
            }
            if is_stopped && !self.has_processes {
                return self.shared.so_far.lock().take().ok_or(Error::Interrupted);
            }
        }
    }
}

impl<T> Drop for Shrinking<T> {
    fn drop(&mut self) {
        self.shared.is_stopped.store(true, Ordering::SeqCst);
    }
}

impl<T> Shared<T> {
    /// Records the progress, and returns whether the search may continue.
    fn report(&self, seed: u64, progress: &str) -> bool {
        *self.progress.lock() = format!("shrinking seed {seed}: {progress}");
        !self.is_stopped.load(Ordering::SeqCst)
    }
}

/// Writes the smallest run's scenario, and returns the command that runs it. If the scenario would be too large to load
/// again, writes nothing and returns `None`.
pub fn store_scenario(
    shrunk: &Shrunk,
    store: &Store,
    options: &Options,
    node: Option<&NodeCommand>,
) -> Result<Option<String>, Error> {
    let text = shrunk.case.render();
    if text.len() as u64 > ScenarioFile::MAX_BYTES {
        return Ok(None);
    }
    store.write_scenario(&text)?;
    Ok(Some(scenario_command(&store.path().join("scenario.toml"), options, node)))
}

/// Returns the command line that runs the scenario at `path`. It uses real processes if `node` is given, and otherwise
/// a simulation. The run's other flags are omitted, because the scenario contains them.
pub fn scenario_command(path: &Path, options: &Options, node: Option<&NodeCommand>) -> String {
    let path = path.to_string_lossy();
    match make_scenario_command(&path, options, node) {
        Some(make) => make.to_string(),
        None => command_line("test", &["--scenario", &path], node),
    }
}

/// The command line that shrinks the scenario at `path` with real processes.
pub fn shrink_scenario_command(path: &Path, options: &Options, node: &NodeCommand) -> String {
    let path = path.to_string_lossy();
    if let Some(make) = make_scenario_command(&path, options, Some(node)) {
        return make.with_goal(Goal::Shrink).to_string();
    }
    command_line("shrink", &["--scenario", &path], Some(node))
}

/// Like [`scenario_command`], but returns a make command. Returns `None` if there is no equivalent make command.
pub fn make_scenario_command(
    path: &str,
    options: &Options,
    node: Option<&NodeCommand>,
) -> Option<Invocation> {
    let make = Invocation::read(options.reproduce_with.as_deref()?)?;
    let goal = match node {
        None => Goal::Simulate,
        Some(node) if node.arguments.is_empty() => Goal::Run,
        Some(_) => return None,
    };
    // A node without the custom workload borrows it from the stage that the challenge is named after.
    let has_workload = |variable| {
        make.get(variable).is_some_and(|name| stage_crate(name).has_workload(Path::new("")))
    };
    let is_borrowed =
        node.is_some() && has_workload(Variable::Challenge) && !has_workload(Variable::Stage);
    let kept = make.only(&[Variable::Stage, Variable::Bin, Variable::Challenge]).with_goal(goal);
    let make = if is_borrowed { kept } else { kept.without(Variable::Challenge) };
    Some(make.with(Variable::Scenario, path))
}

/// The command line `PROGRAM COMMAND FLAGS` for this program. If `node` is given, adds
/// `--bin` and the node's arguments.
pub fn command_line(command: &str, flags: &[&str], node: Option<&NodeCommand>) -> String {
    let mut words = vec![this_program(), command.into()];
    words.extend(node.map(|node| format!("--bin {}", quoted(node.file.display()))));
    words.extend(flags.iter().map(quoted));
    if let Some(node) = node.filter(|node| !node.arguments.is_empty()) {
        words.push("--".into());
        words.extend(node.arguments.iter().map(quoted));
    }
    words.join(" ")
}
