//! What readers see in "Your turn": the smallest failing run, which `make watch` shows before they start.

use book_runs::mutations;
use book_runs::servers;
use runner::cluster::tasks::Program;
use serde_json::Value as Json;
use workbench::Stage;
use workbench::command::watch::first_screen;
use workbench::options::Options;
use workbench::report::message_window::Window;
use workbench::report::replay::trace;
use workbench::simulation::{JudgedRun, judge_run};
use world::record::partitions::PartitionRecord;
use world::time::Time;

use crate::keep;
use crate::small_runs::{self, shrunk};

/// What `make shrink` prints for the first run of `program` in that challenge.
fn smallest(program: &Program, challenge: &str) -> String {
    let command = format!("make shrink MODULE=my-stage CHALLENGE={challenge} SEED=1");
    shrunk(program, &command).2
}

#[test]
fn the_starter_fails_as_the_chapter_on_echo_shows() {
    let command = "make shrink MODULE=my-stage CHALLENGE=echo SEED=1";
    let (found, run, _) = shrunk(&Program::of::<starter::Server>(), command);
    keep("turn-echo.txt", &first_screen("my-echo", &found, &run));
}

#[test]
fn counting_alone_fails_as_the_chapter_on_ids_shows() {
    keep("turn-unique-ids.txt", &smallest(&mutations::named("ids-counter-alone"), "unique-ids"));
}

#[test]
fn forgetting_fails_as_the_chapter_on_3a_shows() {
    keep("turn-3a.txt", &smallest(&mutations::named("forgets"), "broadcast-3a"));
}

#[test]
fn a_poll_overtakes_a_copy_as_the_chapter_on_5c_shows() {
    let command = "make shrink MODULE=my-stage CHALLENGE=kafka-5c SEED=1 \
                   FLAGS=\"--latency 5 --time-limit 1 --committed-offsets=false\"";
    let (_, run, printed) = shrunk(&servers::named("leaderless-log"), command);
    let window = Window { from: Time::from_millis(2), to: Time::from_millis(12) };
    assert!(printed.contains("0.008 s  poll"), "the replay and its captions are about this moment");
    keep("trace-5c.json", &trace(&run.window(window)));
}

/// The chapter on 6b has its readers look at these reads.
#[test]
fn after_a_partition_both_nodes_return_the_same_write_unless_the_last_to_arrive_wins() {
    let last_reads = |program| {
        let run = small_runs::run(program, include_str!("small_runs/same-key.toml"));
        let replies = run.journal.lines().filter_map(|line| {
            let message: Json = serde_json::from_str(line).expect("a line of JSON");
            let operation = &message["body"]["txn"][0];
            let is_read = message["body"]["type"] == "txn_ok" && operation[0] == "r";
            is_read.then(|| operation[2].as_i64())
        });
        replies.collect::<Vec<_>>()
    };
    assert_eq!(last_reads(servers::named("txn-6b")), [Some(2), Some(2)]);
    assert_eq!(last_reads(mutations::named("txn-last-arrival")), [Some(2), Some(1)]);
}

/// Each chapter of a stage lets its readers write it before it shows how.
#[test]
fn every_stage_is_written_by_its_readers_first() {
    for page in ["echo", "unique-ids", "broadcast-3a", "broadcast-3b", "broadcast-3c"] {
        let path = format!("{}/book/src/{page}.md", env!("CARGO_WORKSPACE_DIR"));
        let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
        let turn = text.split_once("\n## Your turn\n").map(|(_, turn)| turn);
        let turn = turn.and_then(|turn| turn.split_once("\n## The change\n")).map(|(turn, _)| turn);
        let turn = turn.unwrap_or_else(|| panic!("{page}: `Your turn` comes before `The change`"));
        let hints = turn.matches("<details><summary>Hint ").count();
        assert!(hints >= 2, "{page}: hints");
        assert!(turn.contains("\nmake watch MODULE=my-"), "{page}: what to keep open");
        assert!(turn.contains("\nmake diff MODULE=my-"), "{page}: how to compare");
    }
}

/// The values that clients broadcast at `node` during the partition with that index.
fn broadcast_at(run: &JudgedRun, node: &str, partition: usize) -> Vec<i64> {
    let PartitionRecord { from, until, .. } = run.info.partitions[partition];
    let during = from..until.expect("a heal");
    let messages = run.journal.lines().filter_map(|line| {
        let message: Json = serde_json::from_str(line).expect("a line of JSON");
        let is_client = message["src"].as_str()?.starts_with('c');
        let sent = Time::from_nanos(message["sent"].as_i64()?);
        let is_request = is_client && message["dest"] == node;
        message["body"]["message"].as_i64().filter(|_| is_request && during.contains(&sent))
    });
    messages.collect()
}

#[test]
fn stage_3b_loses_the_values_broadcast_at_isolated_nodes() {
    let options: Options = Stage::named("broadcast-3c").flags.parse().expect("flags");
    let run = judge_run(servers::named("broadcast-3b"), &options, 1).expect("a verdict");
    let at_isolated_nodes = [broadcast_at(&run, "n2", 0), broadcast_at(&run, "n3", 1)].concat();
    assert_eq!(at_isolated_nodes.len(), 16);
    assert_eq!(at_isolated_nodes[..8], [17, 24, 27, 30, 38, 42, 52, 66], "as listed under `Lost`");
}
