//! Measures the workbench's speed and memory use: verdicts per minute and messages per second, for
//! small and large clusters, both simulated and as processes.
//!
//! `make bench` runs it. With `cargo bench`, words after `--` select parts: `verdicts`, `messages`,
//! `processes`, `hour`, `history`.
//!
//! This program is both the benchmark and, if `RUN_AS_NODE` is set, a node.

#![expect(clippy::print_stdout, reason = "a benchmark speaks to people")]

mod long_history;

use std::fs::{self, File};
use std::io::BufWriter;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::thread;
use std::time::Duration;
use tokio::time::Instant;

use broadcast_3c::Server;
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use workbench::options::Options;
use workbench::run::check;
use workbench::simulation::simulate_run;
use workbench::sweep::{Next, Sweep};
use world::record::journal::Journal;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

fn options(flags: &str) -> Options {
    flags.parse().expect("valid flags")
}

/// A process's peak memory in megabytes, if it is still running and the system reports it.
fn memory(process: &str) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let most = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    most.trim().strip_suffix(" kB")?.parse::<u64>().ok().map(|kilobytes| kilobytes / 1024)
}

/// Resets this process's peak memory, if the system supports that.
fn forget_memory() {
    let _ = fs::write("/proc/self/clear_refs", "5");
}

fn megabytes(memory: Option<u64>) -> String {
    memory.map_or("unknown".into(), |megabytes| format!("{megabytes} MB"))
}

/// Measures verdicts per minute on all cores, including checks. Each run lasts `seconds`.
fn verdicts(nodes: usize, seeds: u64, seconds: u64) {
    let flags = format!(
        "-w broadcast --node-count {nodes} --time-limit {seconds} --rate 10 --nemesis partition"
    );
    forget_memory();
    let start = Instant::now();
    let sweep = Sweep::start(&Program::of::<Server>(), &options(&flags), 1..1 + seeds);
    let sweep = sweep.expect("threads");
    let mut valid = 0;
    loop {
        match sweep.next(Duration::from_secs(1)) {
            Next::Outcome(outcome) => valid += u64::from(outcome.is_valid()),
            Next::NotYet => {}
            Next::End => break,
        }
    }
    let rate = seeds as f64 * 60.0 / start.elapsed().as_secs_f64();
    let memory = megabytes(memory("self"));
    println!(
        "{nodes:4} nodes: {seeds:4} runs of {seconds:2} s, {valid} of them valid, {rate:.1} \
         verdicts a minute, {memory}"
    );
}

/// The cost of a message in microseconds, with the journal streamed to a file.
fn simulated(nodes: usize) -> f64 {
    // Simulate small clusters for longer, so that all sizes take about the same wall time.
    let seconds = if nodes > 100 { 0.5 } else { 5.0 };
    let runs = (20_000 / (nodes * nodes) as u64).max(1);
    let flags = format!("-w broadcast --node-count {nodes} --time-limit {seconds} --rate 10");
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut messages = 0;
    forget_memory();
    let start = Instant::now();
    for seed in 1..=runs {
        let file = File::create(folder.path().join("journal.jsonl")).expect("a journal");
        let options = options(&flags);
        let journal = Journal::new(BufWriter::new(file), &options.nodes);
        let run = simulate_run(Program::of::<Server>(), &options, seed, journal);
        let (recording, outcome) = run.expect("a simulation");
        outcome.expect("a whole run");
        messages += recording.traffic.all.sent;
    }
    let seconds = start.elapsed().as_secs_f64();
    let (rate, cost) = (messages as f64 / seconds, seconds * 1e6 / messages as f64);
    let memory = megabytes(memory("self"));
    println!(
        "{nodes:4} nodes: {messages:8} messages, {rate:.0} a second, {cost:.2} µs each, {memory}"
    );
    cost
}

/// Measures messages per second through pipes, with workers that send requests back to back.
fn processes(nodes: usize) {
    const SECONDS: u64 = 3;
    let folder = tempfile::tempdir().expect("a temporary folder");
    let flags = format!(
        "test -w echo --node-count {nodes} --time-limit {SECONDS} --rate 1000000 --concurrency 20n"
    );
    let this = std::env::current_exe().expect("the path of this program");
    let mut workbench = Command::new(env!("CARGO_BIN_EXE_workbench"))
        .args(flags.split(' '))
        .arg("--store")
        .arg(folder.path())
        .arg("--bin")
        .arg(this)
        .env("RUN_AS_NODE", "yes")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("the workbench");
    let number = workbench.id().to_string();
    let mut most = None;
    let status = loop {
        most = most.max(memory(&number));
        if let Some(status) = workbench.try_wait().expect("a child") {
            break status;
        }
        thread::sleep(Duration::from_millis(10));
    };
    assert!(status.success(), "{nodes} nodes: {status}");
    let messages = messages(&folder.path().join("latest/results.json"));
    let (rate, memory) = (messages / SECONDS, megabytes(most));
    println!("{nodes:4} nodes: {messages:8} messages, {rate} a second, {memory} for the workbench");
}

fn messages(results: &Path) -> u64 {
    let text = fs::read_to_string(results).expect("results");
    let results: Json = serde_json::from_str(&text).expect("JSON");
    results["net"]["all"]["send-count"].as_u64().expect("a number")
}

/// Checks a history of 100,000 operations, of which 10,000 are broadcasts and the others reads.
fn long_history() {
    const OPERATIONS: usize = 100_000;
    forget_memory();
    let recording = long_history::recording(OPERATIONS);
    let values = OPERATIONS / long_history::OPERATIONS_PER_VALUE;
    let start = Instant::now();
    let verdict = check(&recording, &options("-w broadcast")).verdict;
    let millis = start.elapsed().as_millis();
    let memory = megabytes(memory("self"));
    println!(
        "{OPERATIONS} operations, {values} values: {} after {millis} ms, {memory}, history \
         included",
        verdict.name()
    );
}

/// Simulates an hour. Each new value makes later reads larger, so the history and the journal grow quadratically.
fn hour() {
    let options = options(
        "-w broadcast --node-count 5 --time-limit 3600 --rate 10 --nemesis partition \
         --nemesis-interval 60",
    );
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("journal.jsonl");
    forget_memory();
    let start = Instant::now();
    let file = BufWriter::new(File::create(&path).expect("a journal"));
    let journal = Journal::new(file, &options.nodes);
    let run = simulate_run(Program::of::<Server>(), &options, 1, journal);
    let (recording, outcome) = run.expect("a simulation");
    outcome.expect("a whole run");
    let results = check(&recording, &options);
    assert_eq!(results.findings(), [], "a value was lost, or a node lacks it");
    let seconds = start.elapsed().as_secs_f64();
    let (operations, values) =
        (recording.history.operations().len(), recording.propagation.values());
    let messages = recording.traffic.all.sent;
    let (memory, size) = (megabytes(memory("self")), fs::metadata(&path).expect("a file").len());
    println!(
        "{operations} operations, {values} values, none lost; {messages} messages in \
         {seconds:.1} s, {memory}, a journal of {} MB",
        size / 1_000_000
    );
}

/// The parts of the benchmark, each with the argument that selects it.
const PARTS: [(&str, fn()); 5] = [
    ("verdicts", || {
        println!("Runs with partitions, simulated on all cores, and checked:");
        // A value's messages grow with the square of the node count, so the largest cluster runs
        // only briefly.
        for (nodes, seeds, seconds) in [(25, 20, 20), (100, 2, 20), (500, 2, 1)] {
            verdicts(nodes, seeds, seconds);
        }
    }),
    ("messages", || {
        println!("\nBroadcasts, simulated in one thread, the journal written to a file:");
        let [few, _, many, _] = [5, 25, 100, 500].map(simulated);
        println!("a message among 100 nodes costs {:.2} times what it does among 5", many / few);
    }),
    ("processes", || {
        println!("\nEchoes through the pipes of processes, as fast as they go:");
        [5, 25, 100].into_iter().for_each(processes);
    }),
    ("hour", || {
        println!("\nAn hour of five nodes at rate 10, with a partition every minute or so:");
        hour();
    }),
    ("history", || {
        println!("\nA long history, checked:");
        long_history();
    }),
];

fn main() -> ExitCode {
    if std::env::var_os("RUN_AS_NODE").is_some() {
        return common::run::<echo::Server>();
    }
    // `cargo bench` passes both options and the names of parts. Ignore the options.
    let wanted: Vec<String> = std::env::args().skip(1).filter(|a| !a.starts_with('-')).collect();
    for (name, part) in PARTS {
        if wanted == [name] {
            part();
        } else if wanted.is_empty() || wanted.iter().any(|word| word == name) {
            // Use a separate process, because the allocator keeps the previous part's memory.
            let this = std::env::current_exe().expect("the path of this program");
            assert!(Command::new(this).arg(name).status().expect("a process").success(), "{name}");
        }
    }
    ExitCode::SUCCESS
}
