//! In a simulated node, the standard library's clocks and random numbers follow the simulation.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "they are under test")]

use std::collections::{BTreeSet, HashSet};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::sleep;
use workbench::options::Options;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::caveat::caveats;
use workbench::simulation::{JudgedRun, judge_run};
use workbench::sweep::judge_seed;
use world::checker::Verdict;
use world::plan::scenario::ScenarioFile;
use world::record::history::{self, Kind};

use crate::support::scenario_options;

const IDS: &str = "-w unique-ids --node-count 3 --concurrency 10n --time-limit 2 --rate 50";

/// How a server makes an ID.
pub trait Source: Send + Sync + 'static {
    fn id(node: &Node) -> impl Future<Output = Value> + Send;
}

pub struct Ids<S>(Node, std::marker::PhantomData<S>);

impl<S: Source> Handler for Ids<S> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Ids(node, std::marker::PhantomData)
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        Ok(json!({"type": "generate_ok", "id": S::id(&self.0).await}))
    }
}

fn wall_time() -> Duration {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap()
}

fn run<S: Source>(flags: &str, seed: u64) -> JudgedRun {
    judge_run(Program::of::<Ids<S>>(), &flags.parse().unwrap(), seed).unwrap()
}

fn scenario(steps: &str) -> Options {
    let text = format!("workload = 'unique-ids'\nnode-count = 2\nsteps = [{steps}]");
    scenario_options(text)
}

fn ids(run: &JudgedRun) -> Vec<Value> {
    let replies = run.recording.history.events().iter().filter(|event| event.kind == Kind::Ok);
    let id = |event: &history::Event| serde_json::from_str(&event.value.to_string()).unwrap();
    replies.map(id).collect()
}

/// Uses every simulated facility, and allocates enough to make the allocator read the clock.
struct Everything;

impl Source for Everything {
    async fn id(_node: &Node) -> Value {
        let start = Instant::now();
        drop(std::hint::black_box(Vec::<u8>::with_capacity(1 << 22)));
        let in_task = tokio::spawn(async { format!("{:?}", Instant::now()) }).await.unwrap();
        json!({
            "order": (0..10).collect::<HashSet<_>>(),
            "random": rand::random::<u32>(),
            "uuid": uuid::Uuid::new_v4().as_u128().to_string(),
            "wall": wall_time().as_nanos().to_string(),
            "monotonic": [start.elapsed().as_nanos().to_string(), in_task],
        })
    }
}

#[test]
fn a_seed_gives_the_same_journal_on_any_number_of_threads() {
    if runner::system::skip_without_interception() {
        return;
    }
    let journals = || (1..=4).map(|seed| run::<Everything>(IDS, seed).journal).collect::<Vec<_>>();
    let alone = journals();
    std::thread::scope(|scope| {
        for thread in [(); 3].map(|()| scope.spawn(journals)) {
            assert!(thread.join().unwrap() == alone);
        }
    });
    assert_eq!(caveats(&Program::of::<Ids<Everything>>(), &IDS.parse().unwrap(), 1).unwrap(), []);
}

#[test]
fn a_different_seed_changes_random_numbers_and_hash_order() {
    if runner::system::skip_without_interception() {
        return;
    }
    let first_ids: Vec<Value> =
        (1..=4).map(|seed| ids(&run::<Everything>(IDS, seed)).remove(0)).collect();
    for field in ["order", "random", "uuid"] {
        let values: BTreeSet<String> = first_ids.iter().map(|id| id[field].to_string()).collect();
        assert_eq!(values.len(), 4, "{field}");
    }
}

struct Stopwatch;

impl Source for Stopwatch {
    async fn id(_node: &Node) -> Value {
        let (start, wall_start) = (Instant::now(), wall_time());
        assert!(Instant::now() > start && wall_time() > wall_start);
        sleep(Duration::from_millis(1500)).await;
        json!([start.elapsed().as_millis(), (wall_time() - wall_start).as_secs_f32().round()])
    }
}

#[test]
fn clocks_show_virtual_time_and_never_repeat_a_reading() {
    if runner::system::skip_without_interception() {
        return;
    }
    let options = scenario("{ at = 0.5, node = 'n0', op = 'generate' }");
    let run = judge_run(Program::of::<Ids<Stopwatch>>(), &options, 1).unwrap();
    assert_eq!(ids(&run)[0][0], 1500);
    assert!([1.0, 2.0].contains(&ids(&run)[0][1].as_f64().unwrap()));
}

#[test]
fn code_outside_nodes_keeps_the_real_clock() {
    let before = SystemTime::now();
    let nodes = world::names::NodeNames::numbered(1);
    let in_event_loop = workbench::simulation::in_virtual_time(&nodes, |_| async {
        sleep(Duration::from_secs(3600)).await;
        Ok(SystemTime::now())
    });
    assert!((before..=SystemTime::now()).contains(&in_event_loop.unwrap()));
}

/// The wall clock in microseconds, without even the node's name.
struct Micros;

impl Source for Micros {
    async fn id(_node: &Node) -> Value {
        json!(wall_time().as_micros())
    }
}

#[test]
fn ids_from_a_correct_clock_are_unique_across_nodes_and_restarts() {
    if runner::system::skip_without_interception() {
        return;
    }
    for seed in 1..=5 {
        let run = run::<Micros>(&format!("{IDS} --rate 2000 --faults kill"), seed);
        assert_eq!(run.results.verdict, Verdict::Valid, "{}", run.printed());
    }
}

/// The wall clock in milliseconds since the start of the run, read after an `await`.
struct Millis;

impl Source for Millis {
    async fn id(_node: &Node) -> Value {
        tokio::task::yield_now().await;
        json!(wall_time().as_millis() as i64 - 1_893_456_000_000)
    }
}

#[test]
fn a_clock_step_offsets_one_node_and_drifts_across_a_restart() {
    if runner::system::skip_without_interception() {
        return;
    }
    let options = scenario(
        "{ at = 0, clock = 'n1', offset = -2, drift = 0.1 },
         { at = 1, node = 'n0', op = 'generate' }, { at = 1, node = 'n1', op = 'generate' },
         { at = 2, kill = 'n1' }, { at = 2.5, start = 'n1' }, { at = 3, node = 'n1', op = 'generate' },
         { at = 4, clock = 'all', offset = 0.25 }, { at = 4, node = 'n1', op = 'generate' }",
    );
    let run = judge_run(Program::of::<Ids<Millis>>(), &options, 1).unwrap();
    assert_eq!(ids(&run), [1000, -900, 1300, 4250]);
}

/// The node's name and the wall clock in milliseconds, with a sequence number within each millisecond.
struct Timestamp(Node, Mutex<(u128, u64)>);

impl Handler for Timestamp {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Timestamp(node, Mutex::default())
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        let (now, mut last) = (wall_time().as_millis(), self.1.lock());
        *last = (now, if now == last.0 { last.1 + 1 } else { 0 });
        Ok(json!({"type": "generate_ok", "id": format!("{}-{now}-{}", self.0.id(), last.1)}))
    }
}

const SLOW_IDS: &str = "-w unique-ids --node-count 2 --time-limit 10 --rate 30 --faults clock";

#[test]
fn clock_faults_can_be_written_as_a_scenario() {
    if runner::system::skip_without_interception() {
        return;
    }
    let options = SLOW_IDS.parse::<Options>().unwrap().for_seed(1);
    let text = options.render_scenario(&options.whole_plan(1).unwrap(), 1);
    assert!(text.matches("clock = ").count() > 5, "{text}");
    let written = scenario_options(text);
    let again = judge_run(Program::of::<Ids<Millis>>(), &written, 1).unwrap();
    assert!(again.journal == run::<Millis>(SLOW_IDS, 1).journal);
}

/// Always returns the same ID, and never reads a clock.
struct Constant;

impl Source for Constant {
    async fn id(_node: &Node) -> Value {
        json!(7)
    }
}

#[test]
fn a_clock_that_no_node_read_is_not_offered_as_a_cause() {
    if runner::system::skip_without_interception() {
        return;
    }
    let printed = run::<Constant>(SLOW_IDS, 1).printed();
    assert!(printed.contains("ID 7 was returned") && !printed.contains("wall clock"), "{printed}");
}

#[test]
fn a_failure_under_clock_faults_shrinks_to_one_jump_and_is_explained_by_it() {
    if runner::system::skip_without_interception() {
        return;
    }
    let (program, options) = (Program::of::<Timestamp>(), SLOW_IDS.parse().unwrap());
    let is_invalid = |seed: &u64| !judge_seed(&program, &options, *seed).is_valid();
    let seed = (1..20).find(is_invalid).expect("a failing seed");
    let shrunk = shrink(Effort::Full, &program, &options, seed, |_| true).unwrap();
    assert_eq!(shrunk.case.size(), "3 operations, 1 node and 1 clock fault");
    let small =
        judge_run(program, &shrunk.options(&options, seed).unwrap(), shrunk.case.seed).unwrap();
    assert!(small.printed().contains("n0's wall clock jumped back "), "{}", small.printed());
    let story = shrunk.describe(&shrunk.effort(0.0), Some(&small.finished()));
    assert!(story.contains("n0's clock jumps back "), "{story}");
}

#[test]
fn mistakes_in_a_clock_step_are_named() {
    for (step, error) in [
        ("clock = 'n0'", "a step needs `offset`"),
        ("clock = 'n0', offset = '1s'", "`offset` takes seconds"),
        (
            "clock = 'n0', drift = 5",
            "`drift` takes the seconds gained per second, from -0.5 to 0.5",
        ),
        ("clock = 'n0', ofset = 1", "`ofset` is not allowed here"),
        ("clock = 'n7', offset = 1", "there is no node n7"),
    ] {
        let text = format!("workload = 'echo'\nnode-count = 1\nsteps = [{{ at = 1, {step} }}]");
        let found = Options::of_scenario(ScenarioFile::new("test", text)).unwrap_err().to_string();
        assert!(found.contains(error), "{found}");
    }
}

/// Replies without waiting for its save.
struct LateSave;

impl Source for LateSave {
    async fn id(node: &Node) -> Value {
        let node = node.clone();
        tokio::task::spawn_blocking(move || node.disk().save(&0));
        json!(rand::random::<u64>())
    }
}

#[test]
fn a_save_from_another_thread_gets_no_verdict_under_kills() {
    let options = format!("{IDS} --faults kill").parse().unwrap();
    for seed in 1..=2 {
        let error = judge_run(Program::of::<Ids<LateSave>>(), &options, seed).unwrap_err();
        assert!(error.to_string().contains("saves from another thread"), "{error}");
    }
}
