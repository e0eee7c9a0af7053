//! One run, from flags to verdict: runs a cluster, judges it, writes its files and prints a summary.

pub mod conclude;
pub(super) mod scenario_file;
pub(super) mod series;

use std::panic::resume_unwind;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use runner::cluster::Cluster;
use runner::cluster::watchdog::Watchdog;
use runner::console::{self, Console, print};
use runner::run::ctrl_c::CtrlC;
use runner::run::{RunInputs, run};
use runner::system::PanicTrace;
use tokio::task::spawn_blocking;
use workbench_make::latest_failure;
use world::checker::{Finding, Verdict};
use world::error::{Error, Incident};
use world::names::NodeNames;
use world::plan::Plan;
use world::record::journal::Journal;
use world::record::recording::Recording;
use world::text::wrap;
use world::workload::{Results, check_scenario};

use self::conclude::{conclude, print_what_is_left};
use self::scenario_file::write_scenario;
use crate::command::subprocess::updates::{self, Update};
use crate::options::{NamedRace, Options};
use crate::outcome::RunOutcome;
use crate::output::panics::panics;
use crate::output::print::render_no_verdict;
use crate::output::stricter::race_note;
use crate::output::tolerated;
use crate::output::unfinished_run::UnfinishedRun;
use crate::report::REPORT;
use crate::report::index::update_index;
use crate::report::kill_notes::kill_notes;
use crate::report::log_excerpt::{LOGS, RunLogs};
use crate::report::story::store_story;
use crate::run::rejections::Rejections;
use crate::run::{FinishedRun, KeptJournal, check_ended};
use crate::shrink::FailureKind;
use crate::simulation::warnings::{advice_for_incident, remark_on_service_call};
use crate::store::{RUN, Store};

/// The rules that depend on whether a run's nodes are simulated or real.
pub(crate) trait Host: Send {
    /// Decides the run's outcome. `checked` has the results of the checks, or the error that has ended the run.
    fn outcome(&self, checked: Result<Results, Error>) -> Result<Results, Error>;

    /// Warnings that the run's `results` may be misleading.
    fn caveats(&self, results: &Results, store: &Store) -> Vec<String>;
}

pub(crate) struct RunExit {
    pub outcome: RunOutcome,
    pub status: u8,
    /// Whether the run got past its set-up and then failed in a way that a smaller run could reproduce.
    is_shrinkable: bool,
    incident: Option<Incident>,
    /// The error that has ended the run.
    pub error: Option<String>,
}

impl RunExit {
    /// Prints the error that has ended the run, and returns a `RunExit` with the exit status for `error`.
    pub fn without_verdict(error: &Error, seed: u64) -> RunExit {
        RunExit {
            outcome: error.into(),
            status: no_verdict(error, seed),
            is_shrinkable: false,
            incident: error.incident(),
            error: Some(error.to_string()),
        }
    }

    /// Whether the run is worth debugging: it hasn't passed, and wasn't rejected or interrupted.
    fn needs_debugging(&self) -> bool {
        self.outcome != RunOutcome::Passed && self.status == self.outcome.exit_status()
    }

    /// If the run can be shrunk, prints the command to do so. `options` are the flags as the user typed them.
    pub fn suggest_shrinking(&self, options: &Options, seed: u64) {
        let shrink = options.shrink_command(seed);
        let can_shrink = options.check_sweep().is_ok() && shrink != options.reproduce(seed);
        if self.is_shrinkable && can_shrink && options.scenario.is_none() {
            console::print_stderr(&format!("\nTo shrink this run: {shrink}"));
        }
    }

    /// Records a failing simulation for `make debug`, and suggests that goal after a stall. `command` reproduces the run.
    pub fn offer_debugging(&self, command: &str) {
        // A command that has started this one knows a more lasting way to reproduce the run.
        if !self.needs_debugging() || updates::are_requested() {
            return;
        }
        latest_failure::remember(command);
        advice_for_incident(self.incident.as_ref(), command)
            .lines()
            .for_each(console::print_stderr);
    }

    fn of(run: &FinishedRun) -> RunExit {
        let outcome = run.info.outcome;
        let failure = run.results.as_ref().and_then(FailureKind::of);
        let misses_targets = failure == Some(FailureKind::Found(Finding::MISSED_TARGETS));
        let as_scenario = || check_scenario(&run.info.input(&run.history));
        let is_excused = failure.is_some_and(|failure| failure.is_excused_in_scenario(as_scenario));
        RunExit {
            outcome,
            status: outcome.exit_status(),
            is_shrinkable: outcome.is_failed() && !misses_targets && !is_excused,
            incident: None,
            error: None,
        }
    }
}

/// A run that is planned but not started. In a simulation, the run is prepared on one thread and executed on another.
pub(crate) struct PreparedRun {
    options: Options,
    seed: u64,
    console: Arc<Console>,
    prepared: Result<(Plan, Store), Error>,
}

impl PreparedRun {
    /// Plans the run, creates its folder and prints its introduction. Also writes `scenario.toml` now, so that the file
    /// exists even if the run is aborted.
    pub fn new(options: &Options, console: Arc<Console>) -> PreparedRun {
        let seed = options.seed_or_random();
        let options = options.for_seed(seed);
        let prepared = prepare(&options, seed, &console);
        PreparedRun { options, seed, console, prepared }
    }

    /// The run's nodes, which may depend on the seed.
    pub fn nodes(&self) -> &NodeNames {
        &self.options.nodes
    }

    /// Starts the cluster, runs it and judges it. `start` gets the final options, after any randomisation by the seed.
    pub async fn run(
        self,
        ctrl_c: &mut CtrlC,
        watchdog: Watchdog,
        start: impl FnOnce(&Options, u64, &Store) -> Result<Cluster, Error>,
        host: Box<dyn Host>,
    ) -> RunExit {
        let folder = self.folder();
        match execute(self, ctrl_c, watchdog, start, host).await {
            Ok(ended) => {
                update_index(&folder.root);
                ended
            }
            Err(error) => folder.abandon(&error),
        }
    }

    pub fn folder(&self) -> RunFolder {
        let path = self.prepared.as_ref().ok().map(|(_, store)| store.path().to_owned());
        RunFolder { root: self.options.store.clone(), path, seed: self.seed }
    }
}

/// Where a run is stored. A simulation that stalls never returns its [`Store`].
pub(crate) struct RunFolder {
    /// The folder of all runs.
    root: PathBuf,
    /// `None` if the run could not be prepared.
    path: Option<PathBuf>,
    seed: u64,
}

impl RunFolder {
    /// See [`Store::record_abort`].
    pub fn record_abort(&self) -> Result<(), Error> {
        self.path.as_deref().map_or(Ok(()), |path| Store::folder(path).record_abort())
    }

    /// Prints the error that has kept the run from finishing, and stores it for the index and for `workbench report`.
    pub fn abandon(&self, error: &Error) -> RunExit {
        let exit = RunExit::without_verdict(error, self.seed);
        if let Some(store) = self.path.as_deref().map(Store::folder)
            && let Ok(run) = UnfinishedRun::read(&store)
        {
            // The user has just seen the error, which may be that files can't be written.
            let run = UnfinishedRun { outcome: exit.outcome, error: exit.error.clone(), ..run };
            let _ = run.write(&store);
        }
        update_index(&self.root);
        exit
    }
}

fn prepare(options: &Options, seed: u64, console: &Console) -> Result<(Plan, Store), Error> {
    let plan = options.plan(seed)?;
    let store = Store::create(&options.store, options.workload.name())?;
    console.line(&format!("{}, seed {seed}", options.introduction()));
    for note in options.without_effect() {
        console.line(&note);
    }
    write_scenario(options, seed, &store)?;
    UnfinishedRun::new(options, seed).write(&store)?;
    Ok((plan, store))
}

/// Describes the race of a failing run, if it is one.
pub(crate) fn print_race_note(race: Option<NamedRace>) {
    if let Some(note) = race.map(race_note) {
        console::print_stderr(wrap("", "", &note).trim_end());
    }
}

/// Prints the error that has ended a run, and the run's outcome. Returns the exit status.
pub(crate) fn no_verdict(error: &Error, seed: u64) -> u8 {
    console::print_stderr(&format!("\n{}", render_no_verdict(error, seed)));
    error.exit_status()
}

async fn execute(
    PreparedRun { options, seed, console, prepared }: PreparedRun,
    ctrl_c: &mut CtrlC,
    watchdog: Watchdog,
    start: impl FnOnce(&Options, u64, &Store) -> Result<Cluster, Error>,
    host: Box<dyn Host>,
) -> Result<RunExit, Error> {
    let (plan, store) = prepared?;

    // Start the nodes before creating the journal (the message log), so that a failed start leaves no journal behind.
    let cluster = start(&options, seed, &store)?;
    let journal = Journal::new(store.stream("journal.jsonl")?, &options.nodes);
    let inputs = RunInputs {
        seed,
        plan,
        cluster,
        journal,
        console: console.clone(),
        ctrl_c: &mut *ctrl_c,
        watchdog: watchdog.clone(),
    };
    let trace = PanicTrace::default();
    trace.capture_on_this_thread();
    let (recording, outcome) = run(&options.run_settings(), inputs).await;

    // Judging a long history is slow, so do it on another thread and keep listening for Ctrl-C.
    let ended =
        Arc::new(EndedRun { options, seed, store, console, watchdog, verdict: OnceLock::new() });
    let judge = ended.clone();
    let judging = spawn_blocking(move || {
        with_backtrace(&trace, || judge.write_and_judge(recording, outcome, &*host))
    });
    tokio::select! {
        biased;
        () = ctrl_c.pressed() => ended.interrupt(),
        judged = judging => judged.unwrap_or_else(|failure| resume_unwind(failure.into_panic())),
    }
}

/// Shows a panic's backtrace after the output of `conclude`. `watch` needs it earlier, before the run's diagnosis.
fn with_backtrace(
    trace: &PanicTrace,
    conclude: impl FnOnce() -> Result<RunExit, Error>,
) -> Result<RunExit, Error> {
    let frames = trace.frames();
    if frames.is_empty() {
        return conclude();
    }
    if updates::are_requested() {
        print(&Update::Panicked(frames).line())?;
        return conclude();
    }
    let exit = conclude();
    console::print_stderr(&format!("\n{}", frames.trim_end()));
    exit
}

/// A run whose nodes have stopped. It has yet to be judged and stored.
struct EndedRun {
    options: Options,
    seed: u64,
    store: Store,
    console: Arc<Console>,
    watchdog: Watchdog,
    /// Set as soon as the verdict is final.
    verdict: OnceLock<Verdict>,
}

impl EndedRun {
    /// Stops the writing of files after Ctrl-C, and prints the verdict if it is known.
    fn interrupt(&self) -> Result<RunExit, Error> {
        let EndedRun { options, seed, store, .. } = self;
        store.close();
        let (shown, removal) = (store.shown(), store.removal());
        console::print_stderr(&format!(
            "What was written so far is in {}. To remove it: {removal}",
            shown.display()
        ));
        let Some(verdict) = self.verdict.get() else { return Err(Error::Interrupted) };

        if store.has(RUN) && !store.has(REPORT) {
            console::print_stderr(&format!(
                "To render its report: {}",
                options.report_command(shown)
            ));
        }
        // This goes to stderr, because the summary may be blocking stdout.
        let (error, outcome) = (Error::Interrupted, RunOutcome::from(*verdict));
        let verdict = verdict.name();
        console::print_stderr(&format!(
            "\n{error}\n\nThe verdict is {verdict}. The seed was {seed}."
        ));
        Ok(RunExit {
            outcome,
            status: error.exit_status(),
            is_shrinkable: false,
            incident: None,
            error: None,
        })
    }

    /// A run that an error has ended is stored too.
    fn write_and_judge(
        &self,
        recording: Recording,
        ended: Result<(), Error>,
        host: &dyn Host,
    ) -> Result<RunExit, Error> {
        let EndedRun { options, seed, store, console, .. } = self;
        // After a system error, don't mark the journal as complete, because a write to it may have failed.
        if !matches!(ended, Err(Error::System { .. })) {
            store.complete("journal.jsonl")?;
        }

        let checked = console
            .patiently("checking the record", || check_ended(options, *seed, &recording, ended));
        let outcome = host.outcome(checked);
        let mut run =
            FinishedRun::new(options, *seed, recording, &outcome, KeptJournal::Stored(store));
        if let Ok(results) = &outcome {
            self.verdict.get_or_init(|| results.verdict);
            run.info.caveats = host.caveats(results, store);
            self.add_caveats(&mut run);
        }
        run.info.kill_notes = console.patiently("explaining the results", || kill_notes(&run));
        run.info.panics = console.patiently("reading the logs", || panics(store, &options.nodes));
        if let Err(error) = outcome {
            return self.conclude_without_verdict(&run, &error);
        }

        // The command that has shrunk a run has also printed its story.
        let story = if options.reproduced_by.is_some() { store_story(&run, store)? } else { None };
        let story = story.unwrap_or_default();
        // The logs come first, so that the last screen has the explanation and the verdict.
        conclude(&run, &story, store, console, |summary| {
            self.print_logs(&run);
            print(summary)
        })?;
        Ok(RunExit::of(&run))
    }

    /// Shows what the nodes of a failing run have printed, unless the user has seen that, or will see it in `watch`.
    fn print_logs(&self, run: &FinishedRun) {
        const MAX_LINES: usize = 10;
        let is_in_smallest_story = self.options.reproduced_by.is_some() && run.results.is_some();
        if run.info.outcome == RunOutcome::Passed
            || self.options.log_stderr
            || is_in_smallest_story
            || updates::are_requested()
        {
            return;
        }
        if let Some(logs) = RunLogs::of(run) {
            let explanation = run.explain().unwrap_or_default();
            let excerpt = logs.excerpt(&explanation, MAX_LINES, &self.store.shown().join(LOGS));
            console::print_stderr(&format!("\n{}", excerpt.trim_end()));
        }
    }

    /// Adds the warnings that apply to every host.
    fn add_caveats(&self, run: &mut FinishedRun) {
        if run.info.outcome == RunOutcome::Passed {
            let tolerated = tolerated::caveats(&self.options, &run.info, &run.history);
            run.info.caveats.extend(tolerated);
        }
        if self.watchdog.has_called_service() {
            run.info.caveats.extend(remark_on_service_call(&self.options));
        }
    }

    fn conclude_without_verdict(&self, run: &FinishedRun, error: &Error) -> Result<RunExit, Error> {
        let EndedRun { options, seed, store, console, .. } = self;
        conclude(run, "", store, console, print)?;
        print_what_is_left(store, error, options, console);

        // A node that can't read a reply may retry at once, and so cause a storm.
        let unreadable = Rejections::serde_errors(store, &options.nodes).rows();
        if !unreadable.is_empty() {
            console::print_stderr(&format!("\n{}", unreadable.trim_end()));
        }

        // The error of a failed node already quotes its log.
        if error.is_endless() {
            self.print_logs(run);
        }

        let has_started = !run.history.events().is_empty();
        let is_shrinkable = has_started && FailureKind::of_error(error).is_some();
        if is_shrinkable {
            print_race_note(run.info.race);
        }
        Ok(RunExit { is_shrinkable, ..RunExit::without_verdict(error, *seed) })
    }
}
