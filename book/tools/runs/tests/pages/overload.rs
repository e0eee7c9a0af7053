//! What the chapter on overload shows.

use book_runs::{policies, servers};
use runner::cluster::tasks::Program;
use workbench::options::Options;
use workbench::report::plots::load_plots;
use workbench::shrink::{Effort, shrink};
use workbench::simulation::judge_run;
use workbench::sweep::judge_seed;
use workbench::{Finding, Stage};

use crate::{keep, make};

pub const COMMANDS: [&str; 4] = [COLLAPSE, RECOVERY, CELL, LONG_PARTITIONS];

const COLLAPSE: &str = "make simulate MODULE=broadcast-3c CHALLENGE=broadcast-overload SEED=1";
const RECOVERY: &str = "make simulate MODULE=broadcast-overload SEED=1";

/// One cell of the table that compares the retry policies.
const CELL: &str = "make sweep MODULE=broadcast-3c CHALLENGE=broadcast-overload SEEDS=10 DRAW=no \
                    FLAGS=\"--capacity 160\"";

/// What a reader types after raising the timeout.
const LONG_PARTITIONS: &str = "make simulate MODULE=broadcast-3c CHALLENGE=broadcast-overload SEED=1 \
                               FLAGS=\"--nemesis-interval 60 --time-limit 110 --recovery-time 60\"";

#[test]
fn stage_3c_collapses_in_a_run_from_which_a_window_recovers() {
    let [collapse, recovery] = [COLLAPSE, RECOVERY].map(|command| {
        let make = make(command);
        make.judged(&servers::named(make.module()), make.module())
    });
    assert_eq!(collapse.results.findings().first(), Some(&Finding::OVERLOADED));
    assert_eq!(recovery.results.findings(), []);
    let printed = collapse.printed();
    assert!(
        printed.contains("How a request to n2 failed") && !printed.contains("backlog"),
        "{printed}"
    );
    keep("overload-3c.txt", collapse.printed().trim_start());
    keep("overload-window.txt", recovery.printed().trim_start());
    let [collapse, recovery] = [collapse, recovery].map(|run| load_plots(&run.finished()).unwrap());
    keep("plot-overload-queues.svg", &at_page_size(&collapse[0].svg));
    keep("plot-overload-work.svg", &at_page_size(&collapse[1].svg));
    keep("plot-overload-window-queues.svg", &at_page_size(&recovery[0].svg));
}

/// A plot is twice as large as its view box, which suits a window of its own, but not the text of a page.
fn at_page_size(svg: &str) -> String {
    let (start, rest) = svg.split_once(r#" width="800" height=""#).expect("a plot's size");
    let (height, rest) = rest.split_once('"').expect("the end of the height");
    let height = height.parse::<u32>().expect("a number") * 5 / 8;
    format!(r#"{start} width="500" height="{height}"{rest}"#)
}

#[test]
fn slower_retries_survive_more_overloads() {
    const CAPACITIES: [u32; 2] = [80, 160];
    let policies = [
        ("backoff always 50 ms", policies::short_backoff()),
        ("3c", servers::named("broadcast-3c")),
        ("backoff always 1 s", policies::long_backoff()),
        ("timeout of 3 s", policies::long_timeout()),
        ("window", servers::named("broadcast-overload")),
    ];
    let row = |name: &str, cells: [u32; 2]| {
        format!("{name:20}{}\n", cells.map(|cell| format!("{cell:6}")).concat())
    };
    let (mut table, mut totals) = (row("capacity", CAPACITIES), vec![]);
    for (name, program) in policies {
        let cells = CAPACITIES.map(|capacity| valid_runs(&program, capacity));
        table += &row(name, cells);
        totals.push(cells.iter().sum::<u32>());
    }
    assert_eq!(totals.pop(), Some(20), "the window survives every run:\n{table}");
    assert!(totals.is_sorted() && totals.iter().all(|total| *total < 20), "{table}");
    keep("overload-policies.txt", &table);
}

#[test]
fn longer_partitions_defeat_a_longer_timeout_but_not_a_window() {
    let [timeout, window] = [policies::very_long_timeout(), servers::named("broadcast-overload")]
        .map(|program| make(LONG_PARTITIONS).judged(&program, "broadcast-3c"));
    keep("overload-long-timeout.txt", timeout.printed().trim_start());
    assert_eq!(timeout.results.findings().first(), Some(&Finding::OVERLOADED));
    assert_eq!(window.results.findings(), []);
}

#[test]
fn a_value_in_a_senders_backlog_is_not_presented_as_forgotten() {
    let printed = |server| {
        let command = format!("{RECOVERY} FLAGS=\"--time-limit 15 --recovery-time 2\"");
        make(&command).judged(&servers::named(server), "broadcast-overload").printed()
    };
    let [delayed, forgotten] = ["broadcast-overload", "broadcast-3b"].map(printed);
    assert!(delayed.contains("may have had a backlog"), "{delayed}");
    assert!(forgotten.contains("never got it") && !forgotten.contains("backlog"), "{forgotten}");
}

#[test]
#[ignore = "takes a minute: for whoever changes the shrinker or the overload check"]
fn a_collapse_shrinks_to_a_run_whose_queue_still_grows() {
    let (program, options) =
        (servers::named("broadcast-3c"), make(COLLAPSE).options("broadcast-3c"));
    let shrunk = shrink(Effort::Brief, &program, &options, 1, |_| true).unwrap();
    let small = shrunk.options(&options, 1).unwrap();
    let printed = judge_run(program, &small, shrunk.case.seed).unwrap().printed();
    assert!(printed.contains("of recovery (growing)"), "{printed}");
}

fn valid_runs(program: &Program, capacity: u32) -> u32 {
    let flags = format!("{} --capacity {capacity}", Stage::named("broadcast-overload").flags);
    let options: Options = flags.parse().expect("flags");
    (1..=10).map(|seed| u32::from(judge_seed(program, &options, seed).is_valid())).sum()
}
