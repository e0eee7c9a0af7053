//! Tests that a trace shows the true state of nodes, disks and services, without affecting the run.

use std::collections::BTreeMap;
use std::time::Duration;

use common::{Handler, Mutex, Node, Result, View};
use runner::cluster::tasks::{Inspection, Program};
use serde_json::{Value as Json, json};
use workbench::lab::{Experiment, LabRun};
use workbench::options::Options;
use workbench::report::message_window::{MessageWindow, Window};
use workbench::report::replay::trace;
use workbench::run::FinishedRun;
use workbench::simulation::{JudgedRun, judge_run};
use workbench::store::Store;
use world::plan::scenario::ScenarioFile;
use world::time::Time;

/// What distinguishes one [`Counter`] from another. The default does nothing special.
trait Variant: Sized + Send + Sync + 'static {
    fn after_add(_counter: &Counter<Self>) {}
    fn after_read(_counter: &Counter<Self>) {}
    fn show(_counter: &Counter<Self>, _view: &mut View) {}
}

/// A counter that forwards each add to its peers after a random delay of less than 20 ms.
struct Counter<V> {
    node: Node,
    sum: Mutex<u64>,
    variant: std::marker::PhantomData<V>,
}

impl<V: Variant> Handler for Counter<V> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        Counter { node, sum: Mutex::new(0), variant: std::marker::PhantomData }
    }

    async fn handle(&self, request: Json) -> Result<Json> {
        let Some(delta) = request["delta"].as_u64() else {
            let reply = json!({"type": "read_ok", "value": *self.sum.lock()});
            V::after_read(self);
            return Ok(reply);
        };
        *self.sum.lock() += delta;
        V::after_add(self);
        if request["type"] == "add" {
            tokio::time::sleep(Duration::from_millis(self.node.random_range(1..20))).await;
            for peer in self.node.peers() {
                self.node.send(peer, &json!({"type": "forward", "delta": delta}));
            }
        }
        Ok(json!({"type": "add_ok"}))
    }

    fn show(&self, view: &mut View) {
        V::show(self, view);
    }
}

/// The program of a [`Counter`] with these methods of [`Variant`].
macro_rules! counter {
    ($($method:ident: |$counter:ident $(, $view:ident)?| $body:expr),*) => {{
        struct This;
        impl Variant for This {
            $(fn $method($counter: &Counter<This> $(, $view: &mut View)?) { $body; })*
        }
        Program::of::<Counter<This>>()
    }};
}

/// n0 adds 1, n1 adds 2 and is read. Later, n1 restarts and loses its sum.
const ADDS: &str = r#"
workload = "g-counter"
node-count = 2
latency = 100
steps = [
  { at = 0.1, node = "n0", op = "add", value = 1 },
  { at = 0.5, node = "n1", op = "add", value = 2 },
  { at = 0.8, node = "n1", op = "read" },
  { at = 1, kill = "n1" },
  { at = 2, start = "n1" },
]"#;

fn file(scenario: &str) -> ScenarioFile {
    ScenarioFile::new("the scenario", scenario)
}

fn simulate(program: Program, scenario: &str) -> JudgedRun {
    let options = Options::of_scenario(file(scenario)).unwrap();
    judge_run(program, &options, options.seed_or_random()).unwrap()
}

fn parsed(window: &MessageWindow) -> Json {
    serde_json::from_str(&trace(window)).unwrap()
}

fn replay(program: Program, scenario: &str) -> Json {
    parsed(&simulate(program, scenario).whole_window())
}

fn in_the_lab(program: &Program, scenario: &str) -> Json {
    let experiment = Experiment::read(file(scenario)).unwrap();
    serde_json::to_value(LabRun::of(program, &experiment).unwrap()).unwrap()
}

/// The values of a track at these times in milliseconds, as an array.
fn at(trace: &Json, of: usize, kind: &str, times: &[i64]) -> Json {
    let mut tracks = trace["states"].as_array().into_iter().flatten();
    let track = tracks.find(|track| track["of"] == of && track["kind"] == kind);
    let changes = track.map_or(&[][..], |track| track["changes"].as_array().unwrap());
    let value = |millis: &i64| {
        let change = changes.iter().rfind(|change| change[0].as_i64() <= Some(millis * 10));
        change.map_or(Json::Null, |change| change[1].clone())
    };
    times.iter().map(value).collect()
}

fn shows_its_sum() -> Program {
    counter!(show: |counter, view| view.field("sum", *counter.sum.lock()))
}

#[test]
fn shown_state_follows_each_change_and_is_lost_in_a_kill() {
    let trace = replay(shows_its_sum(), ADDS);
    assert_eq!(at(&trace, 0, "shown", &[99, 100]), json!([{"sum": 0}, {"sum": 1}]));
    assert_eq!(
        at(&trace, 1, "shown", &[200, 220, 999, 1000, 2100]),
        json!([{"sum": 0}, {"sum": 1}, {"sum": 3}, null, {"sum": 0}])
    );
}

/// Three adds reach n0 in one instant.
const SIMULTANEOUS: &str = r#"
workload = "g-counter"
node-count = 1
steps = [
  { at = 0.1, node = "n0", op = "add", value = 1 },
  { at = 0.1, node = "n0", op = "add", value = 2 },
  { at = 0.1, node = "n0", op = "add", value = 4 },
]"#;

#[test]
fn state_disk_and_log_are_recorded_after_each_message_of_one_instant() {
    let program = counter!(
        show: |counter, view| view.field("sum", *counter.sum.lock()),
        after_add: |counter| {
            let sum = *counter.sum.lock();
            counter.node.log("adding");
            counter.node.disk().save_without_sync(&sum).unwrap()
        }
    );
    let run = simulate(program.clone(), SIMULTANEOUS);
    assert_eq!(run.journal, simulate(program.inspected(Inspection::Off), SIMULTANEOUS).journal);
    let window = run.whole_window();
    let is_add = |index: &usize| window.messages[*index].body.get().contains("delta");
    let adds: Vec<usize> = (0..window.messages.len()).filter(is_add).collect();
    let trace = parsed(&window);
    let disk = |text| json!({"text": text, "synced": false, "torn": false});
    for (kind, values) in [
        ("shown", [1, 3, 7].map(|sum| json!({"sum": sum}))),
        ("disk", ["1", "3", "7"].map(disk)),
        ("logged", ["adding"; 3].map(Json::from)),
    ] {
        let track = trace["states"].as_array().unwrap().iter().find(|track| track["kind"] == kind);
        let [changes, after] =
            ["changes", "after"].map(|name| track.unwrap()[name].as_array().unwrap());
        let steps = changes.iter().zip(after).filter(|(change, _)| change[0] == 1000);
        let steps: Json = steps.map(|(change, after)| json!([after, change[1]])).collect();
        assert_eq!(steps, json!(adds.iter().zip(values).collect::<Vec<_>>()), "{kind}");
    }
}

#[test]
fn a_map_of_five_nodes_is_shown_whole() {
    let program = counter!(show: |_counter, view| {
        view.field("next_index", json!({"n0": 10, "n1": 11, "n2": 12, "n3": 13, "n4": 14}))
    });
    assert_eq!(at(&replay(program, ADDS), 0, "shown", &[0])[0]["next_index"]["n4"], 14);
}

#[test]
fn conflicting_claims_are_marked_in_a_window_that_contains_the_conflict() {
    let program = counter!(after_add: |c| c.node.claim("first adder", c.node.id()));
    let run = simulate(program, ADDS);
    let marks = &parsed(&run.whole_window())["violation"]["marks"];
    assert_eq!(marks[0], json!({"node": 0, "at": 1000, "claim": ["first adder", "\"n0\""]}));
    assert_eq!(marks[1]["claim"], json!(["first adder", "\"n1\""]));
    let before = run.window(Window { from: Time::ZERO, to: Time::from_millis(150) });
    assert_eq!(parsed(&before)["violation"], Json::Null);
}

#[test]
fn a_long_log_shows_its_end_with_labels() {
    let program = counter!(show: |_counter, view| {
        let log: Vec<u64> = (1..=10).collect();
        view.field("role", "Leader").log(&log, 9, |n| (n / 5, json!([["w", n, 7], ["r", 0, null]])))
    });
    let shown = &at(&replay(program, ADDS), 0, "shown", &[0])[0];
    assert_eq!(
        [&shown["role"], &shown["log_start"], &shown["committed"]],
        [&json!("leader"), &json!(2), &json!(9)]
    );
    assert_eq!(
        [&shown["log"][0], &shown["log"][7]],
        [&json!([0, "w 3 7, r 0"]), &json!([2, "w 10 7, r 0"])]
    );
}

#[test]
fn a_show_that_panics_or_has_a_side_effect_does_not_change_the_run() {
    let journal = simulate(counter!().inspected(Inspection::Off), ADDS).journal;
    assert_eq!(simulate(shows_its_sum(), ADDS).journal, journal);
    for (program, error) in [
        (counter!(show: |c, _v| assert!(*c.sum.lock() > 9, "too small")), "too small"),
        (
            counter!(show: |c, v| v.field("a", *c.sum.lock()).field("b", *c.sum.lock())),
            "lock a mutex twice",
        ),
        (counter!(show: |c, _v| c.node.send("n0", &json!({"type": "read"}))), "send a message"),
        (counter!(show: |c, _v| c.node.random_range(0..9)), "choose at random"),
        (counter!(show: |c, _v| c.node.spawn(async {})), "spawn a task"),
        (counter!(show: |c, _v| c.node.disk().save(&1).unwrap()), "access the disk"),
        (counter!(show: |c, _v| c.node.claim("name", c.node.id())), "log or claim"),
    ] {
        let run = simulate(program, ADDS);
        assert_eq!(run.journal, journal, "{error}");
        let shown = at(&parsed(&run.whole_window()), 0, "shown", &[0]);
        assert!(shown[0]["error"].as_str().unwrap().ends_with(error), "{shown}");
    }
}

#[test]
fn a_show_that_changes_the_state_is_reported_as_nondeterminism() {
    let run = in_the_lab(&counter!(show: |counter, _view| *counter.sum.lock() += 1), ADDS);
    assert!(run["caveats"].to_string().contains("gives a different run"), "{}", run["caveats"]);
}

#[test]
fn the_lab_knows_what_a_read_would_return_at_each_moment() {
    let run = in_the_lab(&counter!(), ADDS);
    let held = at(&run["trace"], 1, "held", &[200, 220, 500, 1000, 2100]);
    assert_eq!(held, json!([0, 1, 3, null, 0]));
    assert_eq!(run["caveats"], json!([]));
    assert_eq!([&run["replies"][2]["at"], &run["replies"][2]["until"]], [0.8, 0.8]);
    assert!(run["replies"][0]["until"].as_f64() > Some(0.1));
}

#[test]
fn a_node_whose_reads_have_effects_reveals_only_what_clients_saw() {
    for program in [
        counter!(after_read: |c| c.node.send("n0", &json!({"type": "forward", "delta": 0}))),
        counter!(after_read: |c| c.node.random_range(0..9)),
        counter!(after_read: |c| *c.sum.lock() = 0),
    ] {
        let run = in_the_lab(&program, ADDS);
        assert_eq!(at(&run["trace"], 1, "held", &[0, 900]), json!([null, null]));
        assert_eq!(at(&run["trace"], 1, "seen", &[799, 800, 1000]), json!([null, 3, null]));
        assert_eq!(run["caveats"], json!([]));
    }
}

#[test]
fn a_disk_shows_a_save_before_and_after_its_sync() {
    let trace = replay(counter!(after_add: |c| c.node.disk().save(&*c.sum.lock()).unwrap()), ADDS);
    let disk = |synced| json!({"text": "1", "synced": synced, "torn": false});
    assert_eq!(at(&trace, 0, "disk", &[99, 104, 105]), json!([null, disk(false), disk(true)]));
}

#[test]
fn a_disk_shows_what_a_kill_has_left_of_a_write() {
    let program =
        counter!(after_add: |c| c.node.disk().save_without_sync(&[*c.sum.lock(); 3]).unwrap());
    let mut has_torn = false;
    for seed in 1..=8 {
        let run = simulate(program.clone(), &format!("seed = {seed}{ADDS}"));
        let disk = at(&parsed(&run.whole_window()), 1, "disk", &[999, 1000, 1900]);
        assert_eq!(disk[0], json!({"text": "[3,3,3]", "synced": false, "torn": false}));
        assert_eq!(disk[1], disk[2], "a killed node's write is never synced");
        let is_torn =
            run.info.outages[0].disk.as_ref().is_some_and(|harm| harm.starts_with("tore"));
        assert_eq!(disk[1]["torn"] == true, is_torn, "{disk}");
        has_torn |= is_torn;
    }
    assert!(has_torn);
}

#[test]
fn services_show_their_contents_even_in_a_window_that_starts_later() {
    let program = counter!(after_add: |c| {
        let write = json!({"type": "write", "key": "sum", "value": *c.sum.lock()});
        for service in ["seq-kv", "lin-kv", "lww-kv"] {
            c.node.send(service, &write);
        }
        c.node.send("lin-tso", &json!({"type": "ts"}))
    });
    let run = simulate(program, ADDS);
    let trace = parsed(&run.whole_window());
    for store in [2, 3] {
        let contents = at(&trace, store, "service", &[199, 200, 600]);
        assert_eq!(contents, json!([{}, {"sum": 1}, {"sum": 3}]));
    }
    let replica = at(&trace, 4, "service", &[200]).to_string();
    assert!(
        replica.starts_with(r#"[{"sum (replica "#) && replica.ends_with(r#")":1}]"#),
        "{replica}"
    );
    assert_eq!(at(&trace, 5, "service", &[199, 200, 600]), json!([null, 0, 2]));

    let later = parsed(&run.window(Window { from: Time::from_millis(550), to: Time::MAX }));
    assert_eq!(at(&later, 3, "service", &[550, 600]), json!([{"sum": 1}, {"sum": 3}]));
}

/// Replicates writes, and keeps whichever arrives last. With `FORGETS`, a read deletes its key.
struct LastArrival<const FORGETS: bool>(Node, Mutex<BTreeMap<String, Json>>);

impl<const FORGETS: bool> Handler for LastArrival<FORGETS> {
    type Request = Json;
    type Response = Json;

    fn init(node: Node) -> Self {
        LastArrival(node, Mutex::default())
    }

    async fn handle(&self, mut request: Json) -> Result<Json> {
        let (LastArrival(node, values), is_copy) = (self, request["type"] == "copy");
        for operation in request["txn"].as_array_mut().unwrap() {
            let key = operation[1].to_string();
            if operation[0] == "r" {
                operation[2] = json!(values.lock().get(&key));
                values.lock().retain(|other, _| !FORGETS || *other != key);
                continue;
            }
            values.lock().insert(key, operation[2].clone());
            for peer in node.peers().iter().filter(|_| !is_copy) {
                node.send(peer, &json!({"type": "copy", "txn": [operation]}));
            }
        }
        Ok(json!({"type": "txn_ok", "txn": request["txn"]}))
    }
}

const CROSSING_WRITES: &str = r#"
workload = "txn-rw-register"
node-count = 2
latency = 100
steps = [
  { at = 0, node = "n0", op = "txn", value = [["w", 7, 1]] },
  { at = 0.05, node = "n1", op = "txn", value = [["w", 7, 2]] },
]"#;

#[test]
fn a_read_with_an_effect_that_no_message_reveals_is_not_trusted() {
    let trace = &in_the_lab(&Program::of::<LastArrival<true>>(), CROSSING_WRITES)["trace"];
    assert_eq!(at(trace, 0, "held", &[0, 100]), json!([null, null]));
    assert_eq!(at(trace, 0, "seen", &[0]), json!([{"7": 1}]));
}

#[test]
fn the_lab_shows_two_replicas_diverge_when_their_writes_cross() {
    let trace = &in_the_lab(&Program::of::<LastArrival<false>>(), CROSSING_WRITES)["trace"];
    assert_eq!(at(trace, 0, "held", &[0, 149, 150]), json!([{"7": 1}, {"7": 1}, {"7": 2}]));
    assert_eq!(at(trace, 1, "held", &[0, 50, 100]), json!([{}, {"7": 2}, {"7": 1}]));
}

#[test]
fn a_stored_run_has_the_same_trace_and_opens_without_its_states_too() {
    let run = simulate(shows_its_sum(), ADDS);
    let folder = tempfile::tempdir().unwrap();
    let store = Store::create(folder.path(), "g-counter").unwrap();
    store
        .write("journal.jsonl", |file| std::io::Write::write_all(file, run.journal.as_bytes()))
        .unwrap();
    run.finished().write_record(&store).unwrap();
    let all = Window { from: Time::ZERO, to: Time::MAX };
    let opened = || MessageWindow::open(&store, Some(all), usize::MAX);
    let read = MessageWindow::of(&FinishedRun::read(&store).unwrap(), all, usize::MAX);
    let live = MessageWindow::of(&run.finished(), all, usize::MAX).unwrap();
    assert_eq!(
        [opened(), read].map(|window| parsed(&window.unwrap())),
        [(); 2].map(|()| parsed(&live))
    );

    let states = store.path().join("states.json");
    std::fs::write(&states, "[{").unwrap();
    assert!(opened().unwrap_err().to_string().contains("states.json"));
    std::fs::remove_file(states).unwrap();
    assert_eq!(at(&parsed(&opened().unwrap()), 1, "seen", &[800]), json!([3]));
}
