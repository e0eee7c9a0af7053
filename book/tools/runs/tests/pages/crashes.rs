//! What the pages on crashes and pauses show.

use book_runs::make::leave_out_set_up;
use book_runs::mutations;
use book_runs::servers::{STAGES, named};
use runner::cluster::tasks::Program;
use workbench::Verdict;
use workbench::report::message_window::Window;
use workbench::report::replay::trace;
use workbench::sweep::judge_seed;
use world::time::Time;

use crate::small_runs::{run, shrunk};
use crate::{keep, make};

/// The commands on these pages that are not those of a solution or a mutation.
pub const COMMANDS: [&str; 2] = [CELL, TORN_TAIL];

const TORN_TAIL: &str = "make shrink MODULE=kafka-wal SEED=2";

/// One cell of the table of what breaks. Latency varies, so that messages can overtake each other: without that, the
/// reply to a duplicate always arrives second, and does no harm.
const CELL: &str = "make sweep MODULE=counter SEEDS=10 DRAW=no FAULTS=duplicate \
                    FLAGS=\"--rate 10 --latency 20 --latency-dist exponential\"";

const FAULTS: [&str; 5] = ["loss", "duplicate", "partition", "pause", "kill"];

#[test]
fn each_fault_breaks_the_stages_that_the_table_says() {
    let mut table = format!("{:18}  {}\n", "", FAULTS.join("  "));
    // The page comes before the chapters on failure detection.
    for (name, program) in STAGES.iter().take_while(|(name, _)| *name != "heartbeat") {
        table += &row(name, &program());
    }
    keep("what-breaks.txt", &table);
}

/// How many runs of a stage in its challenge fail with each fault.
fn row(name: &str, program: &Program) -> String {
    let cell = |fault: &str| {
        let options = make(&CELL.replace("duplicate", fault)).options(name);
        let failures = (1..=10).filter_map(|seed| judge_seed(program, &options, seed).failure);
        let failed = match failures.count() {
            0 => "·".to_owned(),
            count => count.to_string(),
        };
        format!("{failed:>width$}", width = fault.len())
    };
    format!("{name:18}  {}\n", FAULTS.map(cell).join("  "))
}

#[test]
fn the_smallest_run_of_a_log_that_keeps_its_torn_tail_shows_the_damage() {
    let (_, _, printed) = shrunk(&mutations::named("wal-keeps-tail"), TORN_TAIL);
    assert_eq!(printed.matches("n0 is killed").count(), 2, "{printed}");
    for words in ["n0 appends `", "n0's disk tore a write", "with a torn write at byte"] {
        assert!(printed.contains(words), "{printed}");
    }
    keep("wal-torn-tail.txt", &printed);
}

#[test]
fn a_second_crash_loses_the_record_after_a_torn_tail() {
    let scenario = include_str!("small_runs/torn-tail.toml");
    assert_eq!(run(named("kafka-wal"), scenario).results.verdict, Verdict::Valid);
    let run = run(mutations::named("wal-keeps-tail"), scenario);
    let printed = run.printed();
    assert_eq!(run.results.verdict, Verdict::Invalid, "{printed}");
    let mut window = run.window(Window { from: Time::ZERO, to: Time::from_millis(1100) });
    leave_out_set_up(&mut window);
    keep("trace-torn-tail.json", &trace(&window));
}
