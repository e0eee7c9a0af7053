//! The parallel search, with simulated runs in place of real ones.

use std::time::Duration;

use common::{ErrorCode, Handler, Node};
use runner::cluster::tasks::Program;
use serde_json::{Value as Json, json};
use world::checker::Finding;
use world::time::Time;

use super::*;
use crate::run::FinishedRun;
use crate::shrink::symptoms::Symptoms;
use crate::simulation::{JudgedRun, judge_run};

const BROADCAST: &str = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --strict";
const COUNTER: &str =
    "-w g-counter --node-count 3 --time-limit 1 --rate 200 --latency 5 --latency-dist uniform";

/// A simulated run. To imitate a flaky failure, a run can be marked as *lucky*: it then passes whatever its results.
struct FakeRun {
    run: JudgedRun,
    is_lucky: bool,
}

impl CaseRun for FakeRun {
    fn failure(&self) -> Option<FailureKind> {
        FailureKind::of(&self.run.results).filter(|_| !self.is_lucky)
    }

    fn symptoms(&self, failure: FailureKind) -> Symptoms {
        Symptoms::new(&self.run.info.nodes, failure, &self.run.recording, None, Default::default())
    }

    fn record(&self) -> FinishedRun<'_> {
        self.run.finished()
    }
}

/// Simulates cases, and reports each one at the time when its real run would end.
struct FakeExecutor {
    program: Program,
    /// Whether a run of this case is lucky, given how many times the case has run before.
    is_lucky: fn(&Case, usize) -> bool,
    /// The unfinished runs of this round. The last element is the next to end.
    running: Vec<(Duration, usize, Case)>,
    ended: Vec<Case>,
    elapsed: Duration,
    total: Duration,
}

impl FakeExecutor {
    fn of<H: Handler>(is_lucky: fn(&Case, usize) -> bool) -> FakeExecutor {
        let (running, ended, elapsed, total) = Default::default();
        FakeExecutor { program: Program::of::<H>(), is_lucky, running, ended, elapsed, total }
    }

    /// Finds the first seed that fails with `flags`. Returns its case and its run.
    fn sweep(&self, flags: &str) -> (Case, FakeRun) {
        let cases = (1..).map(|seed| Case::of_seed(&flags.parse().unwrap(), seed).unwrap());
        let mut runs = cases.map(|case| (self.simulate(&case, false), case));
        runs.find(|(run, _)| run.failure().is_some()).map(|(run, case)| (case, run)).unwrap()
    }

    fn shrink(&mut self, flags: &str) -> Confirmed<FakeRun> {
        let (case, run) = self.sweep(flags);
        shrink(self, &case, Some(run), &mut |_| true).unwrap()
    }

    fn simulate(&self, case: &Case, is_lucky: bool) -> FakeRun {
        let run = judge_run(self.program.clone(), &case.as_options().unwrap(), case.seed);
        FakeRun { run: run.unwrap(), is_lucky }
    }
}

impl Executor for FakeExecutor {
    type Run = FakeRun;

    fn start(&mut self, cases: Vec<Case>) {
        let length = |case: &Case| case.scenario.end().since(Time::ZERO) + Duration::from_secs(10);
        let runs = cases.into_iter().enumerate().map(|(index, case)| (length(&case), index, case));
        (self.running, self.elapsed) = (runs.collect(), Duration::ZERO);
        self.running.sort_by_key(|(length, index, _)| std::cmp::Reverse((*length, *index)));
    }

    fn next(&mut self) -> Option<(usize, Result<FakeRun, Error>)> {
        const TICK: Duration = Duration::from_millis(100);
        let Some((_, index, case)) = self.running.pop_if(|(length, ..)| *length <= self.elapsed)
        else {
            (self.elapsed, self.total) = (self.elapsed + TICK, self.total + TICK);
            return None;
        };
        let earlier = self.ended.iter().filter(|other| **other == case).count();
        let run = self.simulate(&case, (self.is_lucky)(&case, earlier));
        self.ended.push(case);
        Some((index, Ok(run)))
    }

    fn elapsed(&self) -> Duration {
        self.elapsed
    }
}

/// A counter that reads and then writes, so that concurrent adds overwrite each other.
struct LosesUpdates(Node);

impl Handler for LosesUpdates {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        LosesUpdates(node)
    }

    async fn handle(&self, request: Json) -> common::Result<Json> {
        let kv =
            async |body: Json| self.0.rpc::<Json>("lin-kv", &body, Duration::from_secs(1)).await;
        let sum = match kv(json!({"type": "read", "key": "sum"})).await {
            Err(error) if error.code == ErrorCode::KeyDoesNotExist => 0,
            reply => reply?["value"].as_i64().unwrap(),
        };
        let Some(delta) = request["delta"].as_i64() else {
            return Ok(json!({"type": "read_ok", "value": sum}));
        };
        kv(json!({"type": "write", "key": "sum", "value": sum + delta})).await?;
        Ok(json!({"type": "add_ok"}))
    }
}

/// Generates the ID 1 twice, at its first and its twentieth request.
struct RepeatsAnId(common::Mutex<u64>);

impl Handler for RepeatsAnId {
    type Request = Json;
    type Response = Json;

    fn init(_node: Node) -> Self {
        RepeatsAnId(common::Mutex::new(0))
    }

    async fn handle(&self, _request: Json) -> common::Result<Json> {
        let mut count = self.0.lock();
        *count += 1;
        Ok(json!({"type": "generate_ok", "id": if *count == 20 { 1 } else { *count }}))
    }
}

fn never_retries(is_lucky: fn(&Case, usize) -> bool) -> FakeExecutor {
    FakeExecutor::of::<broadcast_3b::Server>(is_lucky)
}

fn partitioned() -> String {
    format!("{BROADCAST} --nemesis partition")
}

const ALWAYS: Reliability = Reliability { runs: REPEATS, failed: REPEATS };

#[test]
fn a_lost_value_shrinks_in_three_rounds_without_waiting_for_long_runs() {
    let mut executor = never_retries(|_, _| false);
    let Confirmed { shrunk, rounds, repeats, .. } = executor.shrink(&partitioned());
    assert_eq!(shrunk.case.size(), "1 operation, 2 nodes and 1 partition");
    assert_eq!((repeats, shrunk.is_cut_short), (ALWAYS, false));
    assert!(rounds <= 3, "{rounds} rounds");
    // The whole search takes little more than the original run, which takes 30 s.
    assert!(executor.total < Duration::from_secs(40), "{:?}", executor.total);
    assert!(executor.ended.iter().all(|case| case.scenario.final_time.is_none()));
}

#[test]
fn a_lost_update_shrinks_to_two_adds_of_one_that_latency_keeps_overlapping() {
    let Confirmed { shrunk, rounds, repeats, .. } =
        FakeExecutor::of::<LosesUpdates>(|_, _| false).shrink(COUNTER);
    let requests = (0..2).map(|index| shrunk.case.request(index).unwrap().value);
    assert_eq!(shrunk.case.size(), "2 operations and 1 node");
    assert_eq!(requests.collect::<Vec<_>>(), [Some(json!(1)), Some(json!(1))]);
    assert_eq!((shrunk.case.options.network.latency.as_millis(), repeats), (50, ALWAYS));
    assert!(rounds <= 5, "{rounds} rounds");
}

#[test]
fn random_loss_shrinks_to_one_lost_message() {
    let flags = format!("{BROADCAST} --loss 0.3");
    let Confirmed { shrunk, rounds, .. } = never_retries(|_, _| false).shrink(&flags);
    assert_eq!(shrunk.case.size(), "1 operation, 2 nodes and 1 message fault");
    assert!(rounds <= 8, "{rounds} rounds");
}

#[test]
fn the_faults_read_from_a_journal_are_those_that_the_network_injected() {
    let flags = format!(
        "{BROADCAST} --time-limit 2 --loss 0.3 --duplicate 0.3 --latency 50 --latency-dist uniform"
    );
    let (_, FakeRun { run, .. }) = never_retries(|_, _| false).sweep(&flags);
    assert_eq!(crate::shrink::evidence::message_faults(&run.finished()), run.recording.faults);
}

#[test]
fn a_flaky_case_gives_way_to_a_steadier_one_of_the_same_size() {
    let is_lucky =
        |case: &Case, earlier| case.options.network.latency.is_zero() && earlier % 2 == 1;
    let Confirmed { shrunk, repeats, .. } = never_retries(is_lucky).shrink(&partitioned());
    assert_eq!(shrunk.case.size(), "1 operation, 2 nodes and 1 partition");
    assert_eq!(repeats, ALWAYS);
}

#[test]
fn a_case_that_rarely_fails_gives_way_to_a_larger_one() {
    let is_lucky = |case: &Case, earlier| case.options.nodes.count() < 3 && earlier > 0;
    let Confirmed { shrunk, repeats, .. } = never_retries(is_lucky).shrink(&partitioned());
    assert_eq!(shrunk.case.size(), "1 operation, 3 nodes and 1 partition");
    assert_eq!(repeats, ALWAYS);
}

#[test]
fn a_failure_that_is_always_flaky_is_shrunk_and_reported_as_flaky() {
    let confirmed = never_retries(|_, earlier| earlier % 3 == 2).shrink(&partitioned());
    assert_eq!(confirmed.shrunk.case.size(), "1 operation, 2 nodes and 1 partition");
    let text = confirmed.describe(1.0);
    assert!(text.contains("4 of 5 repeats, so you may have to run it several times"), "{text}");
    assert!(confirmed.rounds <= 9, "{} rounds", confirmed.rounds);
}

#[test]
fn lucky_repeats_are_not_reported_as_reliability() {
    // A case with latency happens to fail in all of its first six runs. After those runs, and in cases without latency,
    // only every third run fails.
    let is_lucky = |case: &Case, earlier| {
        (case.options.network.latency.is_zero() || earlier > REPEATS) && earlier % 3 != 0
    };
    let Confirmed { shrunk, repeats, .. } = never_retries(is_lucky).shrink(&partitioned());
    assert!(repeats.failed <= 2, "{repeats:?}");
    assert!(shrunk.case.options.network.latency.is_zero());
}

#[test]
fn the_first_round_has_no_steps_after_the_failure() {
    let mut executor = FakeExecutor::of::<RepeatsAnId>(|_, _| false);
    let (case, run) = executor
        .sweep("-w unique-ids --node-count 1 --time-limit 20 --rate 10 --nemesis partition");
    shrink(&mut executor, &case, Some(run), &mut |now| now.round < 2).unwrap();
    let sizes = executor.ended.iter().map(|case| case.operations().len());
    assert!(sizes.max().is_some_and(|max| max < 30));
}

#[test]
fn a_given_seed_gets_several_attempts() {
    let mut executor = never_retries(|_, earlier| earlier < REPEATS - 1);
    let (case, _) = executor.sweep(&partitioned());
    let (failure, _) = reproduce(&mut executor, &case, &mut |_| true).unwrap();
    assert!([Finding::LOST, Finding::INCOMPLETE].map(FailureKind::Found).contains(&failure));

    let error = shrink(&mut never_retries(|_, _| true), &case, None, &mut |_| true).err().unwrap();
    assert!(error.to_string().starts_with("this run did not fail in 5 attempts"), "{error}");
}

#[test]
fn a_search_that_is_stopped_returns_the_best_case_so_far() {
    let mut executor = never_retries(|_, _| false);
    let (case, run) = executor.sweep(&partitioned());
    let stopped = shrink(&mut executor, &case, Some(run), &mut |now| now.round < 2).unwrap();
    assert_eq!((stopped.shrunk.case.operations().len(), stopped.shrunk.is_cut_short), (1, true));
    assert!(stopped.describe(1.0).contains("It failed once, and was not repeated."));
}
