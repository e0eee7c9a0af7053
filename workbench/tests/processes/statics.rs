//! Simulations of servers that use statics, where each node runs in its own process.

use std::fs;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use common::{Handler, Node, Result, View};
use known_bad::tickets::Tickets;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustix::process::Signal;
use rustix::time::{ClockId, clock_gettime};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::harness::{Finished, Launcher, this_program};
use crate::simulated::{RUN_AS_SIMULATION, scenario_of, simulation};

crate::tests![
    a_node_that_loops_in_its_process_is_named,
    a_kill_clears_a_static_even_if_no_reply_shows_it,
    nodes_do_not_share_a_static,
    a_sweep_finds_a_shared_static_that_init_resets,
    a_run_that_fails_only_with_a_shared_static_has_no_verdict,
    nodes_do_not_share_a_static_in_a_custom_workload,
    a_correct_server_with_a_static_is_valid_and_deterministic,
    the_standard_library_is_simulated_in_a_nodes_process,
    a_node_in_its_own_process_shows_its_state_in_the_report,
    a_nodes_process_has_the_name_of_the_simulation,
    tokio_tasks_in_a_nodes_process_are_paused_and_killed_on_time,
    state_in_a_file_is_rejected_before_anything_is_stored,
    a_save_from_another_thread_is_rejected_in_a_nodes_process,
    an_existing_file_that_a_nodes_process_renames_is_kept,
    a_node_whose_process_exits_is_named,
    a_node_that_sleeps_in_its_process_is_named,
    a_second_lock_in_a_process_is_located,
    a_long_stretch_of_timers_without_messages_is_not_a_stall,
    the_limit_on_open_files_is_raised_for_the_processes_of_nodes,
    a_process_that_cannot_be_started_is_not_blamed_on_its_node,
    no_process_of_a_simulation_is_left_however_it_ends,
];

/// What the variant `appended` adds to its log for each ID.
const RECORD: &[u8] = b"issued\n";

static COUNT: AtomicU64 = AtomicU64::new(0);
static OWNER: common::Mutex<String> = common::Mutex::new(String::new());

/// Runs as the simulation of [`Counts`].
pub fn simulate() -> ExitCode {
    workbench::simulate::<Counts>()
}

/// Runs as the simulation of [`Counts`], with the custom workload [`Tickets`].
pub fn simulate_tickets() -> ExitCode {
    workbench::simulate_with::<Counts, Tickets>()
}

/// Generates IDs from a counter in a static. The suffix of the simulation's name selects the variant.
struct Counts {
    node: Node,
    way: String,
    requests: AtomicU64,
}

impl Handler for Counts {
    type Request = Value;
    type Response = Value;

    fn init(node: Node) -> Counts {
        let way = std::env::var(RUN_AS_SIMULATION).expect("a name").replace("static:", "");
        node.log(format!("pid {}", std::process::id()));
        match way.as_str() {
            "saved" => COUNT.store(node.disk().load().unwrap().unwrap_or(0), Ordering::Relaxed),
            "appended" => {
                let count = node.disk().read().unwrap().len() / RECORD.len();
                node.disk().truncate(count * RECORD.len()).unwrap();
                COUNT.store(count as u64, Ordering::Relaxed);
            }
            "reset" => COUNT.store(0, Ordering::Relaxed),
            "owner" => *OWNER.lock() = node.id().to_string(),
            "ticking" => drop(tokio::spawn(tick(node.clone()))),
            "busy" => drop(tokio::spawn(work_on_a_timer())),
            "rotation" => drop(fs::write("backup", "0")),
            _ => {}
        }
        Counts { node, way, requests: AtomicU64::new(0) }
    }

    async fn handle(&self, _request: Value) -> Result<Value> {
        let (name, count) = (self.node.id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let id = match self.way.as_str() {
            "tickets" => return Ok(json!({"type": "take_ok", "ticket": count + 1})),
            "owner" => json!([*OWNER.lock(), self.requests.fetch_add(1, Ordering::Relaxed)]),
            "hashed" => json!([name, StdRng::seed_from_u64(count).random::<u64>()]),
            "saved" => self.node.disk().save(&(count + 1)).map(|()| json!([name, count]))?,
            "appended" => {
                self.node.disk().append(RECORD)?;
                self.node.disk().sync()?;
                json!([name, count])
            }
            "saved in a thread" => {
                let node = self.node.clone();
                std::thread::spawn(move || node.disk().save(&count)).join().expect("a thread")?;
                json!([name, count])
            }
            "std" => json!([count, crate::unsimulated::id_from_the_standard_library()]),
            "clock" => json!(crate::unsimulated::id_from_the_standard_library()[0]),
            "with its pid" => json!([std::process::id(), count]),
            "with its program" => json!([std::env::args().next(), count]),
            "in a file" => {
                let count = fs::read("count").unwrap_or_default().len() + 1;
                json!(fs::write("count", vec![0; count]).map(|()| count).expect("a file"))
            }
            "rotation" => json!(fs::rename("older", "backup").is_ok()),
            "exits" => std::process::exit(3),
            "sleeps" => loop {
                std::thread::park();
            },
            "locks twice" => {
                let mutex = common::Mutex::new(0);
                json!(*mutex.lock() + *mutex.lock())
            }
            "loops" => {
                self.node.log("loops");
                loop {
                    std::hint::spin_loop();
                }
            }
            _ => json!(count),
        };
        Ok(json!({"type": "generate_ok", "id": id}))
    }

    fn show(&self, view: &mut View) {
        view.field("count", COUNT.load(Ordering::Relaxed));
    }
}

/// Logs its age every 300 ms.
async fn tick(node: Node) {
    let born = Instant::now();
    loop {
        sleep(Duration::from_millis(300)).await;
        node.log(format!("age {}", born.elapsed().as_millis()));
    }
}

/// Computes for a tenth of a second, in real time, on each of 70 timers.
async fn work_on_a_timer() {
    let real_time =
        || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).expect("a positive time");
    for _ in 0..70 {
        sleep(Duration::from_millis(1)).await;
        let end = real_time() + Duration::from_millis(100);
        while real_time() < end {}
    }
}

fn counting(way: &str, arguments: &str) -> Launcher {
    let name = format!("static:{way}");
    simulation(arguments)
        .with(|command, folder| command.env(RUN_AS_SIMULATION, name).current_dir(folder))
}

const KILLS: &str = "-w unique-ids --node-count 2 --concurrency 20n --time-limit 5 --rate 20 --faults kill --seed 1";

fn has_processes(finished: &Finished) -> bool {
    finished.stderr.replace('\n', " ").contains("each node is simulated in a process of its own")
}

fn a_kill_clears_a_static_even_if_no_reply_shows_it() {
    let finished = counting("hashed", &format!("test {KILLS}")).run().ends(1, &["was killed at"]);
    assert!(
        finished.stderr.contains("A kill has to clear the static COUNT."),
        "{}",
        finished.stderr
    );
    let sweep = counting("hashed", &format!("sweep {KILLS} --seeds 3")).run();
    assert!(has_processes(&sweep) && sweep.code == Some(1), "{}{}", sweep.stderr, sweep.stdout);
}

fn a_node_in_its_own_process_shows_its_state_in_the_report() {
    let finished = counting("saved", &format!("test {KILLS}")).run();
    assert!(has_processes(&finished), "{}", finished.stderr);
    let track = &finished.json("trace.json")["states"][0];
    let changes = track["changes"].as_array().expect("a track");
    assert!(changes.iter().any(|change| change[1] == json!({"count": 2})), "{track}");
}

fn a_nodes_process_has_the_name_of_the_simulation() {
    let finished = counting("with its program", &format!("test {KILLS}")).run();
    assert!(has_processes(&finished), "{}", finished.stderr);
    let history = finished.text("history.json");
    assert!(history.contains(&json!(this_program()).to_string()), "{history}");
}

fn nodes_do_not_share_a_static() {
    let run =
        |way| counting(way, "test -w unique-ids --node-count 2 --time-limit 2 --seed 1").run();
    assert!(has_processes(&run("bare").ends(1, &["returned more than once"])));
    assert!(!has_processes(&run("hashed").ends(0, &[])), "without kills, it has to show");
}

fn a_sweep_finds_a_shared_static_that_init_resets() {
    let sweep = "sweep -w unique-ids --node-count 2 --time-limit 2 --seed 1 --seeds 20 --jobs 1";
    let finished = counting("reset", sweep).run();
    for words in ["19 valid, 1 invalid", "returned 2 times"] {
        assert!(finished.stdout.contains(words), "{}", finished.stdout);
    }
    assert!(finished.stderr.contains("share the static COUNT"), "{}", finished.stderr);
}

/// Each node keeps its name in a static, which is correct for real nodes.
fn a_run_that_fails_only_with_a_shared_static_has_no_verdict() {
    for command in ["test", "sweep --seeds 2", "shrink"] {
        let arguments = format!("{command} -w unique-ids --node-count 2 --time-limit 2 --seed 1");
        counting("owner", &arguments)
            .run()
            .fails(255, &["not when each node had a process of its own"]);
    }
}

/// Real nodes both issue ticket 1. Nodes that share the counter would hide this bug.
fn nodes_do_not_share_a_static_in_a_custom_workload() {
    let scenario = "workload = 'tickets'\nnode-count = 2\nsteps = [
        { at = 0, node = 'n0', op = 'take' }, { at = 0.1, node = 'n1', op = 'take' }]";
    let finished = scenario_of("static:tickets", scenario, true).run().ends(1, &[]);
    assert!(has_processes(&finished), "{}", finished.stderr);
}

fn a_correct_server_with_a_static_is_valid_and_deterministic() {
    let run = |way| counting(way, &format!("test {KILLS}")).run().ends(0, &["down: "]);
    let (once, again) = (run("saved"), run("saved"));
    assert!(has_processes(&once) && once.pids().len() > 2, "{}", once.stderr);
    assert!(once.text("journal.jsonl") == again.text("journal.jsonl"));
    assert!(!once.stdout.contains("may mislead"), "{}", once.stdout);
    run("with its pid");
    assert!(has_processes(&run("appended")));
}

fn the_standard_library_is_simulated_in_a_nodes_process() {
    if runner::system::skip_without_interception() {
        return;
    }
    let run = |way, faults| counting(way, &format!("test {KILLS} {faults}")).run().ends(0, &[]);
    let finished = run("std", "--faults clock");
    assert!(
        has_processes(&finished) && !finished.stdout.contains("may mislead"),
        "{}",
        finished.stdout
    );
    assert!(has_processes(&run("clock", "--rate 1000 --time-limit 1")), "the time alone is unique");
}

fn tokio_tasks_in_a_nodes_process_are_paused_and_killed_on_time() {
    let scenario = "workload = 'unique-ids'\nnode-count = 1\ntime-limit = 4\nsteps = [
        { at = 0.7, pause = 'n0' }, { at = 2, resume = 'n0' }, { at = 2.5, kill = 'n0' },
        { at = 3.5, start = 'n0' }, { at = 3.6, node = 'n0', op = 'generate' }]";
    let finished = scenario_of("static:ticking", scenario, true).run().ends(0, &[]);
    let log = finished.text("node-logs/n0.log");
    let ages: Vec<&str> = log.lines().filter_map(|line| line.strip_prefix("age ")).collect();
    assert_eq!(ages[..5], ["300", "600", "2000", "2300", "300"], "{log}");
}

fn state_in_a_file_is_rejected_before_anything_is_stored() {
    for command in ["test", "sweep"] {
        let finished = counting("in a file", &format!("{command} {KILLS}")).run();
        let finished = finished.fails(255, &["survives a simulated kill", "were 1, 2 and 3"]);
        assert!(!finished.store.join("latest").exists());
    }
}

fn a_save_from_another_thread_is_rejected_in_a_nodes_process() {
    let finished = counting("saved in a thread", &format!("test {KILLS}")).run();
    finished.fails(255, &["saves from another thread"]);
}

fn an_existing_file_that_a_nodes_process_renames_is_kept() {
    if runner::system::skip_without_interception() {
        return;
    }
    let launcher = counting("rotation", KILLED_ECHO).with(|command, folder| {
        fs::write(folder.join("older"), "").expect("a file");
        command.current_dir(folder)
    });
    assert!(launcher.run().folder.path().join("backup").exists());
}

fn a_node_whose_process_exits_is_named() {
    let words = ["ended by itself", "its process exited with status 3"];
    counting("exits", &format!("test {KILLS}")).run().fails(255, &words);
}

/// Uses echo, for which the state leak probe is skipped. Otherwise the probe would stall too.
const KILLED_ECHO: &str = "test -w echo --node-count 1 --faults kill --log-stderr";

fn a_node_that_loops_in_its_process_is_named() {
    counting("loops", KILLED_ECHO).run().fails(255, &["n0 is blocking"]);
}

fn a_node_that_sleeps_in_its_process_is_named() {
    counting("sleeps", KILLED_ECHO).run().fails(255, &["n0 is blocking"]);
}

fn a_second_lock_in_a_process_is_located() {
    counting("locks twice", KILLED_ECHO).run().fails(255, &["n0 is stuck", "statics.rs:"]);
}

/// The event loop doesn't run during these timers, but virtual time advances.
fn a_long_stretch_of_timers_without_messages_is_not_a_stall() {
    let scenario =
        "workload = 'echo'\nnode-count = 1\ntime-limit = 2\nsteps = [{ at = 1, kill = 'n0' }]";
    let finished = scenario_of("static:busy", scenario, true).run();
    assert!(has_processes(&finished) && finished.code != Some(255), "{}", finished.stderr);
}

const MANY_NODES: &str = "test -w echo --node-count 30 --rate 0 --time-limit 1 --faults kill --nemesis-interval 0.2 --seed 1";

fn the_limit_on_open_files_is_raised_for_the_processes_of_nodes() {
    let finished = counting("bare", MANY_NODES).after("ulimit -Sn 64").run();
    assert!(has_processes(&finished) && finished.code != Some(255), "{}", finished.stderr);
}

fn a_process_that_cannot_be_started_is_not_blamed_on_its_node() {
    let words = ["could not start a process for a simulated node: ", "ulimit -Hn"];
    let finished = counting("bare", MANY_NODES).after("ulimit -n 64").run().fails(255, &words);
    assert!(!finished.stderr.contains("by itself"), "{}", finished.stderr);
}

fn no_process_of_a_simulation_is_left_however_it_ends() {
    for (way, signal) in
        [("ticking", Signal::INT), ("ticking", Signal::KILL), ("loops", Signal::KILL)]
    {
        let mut running = counting(way, &format!("{KILLED_ECHO} --time-limit 1000000")).start();
        running.wait_for(if way == "loops" { "n0: pid" } else { "n0: age" });
        running.signal(signal);
        // This waits for every process that holds the workbench's stderr, including the nodes.
        running.finish();
    }
}
