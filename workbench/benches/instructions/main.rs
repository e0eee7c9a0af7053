//! Counts the instructions of a few fixed commands with valgrind, and fails if a count has grown by more than 3%.
//!
//!     cargo bench --profile dev --package benchmark-instructions
//!
//! With `INSTA_UPDATE=always`, it stores the new counts instead. Unlike a time, a count doesn't depend on the load.
//!
//! This program is both the benchmark and, if `RUN_AS` is set, the command that is counted.

#![expect(clippy::print_stdout, reason = "a benchmark speaks to people")]
#![expect(clippy::enum_variant_names, reason = "the stages' types are public in their own crates")]

#[path = "../../../broadcast-3c/src/lib.rs"]
mod broadcast_3c;
#[path = "../../../book/stages/kafka-5b/src/lib.rs"]
mod kafka_5b;
#[path = "../long_history.rs"]
mod long_history;
#[path = "../../../book/stages/txn-6b/src/lib.rs"]
mod txn_6b;

use std::error::Error;
use std::path::Path;
use std::process::{Command, ExitCode};
use std::{env, fs};

use workbench::simulate;
use world::checker::Verdict;

#[global_allocator]
static ALLOCATOR: workbench::CountingAllocator = workbench::CountingAllocator;

const STORED: &str = concat!(env!("CARGO_WORKSPACE_DIR"), "book/performance/instructions.txt");

const MAX_GROWTH_PERCENT: f64 = 3.0;

/// A command whose instructions are counted.
struct Case {
    name: &'static str,
    run_as: &'static str,
    arguments: &'static str,
    /// The exit status of a command that has done all its work.
    status: i32,
}

const CASES: [Case; 6] = [
    Case {
        name: "a sweep of broadcast-3c",
        run_as: "broadcast-3c",
        arguments: "outcomes --jobs 1 --seeds 2 -w broadcast --node-count 5 --time-limit 20 --rate 20 \
                    --latency 5 --latency-dist uniform",
        status: 0,
    },
    Case {
        name: "a sweep of kafka-5b",
        run_as: "kafka-5b",
        arguments: "outcomes --jobs 1 --seeds 2 -w kafka --node-count 2 --concurrency 2n --time-limit 2 \
                    --rate 500",
        status: 0,
    },
    Case {
        name: "a sweep of txn-6b",
        run_as: "txn-6b",
        arguments: "outcomes --jobs 1 --seeds 2 -w txn-rw-register --node-count 2 --concurrency 2n \
                    --time-limit 2 --rate 500 --consistency-models read-uncommitted",
        status: 0,
    },
    Case {
        name: "a single run of txn-6b",
        run_as: "txn-6b",
        arguments: "test --seed 1 -w txn-rw-register --node-count 2 --concurrency 2n --time-limit 2 \
                    --rate 500 --consistency-models read-uncommitted",
        status: 0,
    },
    Case { name: "a long history", run_as: "long-history", arguments: "", status: 0 },
    Case {
        name: "an imported history",
        run_as: "workbench",
        arguments: "check history.edn",
        status: 1,
    },
];

fn main() -> Result<ExitCode, Box<dyn Error>> {
    Ok(match env::var("RUN_AS").as_deref() {
        Ok("broadcast-3c") => simulate::<broadcast_3c::Server>(),
        Ok("kafka-5b") => simulate::<kafka_5b::Server>(),
        Ok("txn-6b") => simulate::<txn_6b::Server>(),
        Ok("long-history") => check_long_history(),
        Ok("workbench") => workbench::command::dispatch::workbench(),
        _ => compare_with_stored()?,
    })
}

fn compare_with_stored() -> Result<ExitCode, Box<dyn Error>> {
    let folder = tempfile::tempdir()?;
    fs::write(folder.path().join("history.edn"), transactions_with_stale_read(2_000))?;
    let stored = fs::read_to_string(STORED)?;
    let mut table = format!("{:<24} {:>8}\n", "instructions", "millions");
    print!("{}", table.replace('\n', "   stored  change\n"));
    let mut has_grown = false;
    for case in CASES {
        let millions = count(&case, folder.path())?;
        let row = format!("{:<24} {millions:>8.1}", case.name);
        // A new case has no figure yet, so it counts as grown.
        let before = stored_figure(&stored, case.name).unwrap_or(0.0);
        let growth = 100.0 * (millions / before - 1.0);
        println!("{row} {before:>8.1} {growth:>+6.1}%");
        has_grown |= growth > MAX_GROWTH_PERCENT;
        table += &format!("{row}\n");
    }

    if env::var("INSTA_UPDATE").is_ok_and(|value| value == "always") {
        fs::write(STORED, table)?;
    } else if has_grown {
        eprintln!(
            "error: a count has grown by more than {MAX_GROWTH_PERCENT}%. If the extra work is needed, run this \
             again with INSTA_UPDATE=always, and give the reason in the commit message."
        );
        return Ok(ExitCode::FAILURE);
    }
    Ok(ExitCode::SUCCESS)
}

fn stored_figure(table: &str, name: &str) -> Option<f64> {
    table.lines().find_map(|row| row.strip_prefix(name)?.trim().parse().ok())
}

/// Runs a case in `folder`, and returns the millions of instructions that all its threads have executed.
fn count(case: &Case, folder: &Path) -> Result<f64, Box<dyn Error>> {
    let mut valgrind = Command::new("valgrind");
    valgrind.args(["--tool=cachegrind", "--cache-sim=no", "--cachegrind-out-file=counts"]);
    valgrind.arg(env::current_exe()?).args(case.arguments.split_whitespace());
    valgrind.env("RUN_AS", case.run_as).current_dir(folder);
    let output = valgrind.output().map_err(|error| format!("install valgrind: {error}"))?;
    if output.status.code() != Some(case.status) {
        eprintln!("{}", String::from_utf8_lossy(&[output.stdout, output.stderr].concat()));
        return Err(format!("{} ended with {}", case.name, output.status).into());
    }

    let counts = fs::read_to_string(folder.join("counts"))?;
    let (_, total) = counts.rsplit_once("summary:").ok_or("valgrind wrote no summary")?;
    Ok(total.trim().parse::<f64>()? / 1e6)
}

fn check_long_history() -> ExitCode {
    let options = "-w broadcast --node-count 5".parse().expect("valid flags");
    let results = workbench::run::check(&long_history::recording(20_000), &options);
    if results.verdict == Verdict::Valid { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// A history in Jepsen's format, in which each transaction reads a list and appends to it. The stale read at the end
/// makes the checker try a weaker model too.
fn transactions_with_stale_read(count: usize) -> String {
    const LIST_LENGTH: usize = 16;
    let event = |process: usize, kind: &str, steps: &str| {
        format!("{{:type :{kind}, :process {process}, :f :txn, :value [{steps}]}}\n")
    };
    let mut text = String::new();
    for index in 0..count {
        let (process, key, element) = (index % 10, index / LIST_LENGTH, index % LIST_LENGTH);
        let list = Vec::from_iter(0..element);
        text += &event(process, "invoke", &format!("[:r {key} nil] [:append {key} {element}]"));
        text += &event(process, "ok", &format!("[:r {key} {list:?}] [:append {key} {element}]"));
    }
    text + &event(0, "invoke", "[:r 0 nil]") + &event(0, "ok", "[:r 0 []]")
}
