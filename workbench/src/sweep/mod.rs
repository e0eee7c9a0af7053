//! A *sweep* runs the same test with many seeds. It runs as many seeds in parallel as the machine allows.

pub mod comparison;
mod nodes;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

use common::{Mutex, catch_panic};
use runner::cluster::tasks::Program;
use runner::system::{LoggedProblem, first_rejection, logged_problems};
use runner::virtual_time::{SimulatedRun, simulate};
use tokio::time::Instant;
use world::checker::targets::HOT_KEY;
use world::checker::{Finding, Target, Verdict};
use world::compact::CollectCompact;
use world::error::Error;
use world::record::journal::Journal;
use world::record::judgement::Judgement;
use world::record::outages::{Outage, OutageKind, outages};
use world::record::partitions::PartitionSpan;
use world::record::recording::Recording;
use world::text::truncate;
use world::time::Time;
use world::workload::Results;
use world::workload::set::{Outcome, ValuesResults};

pub(crate) use self::nodes::Nodes;
use crate::options::Options;
use crate::output::labels::{Label, RunMark, SeedFailure};
use crate::output::seed_outcome::PartitionOutcome;
pub use crate::output::seed_outcome::SeedOutcome;
use crate::output::tolerated::avoidable_reply;
use crate::process_pool::{ProcessPool, ProcessRun};
use crate::run::check;
use crate::shrink::FailureKind;
use crate::simulation::outcome::{Isolation, outcome};

const MAX_REJECTION_CHARS: usize = 300;

impl SeedOutcome {
    /// Adds the findings that only the nodes' logs show.
    fn with_logged(mut self, logged: &BTreeSet<LoggedProblem>) -> SeedOutcome {
        let findings = logged.iter().map(|problem| match problem {
            LoggedProblem::Panic(_) => Finding::PANICS,
            LoggedProblem::UnreadableReply => Finding::UNREADABLE_REPLIES,
            LoggedProblem::SerdeError => Finding::SERDE_ERRORS,
        });
        self.findings.extend(findings.map(Label::from));
        self.findings.dedup();
        self
    }

    fn of_processes(seed: u64, run: &ProcessRun) -> SeedOutcome {
        SeedOutcome::new(seed, &run.options, &run.recording, &run.outcome)
    }

    fn new(
        seed: u64,
        options: &Options,
        recording: &Recording,
        outcome: &Result<Results, Error>,
    ) -> SeedOutcome {
        match outcome {
            Ok(results) => SeedOutcome::of(seed, options, recording, results),
            Err(error) => SeedOutcome::unchecked(seed, error),
        }
    }

    fn of(seed: u64, options: &Options, recording: &Recording, results: &Results) -> SeedOutcome {
        let missed = results.targets.iter().filter(|target| target.verdict() != Verdict::Valid);
        let outages = outages(&recording.history);
        let kills = count_injected(&outages, OutageKind::Killed);

        let mut findings = findings_for_sweep(options, results);
        if results.verdict == Verdict::Valid
            && avoidable_reply(options, &recording.history).is_some()
        {
            findings.push(Finding::CLOSED_CLIENT.into());
        }

        let values = results.workload.values();
        let converged = values.and_then(|values| converged(recording, &outages, values));
        // In a directed race, the latency would only measure the race's own partition.
        let latencies = match values {
            Some(values) if !options.is_directed_race() => values.set_full.stable_latencies,
            _ => None,
        };

        let messages = &results.net.traffic;
        let logs = results.workload.logs();
        SeedOutcome {
            seed,
            outcome: results.verdict.into(),
            verdict: Some(results.verdict),
            error: None,
            incident: None,
            is_endless: false,
            failure: FailureKind::of(results).map(SeedFailure::from),
            violation: recording.history.judgement().and_then(Judgement::statement),
            missed: missed.map(Target::in_words).collect(),
            findings,
            panicked_at: vec![],
            first_rejection: None,
            operations: results.net.operations,
            ok: results.stats.total.ok,
            values: recording.propagation.values(),
            lost: values.map_or(0, |values| values.set_full.with(Outcome::Lost).len()),
            incomplete: values.map_or(0, incomplete),
            msgs_per_op: results.net.messages_per_operation(&messages.all).unwrap_or(0.0),
            msgs_per_log: (logs > 0).then(|| messages.all.messages as f64 / logs as f64),
            failed_comparisons: recording.failed_comparisons,
            converged_millis: converged.map(|converged| converged.as_millis() as u64),
            stable_median_millis: latencies.map(|[_, median, ..]| median),
            stable_max_millis: latencies.map(|[.., max]| max),
            partitions: recording
                .partitions
                .iter()
                .map(|cut| PartitionOutcome::of(cut, recording))
                .collect(),
            kills,
            pauses: count_injected(&outages, OutageKind::Paused),
            slept: Duration::ZERO,
        }
    }

    fn unchecked(seed: u64, error: &Error) -> SeedOutcome {
        let withheld = error.withheld_reason().map(SeedFailure::Withheld);
        SeedOutcome {
            seed,
            outcome: error.into(),
            error: Some(error.to_string()),
            incident: error.incident(),
            is_endless: error.is_endless(),
            failure: FailureKind::of_error(error).map(SeedFailure::from).or(withheld),
            ..SeedOutcome::default()
        }
    }
}

fn panic_locations(logged: BTreeSet<LoggedProblem>) -> Vec<String> {
    let locations = logged.into_iter().filter_map(|problem| match problem {
        LoggedProblem::Panic(location) if !location.is_empty() => Some(location),
        _ => None,
    });
    locations.collect()
}

/// A run's findings, plus the marks that tell a sweep how to count the run.
fn findings_for_sweep(options: &Options, results: &Results) -> Vec<Label> {
    let mut findings = results.findings();
    let mut marks = vec![];

    // A run that has merely tested no restart has passed every other check.
    let has_untried_restarts = findings.contains(&Finding::UNTRIED_RESTARTS);
    let is_valid = results.verdict == Verdict::Valid || has_untried_restarts;
    if options.strict && options.scenario.is_none() && options.must_test_restart() && is_valid {
        marks.push(if has_untried_restarts { RunMark::NoRestart } else { RunMark::TestedRestart });
    }

    // A small race doesn't have the challenge's load and faults, so it can't show how often the cluster serves.
    if results.has_few_operations || (options.is_small_race() && is_valid) {
        findings.retain(|finding| *finding != Finding::RARELY_SERVED);
        marks.push(RunMark::FewOperations);
    }
    if options.is_directed_race() && is_valid {
        marks.push(RunMark::DirectedRace);
    }
    if options.scenario.is_some() && findings.contains(&Finding::VACUOUS) {
        marks.push(RunMark::VacuousScenario);
    }
    if options.scenario.is_none() && results.had_nothing_to_judge() {
        marks.push(RunMark::NothingToJudge);
    }
    let has_key_share = results.targets.iter().any(|target| target.name == HOT_KEY);
    let is_untested = is_valid && findings.contains(&Finding::UNTESTED);
    if is_untested && options.checks.max_key_share.is_some() && !has_key_share {
        marks.push(RunMark::UnmeasuredKeyShare);
    }
    findings.into_iter().map(Label::from).chain(marks.into_iter().map(Label::Mark)).collect()
}

/// Counts the outages of this `kind`. The destruction of a removed node is not a fault.
fn count_injected(outages: &[Outage], kind: OutageKind) -> usize {
    outages.iter().filter(|outage| outage.kind == kind).count()
}

impl PartitionOutcome {
    fn of(cut: &PartitionSpan, recording: &Recording) -> PartitionOutcome {
        let PartitionSpan { partition, from, until } = cut;
        let (dropped, delivered_before_heal) =
            recording.propagation.dropped_by(partition.number, *until);
        PartitionOutcome {
            shape: partition.shape,
            sides: partition.to_string(),
            from: *from,
            until: *until,
            dropped,
            delivered_before_heal,
        }
    }
}

/// How long values took to reach every node after the last partition or outage. `None` if some value never did.
fn converged(
    recording: &Recording,
    outages: &[Outage],
    values: &ValuesResults,
) -> Option<Duration> {
    let propagation = Some(&recording.propagation).filter(|all| all.values() > 0)?;
    let heal = recording.partitions.last().map_or(Some(Time::ZERO), |cut| cut.until)?;
    let back = outages.iter().filter_map(|outage| outage.until).max();
    if back.is_none() && !propagation.has_rejections() {
        return propagation.converged_after(heal);
    }
    // Use the final reads to decide whether the nodes converged. Message deliveries can't show that: a kill may erase
    // a delivered value, an unacknowledged value need not reach every node, and a node may keep a value that it rejects.
    let recovered = back.map_or(heal, |back| heal.max(back));
    values.incomplete.is_empty().then(|| propagation.slowest_after(recovered))
}

fn incomplete(values: &ValuesResults) -> usize {
    let missing = values.incomplete.iter().flat_map(|(_, missing)| missing);
    missing.collect_compact::<BTreeSet<usize>>().len()
}

/// Simulates one seed and judges it.
pub fn judge_seed(program: &Program, options: &Options, seed: u64) -> SeedOutcome {
    let drawn = options.for_seed(seed);
    let judged = drawn.plan(seed).and_then(|plan| {
        let settings = drawn.run_settings();
        let judge = move |SimulatedRun { recording, outcome: ended, slept }| {
            let logged = logged_problems();
            let checked = ended.map(|()| check(&recording, &drawn));
            let line = SeedOutcome::new(seed, &drawn, &recording, &checked).with_logged(&logged);
            let panicked_at = panic_locations(logged);
            let first_rejection =
                first_rejection().map(|line| truncate(&line, MAX_REJECTION_CHARS));
            (SeedOutcome { panicked_at, first_rejection, slept, ..line }, checked)
        };
        let (line, checked) =
            simulate(program.clone(), settings, plan, seed, Journal::counting(), None, judge)?;
        match outcome(program, options, seed, checked, Isolation::Sample) {
            Err(error) if error.withheld_reason().is_some() => Err(error),
            _ => Ok(line),
        }
    });
    judged.unwrap_or_else(|error| SeedOutcome::unchecked(seed, &error))
}

/// Saves a failing run of real processes. Such runs aren't deterministic, so the same seed may not fail again.
#[derive(Clone, Default)]
pub(crate) struct KeptFailure(Arc<Mutex<Option<(SeedOutcome, ProcessRun)>>>);

impl KeptFailure {
    /// Keeps `run` if it is the most severe failure so far. Among equally severe failures, the smallest run wins.
    fn offer(&self, outcome: &SeedOutcome, run: ProcessRun) {
        let rank = |outcome: &SeedOutcome, run: &ProcessRun| {
            (Reverse(outcome.severity()), run.operations(), outcome.seed)
        };
        let mut kept = self.0.lock();
        let best = kept.as_ref().map(|(outcome, run)| rank(outcome, run));
        if outcome.may_be_example() && best.is_none_or(|best| rank(outcome, &run) < best) {
            *kept = Some((outcome.clone(), run));
        }
    }

    pub fn take(&self) -> Option<(SeedOutcome, ProcessRun)> {
        self.0.lock().take()
    }
}

/// Pauses some of a sweep's threads, to free the machine while a failing run is being shrunk.
#[derive(Clone, Default)]
pub(crate) struct Throttle(Arc<AtomicBool>);

impl Throttle {
    pub fn set(&self, is_on: bool) {
        self.0.store(is_on, Ordering::SeqCst);
    }

    fn wait(&self, has_work: impl Fn() -> bool) {
        while self.0.load(Ordering::SeqCst) && has_work() {
            thread::sleep(Duration::from_millis(50));
        }
    }
}

/// Runs one seed with real processes. `kept_failure` may keep the run. Returns `None` if the run was cancelled.
fn judge_processes(
    pool: &ProcessPool,
    options: &Options,
    seed: u64,
    kept_failure: &KeptFailure,
) -> Option<SeedOutcome> {
    match pool.run_seed(options, seed) {
        Ok(run) => {
            let outcome = SeedOutcome::of_processes(seed, &run).with_logged(&run.logged_problems());
            kept_failure.offer(&outcome, run);
            Some(outcome)
        }
        Err(Error::Interrupted) => None,
        Err(error) => Some(SeedOutcome::unchecked(seed, &error)),
    }
}

/// One of a sweep's threads. It judges one seed after another.
struct Worker {
    nodes: Nodes,
    options: Options,
    /// The seeds that no worker has started yet.
    seeds: Arc<Mutex<Range<u64>>>,
    outcomes: Sender<SeedOutcome>,
    kept_failure: KeptFailure,
    /// `None` if this worker continues even while a failing run is being shrunk.
    throttle: Option<Throttle>,
}

impl Worker {
    /// Returns when no seed is left, or the sweep has been cancelled or dropped.
    fn run(self) {
        loop {
            if let Some(throttle) = &self.throttle {
                throttle.wait(|| !self.seeds.lock().is_empty());
            }
            let Some(seed) = self.seeds.lock().next() else { return };
            let Some(outcome) = self.judge(seed) else { return };
            if outcome.is_runaway() {
                // An abandoned simulation keeps its memory, so no worker may start another.
                *self.seeds.lock() = Range::default();
            }
            if self.outcomes.send(outcome).is_err() {
                return;
            }
        }
    }

    /// Returns `None` if the run was cancelled.
    fn judge(&self, seed: u64) -> Option<SeedOutcome> {
        let judged = catch_panic(|| match &self.nodes {
            Nodes::Simulated(program) => Some(judge_seed(program, &self.options, seed)),
            Nodes::Processes(pool) => {
                judge_processes(pool, &self.options, seed, &self.kept_failure)
            }
        });
        // A custom workload can panic. Without an outcome, the sweep would stop early and look successful.
        judged.unwrap_or_else(|panic| {
            let error = Error::Usage(format!("the run panicked: {}", panic.message));
            Some(SeedOutcome::unchecked(seed, &error))
        })
    }
}

/// A sweep that runs in the background. Dropping it stops new runs from starting, and waits for real processes to exit.
pub struct Sweep {
    outcomes: Receiver<SeedOutcome>,
    /// The pool for this sweep's runs, if the nodes are real processes.
    pool: Option<ProcessPool>,
    /// The sweep's most severe failing run. Only sweeps of real processes keep such a run.
    pub(crate) kept_failure: KeptFailure,
    pub(crate) throttle: Throttle,
}

impl Drop for Sweep {
    fn drop(&mut self) {
        self.throttle.set(false);
        self.pool.iter().for_each(ProcessPool::cancel_and_wait);
    }
}

impl Sweep {
    /// Starts judging `seeds`, with one thread per core. Once a run stalls or exceeds a limit on resources, no further
    /// seed is started.
    ///
    /// Fails if there are no seeds, or a thread cannot be started.
    pub fn start(program: &Program, options: &Options, seeds: Range<u64>) -> Result<Sweep, Error> {
        Sweep::of_nodes(&Nodes::Simulated(program.clone()), options, seeds, None)
    }

    /// Like [`Sweep::start`], but the nodes can be either simulated or real processes. `jobs` limits the number of
    /// concurrent runs.
    pub(crate) fn of_nodes(
        nodes: &Nodes,
        options: &Options,
        seeds: Range<u64>,
        jobs: Option<usize>,
    ) -> Result<Sweep, Error> {
        if seeds.is_empty() {
            let none =
                format!("there are no seeds from {} onwards: use a smaller --seed", seeds.start);
            return Err(Error::Usage(none));
        }

        let nodes = nodes.scope();
        let jobs = jobs.unwrap_or(usize::MAX);
        if let Some(pool) = nodes.pool() {
            pool.limit(jobs);
        }
        let threads = seeds.clone().take(nodes.parallelism().min(jobs)).count();
        let unthrottled = nodes.parallelism_while_shrinking().min(jobs - 1);

        let (sender, outcomes) = channel();
        let sweep = Sweep {
            outcomes,
            pool: nodes.pool().cloned(),
            kept_failure: KeptFailure::default(),
            throttle: Throttle::default(),
        };
        let seeds = Arc::new(Mutex::new(seeds));
        for index in 0..threads {
            let worker = Worker {
                nodes: nodes.clone(),
                options: options.clone(),
                seeds: seeds.clone(),
                outcomes: sender.clone(),
                kept_failure: sweep.kept_failure.clone(),
                throttle: if index < unthrottled { None } else { Some(sweep.throttle.clone()) },
            };
            thread::Builder::new()
                .name("sweep".into())
                .spawn(move || worker.run())
                .map_err(Error::system("start a sweep"))?;
        }
        Ok(sweep)
    }

    /// Waits up to `limit` for the next outcome. Outcomes may arrive in any order.
    pub fn next(&self, limit: Duration) -> Next {
        match self.outcomes.recv_timeout(limit) {
            Ok(outcome) => Next::Outcome(outcome),
            Err(RecvTimeoutError::Timeout) => Next::NotYet,
            Err(RecvTimeoutError::Disconnected) => Next::End,
        }
    }

    /// Yields the outcomes in seed order, starting at `first`.
    pub fn in_order(self, first: u64) -> OrderedSweep {
        OrderedSweep { sweep: self, next_seed: first, waiting: BTreeMap::new() }
    }
}

/// A sweep whose outcomes arrive in seed order, so that its output is reproducible.
pub struct OrderedSweep {
    sweep: Sweep,
    next_seed: u64,
    /// Outcomes that are buffered until all lower seeds have finished.
    waiting: BTreeMap<u64, SeedOutcome>,
}

impl OrderedSweep {
    /// Waits for the outcome of the next seed, for at most `limit`.
    pub fn next(&mut self, limit: Duration) -> Next {
        let start = Instant::now();
        loop {
            if let Some(outcome) = self.waiting.remove(&self.next_seed) {
                self.next_seed = self.next_seed.saturating_add(1);
                return Next::Outcome(outcome);
            }
            match self.sweep.next(limit.saturating_sub(start.elapsed())) {
                Next::Outcome(outcome) => drop(self.waiting.insert(outcome.seed, outcome)),
                other => return other,
            }
        }
    }

    pub(crate) fn waiting(&self) -> impl Iterator<Item = &SeedOutcome> {
        self.waiting.values()
    }

    /// Ends the sweep, and returns the outcomes that were still waiting for a lower seed to finish.
    pub fn interrupt(self) -> impl Iterator<Item = SeedOutcome> {
        self.waiting.into_values()
    }
}

/// The next event of a [`Sweep`].
#[expect(clippy::large_enum_variant, reason = "whoever matches an outcome owns it")]
pub enum Next {
    /// A seed has been judged.
    Outcome(SeedOutcome),
    /// No outcome arrived within the time limit.
    NotYet,
    /// All seeds have been judged, or a stall has ended the sweep.
    End,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sweep_ends_with_the_last_seed_even_at_the_largest_number() {
        let silent = Program::new(|_inbox, _outbox, _seed| std::future::pending());
        let options = "-w echo --node-count 1".parse().unwrap();
        let seeds = u64::MAX - 2..u64::MAX;
        let mut sweep =
            Sweep::start(&silent, &options, seeds.clone()).unwrap().in_order(seeds.start);
        let mut seeds = vec![];
        while let Next::Outcome(outcome) = sweep.next(Duration::from_secs(60)) {
            seeds.push(outcome.seed);
            assert!(seeds.len() <= 2, "{seeds:?}");
        }
        assert_eq!(seeds, [u64::MAX - 2, u64::MAX - 1]);
        let rejected = Sweep::start(&silent, &options, options.seeds(0)).err();
        assert!(rejected.is_some_and(|error| error.to_string().contains("there are no seeds")));
    }
}
