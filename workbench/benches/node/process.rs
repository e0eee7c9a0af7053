//! Compares a node with a bare loop that does the same JSON work: echo throughput through pipes,
//! start-up time and memory.
//!
//!     cargo bench --package benchmark-node --bench process
//!
//! This program starts itself as both the node and the bare loop. They share a build profile and a client, and are
//! measured alternately, so background load affects both. Rely on the ratios: the rates depend on the machine.

#![expect(clippy::print_stdout, reason = "a benchmark speaks to people")]
#![expect(clippy::disallowed_types, reason = "it measures real time")]

mod bare_loop;

use std::io::{Read, Write};
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

/// How many times each side is measured.
const ROUNDS: usize = 15;
/// The approximate length of one measurement.
const TURN: Duration = Duration::from_millis(400);

const INIT: &str = r#"{"id":0,"src":"c0","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#;

fn main() -> ExitCode {
    match std::env::var("RUN_AS").as_deref() {
        Ok("node") => return common::run::<echo::Server>(),
        Ok("bare loop") => bare_loop::run(),
        _ => measure(),
    }
    ExitCode::SUCCESS
}

fn measure() {
    let mut sides = [Side::node(), Side::bare_loop()];
    for in_flight in [1000, 1] {
        println!("\n{in_flight} in flight, requests a second:");
        compare(&mut sides, |side| side.rate(in_flight), 0);
    }
    println!("\nstart-up, from being started to `init_ok`, milliseconds:");
    compare(&mut [Side::node as fn() -> Side, Side::bare_loop], |start| start_up(*start), 3);

    println!("\nresident memory, KiB:");
    for mut side in [Side::node(), Side::bare_loop()] {
        let idle = side.resident_memory();
        side.request(1_000_000, 1000);
        println!(
            "  {:9}  {idle} idle, {} after 1,000,000 requests",
            side.name,
            side.resident_memory()
        );
    }
}

/// Measures the two sides alternately. Prints each side's median, and the median of their ratios.
fn compare<T>(sides: &mut [T; 2], measure: impl Fn(&mut T) -> f64, decimals: usize) {
    let rounds: Vec<[f64; 2]> = (0..ROUNDS).map(|_| sides.each_mut().map(&measure)).collect();
    let node = median(rounds.iter().map(|[node, _]| *node));
    let bare = median(rounds.iter().map(|[_, bare]| *bare));
    let ratio = median(rounds.iter().map(|[node, bare]| node / bare));
    println!("  node       {node:.decimals$}");
    println!("  bare loop  {bare:.decimals$}");
    println!("  ratio      {ratio:.2}");
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn start_up(start: fn() -> Side) -> f64 {
    let started = Instant::now();
    start();
    started.elapsed().as_secs_f64() * 1000.0
}

/// A process that answers echo requests.
struct Side {
    name: &'static str,
    child: Child,
    stdin: ChildStdin,
    stdout: ChildStdout,
}

impl Side {
    fn node() -> Side {
        Side::start("node")
    }

    fn bare_loop() -> Side {
        Side::start("bare loop")
    }

    /// Starts the process, and waits until it has answered `init`.
    fn start(name: &'static str) -> Side {
        let mut command = Command::new(std::env::current_exe().expect("the path of this program"));
        let piped = command.env("RUN_AS", name).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = piped.spawn().expect("a process");
        let stdin = child.stdin.take().expect("a piped stdin");
        let stdout = child.stdout.take().expect("a piped stdout");
        let mut side = Side { name, child, stdin, stdout };
        side.write(format!("{INIT}\n").as_bytes());
        let mut answer = vec![0; 200];
        let length = side.stdout.read(&mut answer).expect("an answer");
        assert!(answer[..length].ends_with(b"\"in_reply_to\":1}}\n"), "{name} does not start");
        side
    }

    /// Measures requests per second, for the duration of one [`TURN`].
    fn rate(&mut self, in_flight: usize) -> f64 {
        let started = Instant::now();
        let mut answered = 0;
        while started.elapsed() < TURN {
            self.request(10 * in_flight, in_flight);
            answered += 10 * in_flight;
        }
        answered as f64 / started.elapsed().as_secs_f64()
    }

    /// Sends `count` requests, with at most `in_flight` outstanding. Each batch of replies triggers
    /// a batch of new requests of the same size.
    fn request(&mut self, count: usize, in_flight: usize) {
        let request = concat!(
            r#"{"id":12345,"src":"c1","dest":"n0","#,
            r#""body":{"type":"echo","msg_id":67890,"echo":"Please echo 35"}}"#,
            "\n"
        );
        let requests = request.repeat(in_flight);
        let mut answers = vec![0; 256 * 1024];
        let (mut sent, mut answered) = (0, 0);
        while answered < count {
            let more = (count - sent).min(in_flight - (sent - answered));
            if more > 0 {
                self.write(&requests.as_bytes()[..more * request.len()]);
                sent += more;
            }
            let length = self.stdout.read(&mut answers).expect("answers");
            assert!(length > 0, "{} has ended", self.name);
            answered += answers[..length].iter().filter(|byte| **byte == b'\n').count();
        }
    }

    fn write(&mut self, bytes: &[u8]) {
        self.stdin.write_all(bytes).expect("a process that reads");
    }

    /// The process's resident memory in KiB, from `ps`.
    fn resident_memory(&self) -> String {
        let id = self.child.id().to_string();
        let output = Command::new("ps").args(["-o", "rss=", "-p", &id]).output();
        output.map_or_else(
            |failure| format!("(unknown: `ps`: {failure})"),
            |output| String::from_utf8_lossy(&output.stdout).trim().to_string(),
        )
    }
}

impl Drop for Side {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
