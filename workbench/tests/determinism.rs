//! A simulated run is a function of the server, the flags and the seed.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use clap::ValueEnum;
use common::{Handler, Mutex, Node, Result};
use known_bad::counters::{AtService, ForwardsAll, Gossiper, ReadsThePresent};
use known_bad::logs::in_memory::{Faultless, InMemory};
use known_bad::logs::leaders::{Leaders, ReportsTimeout};
use known_bad::protocol::answers_late;
use known_bad::registers::{Proxy, ThroughLinKv};
use known_bad::transactions::at_service::InLinKv;
use known_bad::transactions::one_node::{OneNode, Serial};
use known_bad::transactions::replicas::{ForwardsWholeTransactions, Replicated};
use runner::cluster::tasks::Program;
use serde_json::{Value, json};
use tokio::select;
use tokio::time::{interval, sleep};
use workbench::report::diagram::{busiest_window, diagram};
use workbench::report::message_window::Window;
use workbench::report::replay::trace::trace;
use workbench::simulation::caveat::{Caveat, caveats};
use workbench::simulation::{JudgedRun, judge_run};
use world::record::history::Kind;
use world::record::recording::Recording;
use world::time::Time;
use world::workload::WorkloadKind::{
    self, Broadcast, Echo, GCounter, GSet, Kafka, LinKv, PnCounter, TxnListAppend, TxnRwRegister,
    UniqueIds,
};

const SEEDS: u64 = 10;

/// Flags for every kind of network fault.
const FLAGS: &str = "--node-count 3 --concurrency 2n --time-limit 10 --rate 20 --nemesis partition \
                     --nemesis-interval 2 --loss 0.2 --duplicate 0.2 --latency 50 \
                     --latency-dist exponential";

/// A correct server for each workload.
fn program(workload: WorkloadKind) -> Program {
    match workload {
        Echo | UniqueIds | GSet => Program::of::<Server>(),
        Broadcast => Program::of::<broadcast_3c::Server>(),
        GCounter => Program::of::<AtService<ReadsThePresent>>(),
        PnCounter => Program::of::<Gossiper<ForwardsAll>>(),
        Kafka => Program::of::<Leaders<ReportsTimeout>>(),
        LinKv => Program::of::<Proxy<ThroughLinKv>>(),
        TxnRwRegister => Program::of::<Replicated<ForwardsWholeTransactions>>(),
        TxnListAppend => Program::of::<InLinKv<false>>(),
    }
}

/// Uses everything that could differ between runs: random numbers, timers and messages to peers.
/// (broadcast-3c does the same for broadcasts.)
struct Server {
    node: Node,
    elements: Mutex<BTreeSet<u64>>,
}

impl Handler for Server {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Server { node, elements: Mutex::default() }
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        match request["type"].as_str() {
            Some("echo") => {
                sleep(Duration::from_millis(self.node.random_range(0..5000))).await;
                Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
            }
            Some(kind @ ("add" | "copy")) => {
                self.elements.lock().extend(request["element"].as_u64());
                let copy = json!({"type": "copy", "element": request["element"]});
                let peers = self.node.peers().iter().filter(|_| kind == "add");
                peers.for_each(|peer| self.node.send(peer, &copy));
                Ok(json!({"type": format!("{kind}_ok")}))
            }
            Some("read") => Ok(json!({"type": "read_ok", "value": *self.elements.lock()})),
            _ => {
                let id = self.node.random_range(0..=u64::MAX);
                let peer = &self.node.peers()[(id % 2) as usize];
                let question = json!({"type": "echo", "echo": id.to_string()});
                // The request may be lost, or its reply.
                let _ = self.node.rpc::<Value>(peer, &question, Duration::from_secs(1)).await;
                Ok(json!({"type": "generate_ok", "id": id}))
            }
        }
    }
}

fn run(workload: WorkloadKind, seed: u64) -> JudgedRun {
    let options = format!("-w {} {FLAGS}", workload.name()).parse().expect("flags");
    judge_run(program(workload), &options, seed).expect("a verdict")
}

#[test]
fn runs_are_identical_if_and_only_if_their_seeds_are_equal() {
    for &workload in WorkloadKind::value_variants() {
        let name = workload.name();
        let mut journals = BTreeSet::new();
        for seed in 0..SEEDS {
            let (once, again) = (run(workload, seed), run(workload, seed));
            let lines = once.journal.lines().zip(again.journal.lines());
            for (line, (once, again)) in lines.enumerate() {
                assert_eq!(once, again, "line {} of the journal, {name}, seed {seed}", line + 1);
            }
            assert!(once.journal == again.journal, "one is longer: {name}, seed {seed}");
            let histories = [&once, &again].map(|run| &run.recording.history);
            assert!(histories[0] == histories[1], "two histories: {name}, seed {seed}");
            let partitions = [&once, &again].map(|run| &run.recording.partitions);
            assert_eq!(partitions[0], partitions[1], "{name}, seed {seed}");
            assert_eq!(once.results, again.results, "{name}, seed {seed}");
            assert!(journals.insert(once.journal), "{name}: seed {seed} is not new");
        }
    }
}

/// If a fault never occurred, the determinism test above would not cover it.
#[test]
fn every_fault_occurs() {
    let journal = run(Broadcast, 1).journal;
    for fate in ["\"delivered\":", "\"dropped\":", "\"lost\":", "\"duplicate\":true"] {
        assert!(journal.contains(fate), "no message is {fate}");
    }
}

/// All of a run's output, except for topology messages, whose keys are sorted by name.
fn shown(run: &JudgedRun) -> String {
    let is_topology = |line: &&str| line.contains("\"topology\"");
    let journal: Vec<&str> = run.journal.lines().filter(|line| !is_topology(line)).collect();
    let message_window = run.window(Window { from: Time::from_millis(1), to: run.info.end });
    let (window, _) =
        busiest_window(&message_window, &world::workload::Explanation::default(), None);
    let picture = diagram(&run.window(window), &[]);
    format!("{}\n{}\n{picture}\n{}", journal.join("\n"), run.printed(), trace(&message_window))
}

/// The names are reversed, to check that nodes are ordered by index rather than by name.
#[test]
fn renaming_the_nodes_changes_nothing_else() {
    const NAMES: &str = "n2,n1,n0";
    let flags = FLAGS.replace("--node-count 3", &format!("--nodes {NAMES}"));
    let options = format!("-w broadcast {flags}").parse().expect("flags");
    for seed in 0..SEEDS {
        let named = judge_run(program(Broadcast), &options, seed).expect("a verdict");
        let names = serde_json::to_string(&named.info.nodes).expect("JSON");
        let mut named = shown(&named).replace(&format!("\"names\":{names},"), "");
        for (place, name) in NAMES.split(',').enumerate() {
            named = named.replace(name, &format!("n\u{1}{place}"));
        }
        let (named, numbered) = (named.replace("n\u{1}", "n"), shown(&run(Broadcast, seed)));
        assert_eq!(named.lines().count(), numbered.lines().count(), "seed {seed}");
        for (named, numbered) in named.lines().zip(numbered.lines()) {
            assert!(named == numbered, "seed {seed}: {named:.500}\n{numbered:.500}");
        }
    }
}

/// There are more workers than are ever busy, so that no operation has to wait for one.
#[test]
fn the_plan_does_not_depend_on_how_fast_nodes_reply() {
    fn check<H: Handler>(workload: WorkloadKind) {
        let name = workload.name();
        let flags = format!("-w {name} {FLAGS} --concurrency 50");
        let planned = |delay| {
            let run = judge_run(answers_late::<H>(delay), &flags.parse().expect("flags"), 1);
            let Recording { history, partitions, .. } = run.expect("a verdict").recording;
            let events = history.events().iter();
            let invoked = events.filter(|event| event.kind == Kind::Invoke && !event.is_final);
            let invoked = invoked.map(|event| (event.time, event.f, event.value.clone()));
            (invoked.collect::<Vec<_>>(), partitions)
        };
        let (at_once, late) = (planned(0), planned(300));
        assert!(at_once.0.len() > 100);
        assert_eq!(at_once, late, "{name}");
    }
    check::<broadcast_3c::Server>(Broadcast);
    check::<Gossiper<ForwardsAll>>(PnCounter);
    check::<InMemory<Faultless>>(Kafka);
    check::<OneNode<Serial>>(TxnListAppend);
}

/// Sends a peer a number that the seed doesn't determine, as the order of a `HashSet` might be.
struct Whim {
    node: Node,
}

/// A counter that all runs share.
static WHIMS: AtomicUsize = AtomicUsize::new(0);

impl Handler for Whim {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        Whim { node }
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        if let Some(peer) = self.node.peers().first().filter(|_| request["type"] == "echo") {
            let whim = WHIMS.fetch_add(1, Ordering::Relaxed);
            self.node.send(peer, &json!({"type": "whim", "whim": whim}));
        }
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

/// Moves its `Node` to a thread, as a server that gossips from a thread would.
struct Threaded;

impl Handler for Threaded {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        thread::spawn(move || {
            let _kept = node;
            loop {
                thread::park();
            }
        });
        Threaded
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

/// Sends its peers the names of two timers that are always due at the same moment, in the order of `select!`.
struct TwoTimers<const BIASED: bool>;

impl<const BIASED: bool> Handler for TwoTimers<BIASED> {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Self {
        node.spawn({
            let node = node.clone();
            async move {
                let [mut one, mut other] = [(); 2].map(|()| interval(Duration::from_millis(10)));
                loop {
                    let name = match BIASED {
                        true => {
                            select! { biased; _ = one.tick() => "one", _ = other.tick() => "other" }
                        }
                        false => select! { _ = one.tick() => "one", _ = other.tick() => "other" },
                    };
                    node.peers().iter().for_each(|peer| node.send(peer, &json!({"type": name})));
                }
            }
        });
        TwoTimers
    }

    async fn handle(&self, request: Value) -> Result<Value> {
        Ok(json!({"type": "echo_ok", "echo": request["echo"]}))
    }
}

#[test]
fn only_misleading_runs_get_a_caveat() {
    const ECHO: &str = "-w echo --node-count 2 --time-limit 2";
    let found = |program, flags: &str| {
        caveats(&program, &flags.parse().expect("flags"), 1).expect("two runs")
    };
    for &workload in WorkloadKind::value_variants() {
        let name = workload.name();
        assert_eq!(found(program(workload), &format!("-w {name} {FLAGS}")), [], "{name}");
    }
    assert_eq!(found(Program::of::<Threaded>(), ECHO), [Caveat::Thread]);

    let whims = found(Program::of::<Whim>(), ECHO);
    let [Caveat::OtherRun([Some(once), Some(then)])] = &whims[..] else { panic!("{whims:?}") };
    for message in [once, then] {
        assert!(message.contains(r#" {"type":"whim","whim":"#), "{message}");
    }
    assert_ne!(once, then);

    let [advice] = &found(Program::of::<TwoTimers<false>>(), ECHO)[..] else { panic!("no caveat") };
    assert!(advice.to_string().contains("a select! without `biased;`"), "{advice}");
    assert_eq!(found(Program::of::<TwoTimers<true>>(), ECHO), []);
}
