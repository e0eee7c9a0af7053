//! A sweep's *example*: the one failure that the sweep explains in detail. It is printed as soon as it is found, shrunk
//! while the sweep continues, and stored so that the sweep's report can replay it.

use std::fs;
use std::sync::Arc;

use runner::cluster::program::NodeCommand;
use runner::cluster::tasks::Program;
use runner::console::{Console, print_stderr};
use runner::virtual_time::SimulatedRun;
use tokio::time::Instant;
use world::checker::{Finding, Verdict};
use world::error::Error;
use world::record::journal::Journal;

use crate::command::shared::background::Interrupt;
use crate::command::shared::shrinking::{
    BRIEF_SEARCH, SHRINK_FURTHER, Shrinking, SmallestSimulation, shrink_scenario_command,
    store_scenario,
};
use crate::command::shared::status_line::StatusLine;
use crate::command::single_run::conclude::conclude;
use crate::command::single_run::print_race_note;
use crate::command::single_run::scenario_file::write_scenario;
use crate::options::Options;
use crate::options::jobs::Jobs;
use crate::output::panics::FatalException;
use crate::output::rows::Rows;
use crate::output::seed_outcome::SeedOutcome;
use crate::output::tally::SmallestRun;
use crate::process_pool::ProcessRun;
use crate::report::sweep::EXAMPLE;
use crate::run::{FinishedRun, KeptJournal, check_ended};
use crate::shrink::parallel::{Confirmed, has_only_too_few_successes};
use crate::shrink::{Effort, FailureKind, Shrunk};
use crate::simulation::outcome::{Isolation, outcome};
use crate::simulation::simulate;
use crate::store::Store;
use crate::sweep::Nodes;

/// The failure that a sweep explains: the most severe one so far. If several are equally severe, the earliest is used.
/// Real processes are slow to shrink, so with them, a much smaller failure also replaces the example.
pub(super) struct SweepExample<'a> {
    nodes: &'a Nodes,
    /// The node's program, if the nodes are real processes.
    node: Option<&'a NodeCommand>,
    options: &'a Options,
    sweep: &'a Store,
    pub failure: Option<SeedOutcome>,
    /// Identifies the bug, if the failure is the crash of a real process.
    crash: Option<String>,
    /// A failing run of real processes that can't be shrunk. It is kept because its seed may not reproduce the failure.
    whole_run: Option<ProcessRun>,
    shrinking: Option<Shrinking<Smallest>>,
    /// Set while a run of real processes is being shrunk, and afterwards if the search was cut short.
    unfinished: Option<UnfinishedSearch>,
    /// The rows of the sweep's summary that describe the smallest run. Set when shrinking ends.
    pub rows: Option<Rows>,
}

#[derive(Clone, Copy)]
struct UnfinishedSearch {
    /// How many operations the smallest failing run has so far.
    operations: usize,
    deadline: Instant,
}

enum Smallest {
    Simulated(Box<SmallestSimulation>),
    Processes(Box<Confirmed<ProcessRun>>),
}

impl From<SmallestSimulation> for Smallest {
    fn from(smallest: SmallestSimulation) -> Smallest {
        Smallest::Simulated(Box::new(smallest))
    }
}

impl From<Confirmed<ProcessRun>> for Smallest {
    fn from(confirmed: Confirmed<ProcessRun>) -> Smallest {
        Smallest::Processes(Box::new(confirmed))
    }
}

impl<'a> SweepExample<'a> {
    pub fn new(
        nodes: &'a Nodes,
        node: Option<&'a NodeCommand>,
        options: &'a Options,
        sweep: &'a Store,
    ) -> SweepExample<'a> {
        SweepExample {
            nodes,
            node,
            options,
            sweep,
            failure: None,
            crash: None,
            whole_run: None,
            shrinking: None,
            unfinished: None,
            rows: None,
        }
    }

    /// A line that suggests a `shrink` command. `None` until the sweep has shrunk a failure.
    pub fn shrinking_advice(&self, jobs: Jobs) -> Option<String> {
        let seed = self.failure.as_ref()?.seed;
        if !self.sweep.has("scenario.toml") {
            return None;
        }
        if let Some(node) = self.node
            && self.unfinished.is_some()
        {
            let scenario = self.sweep.path().join("scenario.toml");
            let command = shrink_scenario_command(&scenario, self.options, node);
            return Some(format!("{SHRINK_FURTHER}{}", jobs.add_to(command)));
        }
        Some(format!("To shrink seed {seed}: {}", jobs.add_to(self.options.shrink_command(seed))))
    }

    pub fn progress(&self) -> Option<String> {
        self.shrinking.as_ref().map(Shrinking::progress)
    }

    /// If `outcome` is the best failure to explain so far, makes it the example, prints it and starts to shrink it.
    /// If the nodes are real processes, the caller also passes the run that produced `outcome`.
    pub fn offer(
        &mut self,
        outcome: &SeedOutcome,
        run: Option<ProcessRun>,
        status: &StatusLine,
    ) -> Result<(), Error> {
        let is_much_smaller = run.as_ref().is_some_and(|run| self.is_much_smaller(outcome, run));
        if !is_much_smaller && !outcome.is_better_example_than(self.failure.as_ref()) {
            return Ok(());
        }
        // A smaller run takes over the current search's deadline, but needs time for a round or two.
        let deadline = match self.unfinished {
            Some(search) if is_much_smaller && self.shrinking.is_some() => {
                search.deadline.max(Instant::now() + BRIEF_SEARCH / 2)
            }
            _ => Instant::now() + BRIEF_SEARCH,
        };

        let (options, seed) = (self.options, outcome.seed);
        let crash =
            run.as_ref().and_then(|run| FatalException::signature_in(run.outcome.as_ref().err()?));
        let mut text = outcome.headline();
        if is_much_smaller {
            text += "\nThis run is smaller, so it is shrunk instead.";
        }
        text += &format!("\nTo reproduce it: {}", options.reproduce(seed));
        // The headline has only the error's first line. Print the other lines too, which include the node's stderr.
        if let Some((_, details)) = outcome.error.as_ref().and_then(|error| error.split_once('\n'))
            && (crash.is_none() || crash != self.crash)
        {
            text += &format!("\n{details}\n");
        }
        status.suspend(|| {
            print_stderr(&text);
            // Real runs end in any order, so the summary may describe another seed.
            if run.is_some() {
                print_race_note(options.for_seed(seed).race());
            }
        });

        *self = SweepExample {
            failure: Some(outcome.clone()),
            crash,
            ..SweepExample::new(self.nodes, self.node, options, self.sweep)
        };
        self.discard();
        // Ignore the error, because the file exists only if the previous example was shrunk.
        let _ = fs::remove_file(self.sweep.path().join("scenario.toml"));
        let is_excused = run.as_ref().is_some_and(has_only_too_few_successes);
        let excuse = is_excused.then(|| Error::TooFewSuccesses.to_string());
        if let Some(why) = outcome.why_not_shrinkable().or(excuse.as_deref()) {
            (self.whole_run, self.rows) = (run, Some(no_smallest(why)));
            return Ok(());
        }
        self.shrinking = Some(match self.nodes {
            Nodes::Simulated(program) => {
                Shrinking::of_simulation(program, options, seed, Effort::Brief)?
            }
            Nodes::Processes(pool) => {
                let operations = run.as_ref().map_or(usize::MAX, ProcessRun::operations);
                self.unfinished = Some(UnfinishedSearch { operations, deadline });
                Shrinking::of_processes(pool, options, seed, run, Some(deadline))?
            }
        });
        Ok(())
    }

    /// Whether `run` is as severe as the example, and has less than half as many operations as its smallest run so far.
    fn is_much_smaller(&self, outcome: &SeedOutcome, run: &ProcessRun) -> bool {
        let (Some(example), Some(search)) = (&self.failure, self.unfinished) else { return false };
        let so_far = self.shrinking.as_ref().map_or(usize::MAX, Shrinking::operations);
        outcome.severity() == example.severity()
            && 2 * run.operations() < so_far.min(search.operations)
            && !has_only_too_few_successes(run)
    }

    fn end_shrinking(&mut self, result: Result<Smallest, Error>, interrupt: &mut Interrupt) {
        match (&result, &mut self.unfinished) {
            (Ok(Smallest::Processes(confirmed)), Some(search)) if confirmed.shrunk.is_cut_short => {
                search.operations = confirmed.shrunk.case.operations().len();
            }
            _ => self.unfinished = None,
        }
        self.rows = Some(self.store_smallest(result, interrupt));
    }

    /// If shrinking has just ended, stores the smallest run and returns true.
    pub fn poll(&mut self, interrupt: &mut Interrupt) -> bool {
        let Some(result) = self.shrinking.as_mut().and_then(Shrinking::try_result) else {
            return false;
        };
        self.shrinking = None;
        self.end_shrinking(result, interrupt);
        true
    }

    /// Waits until shrinking ends or Ctrl-C is pressed, and then sets the summary's [`rows`](SweepExample::rows). If no
    /// smallest run was stored, tries to store the original failing run instead.
    pub fn finish(&mut self, has_failures: bool, interrupt: &mut Interrupt) {
        if let Some(shrinking) = self.shrinking.take() {
            let result = shrinking.finish(interrupt);
            self.end_shrinking(result, interrupt);
        }
        let Some(failure) = self.failure.clone() else {
            let why = if interrupt.is_requested() {
                "the sweep was interrupted"
            } else {
                "no run could be blamed on the nodes"
            };
            self.rows = has_failures.then(|| no_smallest(why));
            return;
        };
        if self.sweep.has(EXAMPLE) {
            return;
        }
        let still_fails = match (self.nodes, self.whole_run.take()) {
            (_, Some(run)) => self.store_processes(run).map(|_| true),
            (Nodes::Simulated(program), None)
                if failure.is_measured() && !interrupt.is_requested() =>
            {
                let (program, options) = (program.clone(), self.options.clone());
                self.store_slowly(false, interrupt, move |store| {
                    store_simulation(program, &options, failure.seed, store).map(|run| fails(&run))
                })
            }
            _ => return,
        };
        if self.discard_if_failed(still_fails) == Some(false) {
            self.discard();
        }
    }

    /// Stores the smallest run, and returns the summary's rows that describe it.
    fn store_smallest(&self, result: Result<Smallest, Error>, interrupt: &mut Interrupt) -> Rows {
        let (shrunk, described, repeats) = match result {
            Ok(Smallest::Simulated(smallest)) => {
                let described = self.simulate_smallest(&smallest, interrupt);
                (smallest.shrunk, described, None)
            }
            Ok(Smallest::Processes(confirmed)) if confirmed.is_unconfirmed() => {
                let rows =
                    no_smallest(&format!("the failure is flaky. {}", confirmed.reliability()));
                self.discard_if_failed(self.store_processes(confirmed.run));
                return rows;
            }
            Ok(Smallest::Processes(confirmed)) => {
                let repeats = confirmed.reliability();
                let Confirmed { shrunk, mut run, .. } = *confirmed;
                run.options.reproduced_by = self.scenario_command(&shrunk);
                run.options.shrunk_from = self
                    .failure
                    .as_ref()
                    .map(|failure| failure.seed)
                    .filter(|_| !shrunk.is_whole());
                let described = self.store_processes(run).map(|run| Some(shrunk.summarize(&run)));
                (shrunk, described, Some(repeats))
            }
            Err(Error::Interrupted) => return no_smallest("the search was interrupted at once"),
            Err(Error::Usage(_)) => {
                return no_smallest("the seed did not fail when it ran again");
            }
            Err(error) => return no_smallest(&error.to_string()),
        };
        let (mut rows, other) = (Rows::default(), self.other_finding(&shrunk));
        match self.discard_if_failed(described) {
            Some(Some(smallest)) => smallest.add_to(&mut rows, other),
            Some(None) => {
                self.discard();
                return no_smallest("the shrunk run did not fail when it ran again");
            }
            None => SmallestRun { size: shrunk.case.size(), why: None }.add_to(&mut rows, other),
        }
        let notes = repeats.iter().map(String::as_str).chain(shrunk.cut_short_note());
        notes.for_each(|note| rows.add("", note));
        if let Some(command) = self.scenario_command(&shrunk) {
            rows.add_whole("", format!("To run it: {command}"));
        }
        rows
    }

    /// The finding of the smallest run, if the original run doesn't have it. See [`Shrunk::failure`].
    fn other_finding(&self, shrunk: &Shrunk) -> Option<Finding> {
        let FailureKind::Found(finding) = shrunk.failure else { return None };
        let is_other = !self.failure.as_ref()?.has_finding(finding);
        (is_other && !shrunk.failure.is_statistical()).then_some(finding)
    }

    /// Stores the scenario, and returns the command that runs it.
    fn scenario_command(&self, shrunk: &Shrunk) -> Option<String> {
        let command = store_scenario(shrunk, self.sweep, self.options, self.node);
        command.inspect_err(|error| print_stderr(&error.to_string())).ok().flatten()
    }

    /// Simulates and stores the smallest run. Returns `None` if a nondeterministic server passes this time.
    fn simulate_smallest(
        &self,
        SmallestSimulation { shrunk, is_quick }: &SmallestSimulation,
        interrupt: &mut Interrupt,
    ) -> Result<Option<SmallestRun>, Error> {
        let (Nodes::Simulated(program), Some(failure)) = (self.nodes, &self.failure) else {
            return Ok(None);
        };
        let (program, shrunk) = (program.clone(), shrunk.clone());
        let (options, seed) = (self.options.clone(), failure.seed);
        self.store_slowly(*is_quick, interrupt, move |store| {
            let small = shrunk.options(&options, seed)?;
            let run = store_simulation(program, &small, shrunk.case.seed, store)?;
            Ok(fails(&run).then(|| shrunk.summarize(&run)))
        })
    }

    /// On another thread, calls `write` with the example's folder. See [`Interrupt::wrap_up`] for the effect of Ctrl-C.
    fn store_slowly<T: Send + 'static>(
        &self,
        is_quick: bool,
        interrupt: &mut Interrupt,
        write: impl FnOnce(&Store) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let store = Arc::new(self.sweep.create_inside(EXAMPLE)?);
        let own = store.clone();
        interrupt.wrap_up(is_quick, move || write(&own)).inspect_err(|_| store.close())
    }

    fn store_processes(&self, run: ProcessRun) -> Result<FinishedRun<'static>, Error> {
        let store = self.sweep.create_inside(EXAMPLE)?;
        write_scenario(&run.options, run.seed, &store)?;
        run.store(&store)?;
        let run = run.finished();
        conclude(&run, "", &store, &Console::quiet(), |_| Ok(()))?;
        Ok(run)
    }

    /// If storing the example failed, prints the error and removes the incomplete folder, which a report can't use.
    fn discard_if_failed<T>(&self, stored: Result<T, Error>) -> Option<T> {
        if let Err(error) = &stored {
            print_stderr(&format!("The sweep's report has no replay: {error}"));
            self.discard();
        }
        stored.ok()
    }

    fn discard(&self) {
        // Ignore the error, because the folder may not exist.
        let _ = fs::remove_dir_all(self.sweep.path().join(EXAMPLE));
    }
}

fn fails(run: &FinishedRun) -> bool {
    run.results.as_ref().is_none_or(|results| results.verdict != Verdict::Valid)
}

fn no_smallest(why: &str) -> Rows {
    let mut rows = Rows::default();
    rows.add("Smallest", format!("none: {}", why.lines().next().unwrap_or_default()));
    rows
}

fn store_simulation<'a>(
    program: Program,
    options: &Options,
    seed: u64,
    store: &'a Store,
) -> Result<FinishedRun<'a>, Error> {
    let options = &options.for_seed(seed);
    let journal = Journal::new(store.stream("journal.jsonl")?, &options.nodes);
    let SimulatedRun { recording, outcome: ended, .. } =
        simulate(program.clone(), options, seed, journal, Some(store.node_logs()))?;
    if let Err(error @ Error::System { .. }) = ended {
        return Err(error);
    }
    store.complete("journal.jsonl")?;
    let journal = KeptJournal::Stored(store);
    write_scenario(options, seed, store)?;
    let checked = check_ended(options, seed, &recording, ended);
    let outcome = outcome(&program, options, seed, checked, Isolation::Sample);
    let run = FinishedRun::new(options, seed, recording, &outcome, journal).with_kill_notes();
    conclude(&run, "", store, &Console::quiet(), |_| Ok(()))?;
    Ok(run)
}
