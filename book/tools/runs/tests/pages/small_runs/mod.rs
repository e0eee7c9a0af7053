//! Small runs: what `make shrink` finds, and scenarios that readers write.

use std::time::Duration;

use book_runs::mutations;
use book_runs::servers;
use broadcast_3c::Server;
use runner::cluster::tasks::Program;
use workbench::Stage;
use workbench::options::Options;
use workbench::report::message_window::Message;
use workbench::report::replay::trace;
use workbench::shrink::{Effort, Shrunk, shrink};
use workbench::simulation::{JudgedRun, judge_run};
use world::checker::Finding;
use world::plan::scenario::ScenarioFile;
use world::record::journal::Fate;
use world::time::Time;

use crate::{keep, make};

/// What `make shrink` is told on the pages.
pub const SHRUNK: [&str; 2] = [SHRINK_3B, SHRINK_FIVE_TRIES];

pub const SHRINK_3B: &str = "make shrink MODULE=broadcast-3b CHALLENGE=broadcast-3c SEED=1";

/// After the mutation `five-tries`.
const SHRINK_FIVE_TRIES: &str = "make shrink MODULE=broadcast-3c SEED=1";

/// The scenarios on the pages: the output of each, the command, and the file that it names.
pub const SCENARIOS: [(&str, &str, &str); 4] = [
    (
        "scenario-long-partition",
        "make simulate MODULE=broadcast-3c SCENARIO=long-partition.toml",
        LONG_PARTITION,
    ),
    (
        "scenario-lost-acknowledgement",
        "make simulate MODULE=broadcast-3c SCENARIO=lost-acknowledgement.toml",
        LOST_ACKNOWLEDGEMENT,
    ),
    (
        "scenario-lost-copies",
        "make simulate MODULE=broadcast-3b SCENARIO=lost-copies.toml",
        LOST_COPIES,
    ),
    (
        "scenario-lost-copies-3c",
        "make simulate MODULE=broadcast-3c SCENARIO=lost-copies.toml",
        LOST_COPIES,
    ),
];

const LONG_PARTITION: &str = include_str!("long-partition.toml");
const LOST_ACKNOWLEDGEMENT: &str = include_str!("lost-acknowledgement.toml");
const LATE_REPLY: &str = include_str!("late-reply.toml");
const LOST_COPIES: &str = include_str!("lost-copies.toml");

/// The run of a server in a scenario.
pub fn run(program: Program, scenario: &str) -> JudgedRun {
    let options = Options::of_scenario(ScenarioFile::new("the scenario", scenario));
    let options = options.unwrap_or_else(|error| panic!("{error}"));
    judge_run(program, &options, options.seed_or_random()).unwrap_or_else(|error| panic!("{error}"))
}

/// The stage with the mutation `five-tries`.
fn five_tries() -> Program {
    mutations::named("five-tries")
}

/// What `command` finds, the run that it came to, and what it prints. How long the search took is not the
/// same each time; the book shows one that took less than 50 ms.
pub fn shrunk(program: &Program, command: &str) -> (Shrunk, JudgedRun, String) {
    let make = make(&command.replace("make shrink", "make simulate"));
    let (options, seed) = (make.options(make.module()), make.seed());
    let shrunk = shrink(Effort::Full, program, &options, seed, |_| true);
    let shrunk = shrunk.unwrap_or_else(|error| panic!("{command}: {error}"));
    let small = shrunk.options(&options, seed).expect("a scenario");
    let run = judge_run(program.clone(), &small, shrunk.case.seed).expect("a verdict");
    let printed =
        shrunk.describe(&shrunk.effort(0.0), Some(&run.finished())).trim_end().to_owned() + "\n";
    (shrunk, run, printed)
}

#[test]
fn shrinking_finds_what_the_pages_show() {
    let (found, _, printed) = shrunk(&five_tries(), SHRINK_FIVE_TRIES);
    keep("shrink-five-tries.txt", &printed);
    let file = found.case.render();
    assert_eq!(file, LONG_PARTITION, "the page says that this file is what was found");
}

#[test]
fn a_value_survives_a_partition_of_20_seconds() {
    let stage = Stage::named("broadcast-3c");
    let run = stage.scenario::<Server>(include_str!("long-partition.toml"));
    assert_eq!(run.results.findings(), [], "{run}");
}

#[test]
fn five_tries_fail_the_test_of_the_long_partition() {
    let run = run(five_tries(), LONG_PARTITION);
    assert_eq!(run.results.findings(), [Finding::LOST, Finding::INCOMPLETE]);
}

#[test]
fn a_partition_of_5_seconds_is_long_enough_for_five_tries_to_fail_and_4_are_not() {
    let findings = |seconds: u64| {
        let limit = format!("time-limit = {seconds}");
        let shorter = LONG_PARTITION.replace("time-limit = 20", &limit);
        run(five_tries(), &shorter).results.findings()
    };
    assert_eq!([findings(4), findings(5)], [vec![], vec![Finding::LOST, Finding::INCOMPLETE]]);
}

#[test]
fn scenarios_print_what_the_pages_show() {
    for (name, command, file) in SCENARIOS {
        let module = command.split_whitespace().find_map(|word| word.strip_prefix("MODULE="));
        let run = run(servers::named(module.expect("a stage")), file);
        keep(&format!("{name}.txt"), run.printed().trim_start_matches('\n'));
    }
}

/// The messages between nodes, as sender, receiver, when they were sent, and whether they arrived.
fn between_nodes(run: &JudgedRun) -> Vec<(String, i64, bool)> {
    let message_window = run.whole_window();
    let nodes = &run.info.nodes;
    let line = |message: &Message| {
        let [src, dest] = [message.src, message.dest].map(|end| nodes.of_endpoint(end));
        let is_reply = message.body.get().contains("\"in_reply_to\"");
        let kind = if is_reply { "ack" } else { "copy" };
        let arrived = matches!(message.fate, Fate::Delivered { .. });
        (format!("{kind} {src} -> {dest}"), message.sent.millis(), arrived)
    };
    message_window
        .messages
        .iter()
        .filter(|message| message.is_between_servers())
        .map(line)
        .collect()
}

/// The page shows part of the file as an example.
#[test]
fn a_message_is_duplicated_and_its_reply_late() {
    let run = run(servers::named("broadcast-3c"), LATE_REPLY);
    let servers = &run.recording.traffic.servers;
    assert_eq!(servers.received, servers.sent + 1);
    let message_window = run.whole_window();
    let late = message_window.messages.iter().filter(|message| {
        let Fate::Delivered { at } = message.fate else { return false };
        at.since(message.sent) == Duration::from_millis(250)
    });
    assert_eq!(late.count(), 1);
}

/// The answer to the page's question, and the times in the captions of the replay.
#[test]
fn a_lost_acknowledgement_costs_one_more_copy_in_each_direction() {
    let run = run(servers::named("broadcast-3c"), LOST_ACKNOWLEDGEMENT);
    let expected = [
        ("copy n0 -> n1", 0, true),
        ("ack n1 -> n0", 100, false),
        ("copy n1 -> n0", 100, false),
        ("copy n0 -> n1", 1037, true),
        ("ack n1 -> n0", 1137, true),
        ("copy n1 -> n0", 1143, true),
        ("ack n0 -> n1", 1243, true),
    ];
    let expected = expected.map(|(what, sent, arrived)| (what.to_owned(), sent, arrived));
    assert_eq!(between_nodes(&run), expected);
    assert_eq!(run.recording.partitions[0].until, Some(Time::from_millis(500)));
    let mut message_window = run.whole_window();
    message_window.messages.retain(|message| message.sent < Time::from_millis(1500));
    message_window.window.to = Time::from_millis(1500);
    keep("trace-lost-acknowledgement.json", &trace(&message_window));
}

#[test]
fn without_partition_two_lost_copies_are_the_fewest_that_3b_fails_with() {
    let findings = |file: &str| run(servers::named("broadcast-3b"), file).results.findings();
    assert_eq!(findings(LOST_COPIES), [Finding::LOST, Finding::INCOMPLETE]);
    for gone in ["n0", "n1"] {
        let is_kept = |line: &&str| !line.contains(&format!("{{ from = \"{gone}\""));
        let one: Vec<&str> = LOST_COPIES.lines().filter(is_kept).collect();
        assert_eq!(findings(&one.join("\n")), [], "without the loss of the copy from {gone}");
    }
}
