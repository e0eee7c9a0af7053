//! Servers whose memory, tasks or messages grow without end, or that lock a mutex twice. Their buffers are never written
//! to, so these tests need little real memory.

use std::future::pending;
use std::hint::black_box;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::time::sleep;
use workbench::options::Options;
use workbench::output::tally::Tally;
use workbench::sweep::{Next, Sweep, judge_seed};

const TICK: Duration = Duration::from_millis(100);

/// What n1 does in a background task, starting one second into the run.
trait Background: Send + Sync + 'static {
    fn run(node: Node) -> impl Future<Output = ()> + Send;
}

struct Echo<B>(std::marker::PhantomData<B>);

impl<B: Background> Handler for Echo<B> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        if node.id() == "n1" {
            node.clone().spawn(async move {
                sleep(Duration::from_secs(1)).await;
                B::run(node).await;
            });
        }
        Echo(std::marker::PhantomData)
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

fn options() -> Options {
    "-w echo --node-count 2 --time-limit 10 --rate 1 --latency 10".parse().unwrap()
}

fn buffer(megabytes: usize) -> Vec<u8> {
    black_box(Vec::with_capacity(megabytes * 1_000_000))
}

/// Asserts that the run ends with an error that fits on a screen, and contains all `phrases`.
#[track_caller]
fn assert_stopped<B: Background>(phrases: &[&str]) {
    let outcome = judge_seed(&Program::of::<Echo<B>>(), &options(), 1);
    assert!(outcome.is_endless && outcome.verdict.is_none(), "{outcome:?}");
    let error = outcome.error.unwrap();
    assert!(error.lines().count() <= 20, "{error}");
    for phrase in phrases {
        assert!(error.replace('\n', " ").contains(phrase), "\"{phrase}\" is not in:\n{error}");
    }
}

struct AllocatesInLoop;

impl Background for AllocatesInLoop {
    async fn run(_node: Node) {
        black_box((0..10).map(|_| buffer(100)).collect::<Vec<_>>());
    }
}

#[test]
fn a_loop_that_allocates_is_stopped_with_its_node_and_time() {
    assert_stopped::<AllocatesInLoop>(&["n1 is asking", "1.000 s into", "300 MB without waiting"]);
}

#[test]
fn a_sweep_starts_no_seed_after_a_runaway() {
    let program = Program::of::<Echo<AllocatesInLoop>>();
    let cores = thread::available_parallelism().unwrap().get() as u64;
    let sweep = Sweep::start(&program, &options(), 0..cores + 1).unwrap();
    let mut tally = Tally::default();
    while let Next::Outcome(outcome) = sweep.next(Duration::MAX) {
        tally.add(outcome);
        assert!(tally.says_enough());
    }
    assert!((1..=cores).contains(&tally.numbers().runs));
}

#[test]
fn a_gradual_leak_is_not_blamed_on_a_loop() {
    struct Leaks;
    impl Background for Leaks {
        async fn run(_node: Node) {
            let mut kept = vec![];
            loop {
                kept.push(buffer(60));
                sleep(TICK).await;
            }
        }
    }
    assert_stopped::<Leaks>(&["250 MB of memory", "1.400 s into", "grew over time"]);
}

#[test]
fn freed_memory_and_the_memory_of_other_threads_do_not_count() {
    struct Frees;
    impl Background for Frees {
        async fn run(_node: Node) {
            let _elsewhere = thread::spawn(|| buffer(300)).join();
            (0..10).for_each(|_| drop(buffer(100)));
        }
    }
    let outcome = judge_seed(&Program::of::<Echo<Frees>>(), &options(), 1);
    assert!(outcome.is_valid(), "{outcome:?}");
}

#[test]
fn a_loop_that_spawns_tasks_is_stopped_with_its_line() {
    struct Spawns;
    const LINE: u32 = line!() + 3;
    impl Background for Spawns {
        async fn run(node: Node) {
            (0..200_000).for_each(|_| node.spawn(pending()));
        }
    }
    assert_stopped::<Spawns>(&["n1 spawned more than", &format!("runaways.rs:{LINE}:"), ".await"]);
}

#[test]
fn a_second_lock_in_a_background_task_is_reported_with_its_node_and_line() {
    struct LocksTwice;
    const LINE: u32 = line!() + 5;
    impl Background for LocksTwice {
        async fn run(_node: Node) {
            let mutex = Mutex::new(0);
            let first = mutex.lock();
            *mutex.lock() += *first;
        }
    }
    assert_stopped::<LocksTwice>(&["n1 is stuck", &format!("runaways.rs:{LINE}:"), "1.000 s into"]);
}

#[test]
fn a_stalled_thread_stops_allocating() {
    static ALLOCATIONS: AtomicU64 = AtomicU64::new(0);
    static GATE: std::sync::Mutex<()> = std::sync::Mutex::new(());
    struct WakesUpLater;
    impl Background for WakesUpLater {
        async fn run(_node: Node) {
            drop(GATE.lock());
            drop(buffer(10));
            ALLOCATIONS.fetch_add(1, Ordering::Relaxed);
        }
    }
    let closed = GATE.lock();
    assert_stopped::<WakesUpLater>(&["n1 is blocking the thread"]);
    drop(closed);
    thread::sleep(TICK);
    assert_eq!(ALLOCATIONS.load(Ordering::Relaxed), 0);
}

#[test]
fn a_message_that_keeps_doubling_is_stopped_with_its_size() {
    struct Doubles;
    impl Background for Doubles {
        async fn run(node: Node) {
            for round in 10..23 {
                node.send("n0", &json!({"type": "gossip", "values": "x".repeat(1 << round)}));
                sleep(TICK).await;
            }
        }
    }
    assert_stopped::<Doubles>(&["grown too large: n1 sent 1.0 MB to n0", "2.000 s into", "gossip"]);
}

/// Reserves so many megabytes in `init`.
struct Reserves<const MEGABYTES: usize>(Vec<Vec<u8>>);

impl<const MEGABYTES: usize> Handler for Reserves<MEGABYTES> {
    type Request = Value;
    type Response = Value;

    fn init(_node: Node) -> Self {
        Reserves((0..MEGABYTES / 10).map(|_| buffer(10)).collect())
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        black_box((&self.0, buffer(2)));
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

#[test]
#[cfg(target_os = "linux")]
fn capacity_that_is_reserved_during_set_up_does_not_count() {
    let outcome = judge_seed(&Program::of::<Reserves<200>>(), &options(), 1);
    assert!(outcome.is_valid(), "{outcome:?}");
}

#[test]
fn too_much_memory_during_set_up_is_not_called_growth() {
    let error = judge_seed(&Program::of::<Reserves<1100>>(), &options(), 1).error.unwrap();
    assert!(error.contains("during set-up") && error.contains("with_capacity"), "{error}");
    assert!(!error.contains("grew") && !error.contains("only grows"), "{error}");
}
