//! The services, as simulated nodes see them.

mod ids;
mod interruptions;
mod messages;
mod pictures;
mod stories;

use runner::cluster::tasks::Program;
use serde_json::{Map, Value as Json};
use workbench::simulation::{JudgedRun, judge_run};

use self::ids::{Recipe, Server};

/// A run in which `R` generates the IDs, at 100 per second unless `flags` sets another rate.
fn run<R: Recipe>(flags: &str, seed: u64) -> JudgedRun {
    run_of(Program::of::<Server<R>>(), flags, seed)
}

fn run_of(program: Program, flags: &str, seed: u64) -> JudgedRun {
    let flags = format!("-w unique-ids --node-count 3 --time-limit 5 --rate 100 {flags}");
    judge_run(program, &flags.parse().expect("flags"), seed).expect("a verdict")
}

/// The messages in a run's journal.
fn messages(run: &JudgedRun) -> Vec<Map<String, Json>> {
    run.journal.lines().map(|line| serde_json::from_str(line).expect("a line")).collect()
}

/// Whether a message is to a service or from one.
fn is_service(message: &Map<String, Json>) -> bool {
    const SERVICES: [&str; 4] = ["seq-kv", "lin-kv", "lww-kv", "lin-tso"];
    ["src", "dest"].iter().any(|end| SERVICES.iter().any(|service| message[*end] == *service))
}
