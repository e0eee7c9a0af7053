//! The later stages, and the solutions to the exercises: what the workbench prints for each, and what some send on the wire.

use std::fmt::Write;

use book_runs::intervals;
use book_runs::make::workspace;
use book_runs::servers::named;
use book_runs::solutions::{counting_echo, ordered, restarted_ids};
use common::Handler;
use workbench::options::Options;
use workbench::simulation::judge_run;
use workbench::{Stage, Transcript};

use crate::{backoff, epidemics, keep, make, page};

/// The runs of the later stages and of the solutions: the name of each output, and its command.
pub const RUNS: &[(&str, &str)] = &[
    ("counting-echo", "make simulate MODULE=counting-echo SEED=1"),
    ("slow-echo", "make simulate MODULE=slow-echo SEED=1"),
    ("random-ids", "make simulate MODULE=random-ids SEED=1"),
    ("restarted-ids", "make simulate MODULE=restarted-ids SEED=1"),
    ("snowflake-ids", "make sweep MODULE=snowflake-ids SEEDS=10"),
    ("ordered", "make simulate MODULE=ordered SEED=1"),
    ("bounded", "make simulate MODULE=bounded SEED=1 FLAGS=\"--must-serve none\""),
    ("neighbours", "make simulate MODULE=neighbours SEED=1"),
    ("anti-entropy", "make sweep MODULE=anti-entropy CHALLENGE=broadcast-3c SEEDS=100"),
    (
        "patient-slow",
        "make simulate MODULE=patient CHALLENGE=broadcast-3b FLAGS=\"--latency 600\" SEED=1",
    ),
    ("patient", "make sweep MODULE=patient SEEDS=20"),
    ("batches", "make simulate MODULE=batches SEED=1"),
    ("batches-rate-100", "make simulate MODULE=batches FLAGS=\"--rate 100\" SEED=1"),
    ("acknowledged", "make simulate MODULE=acknowledged SEED=1"),
    ("tree", "make simulate MODULE=tree SEED=1"),
    ("retry-budget", "make sweep MODULE=retry-budget SEEDS=20"),
    ("3d", "make simulate MODULE=broadcast-3d SEED=1"),
    ("3e", "make simulate MODULE=broadcast-3e SEED=1"),
    ("unique-tokens", "make sweep MODULE=unique-tokens SEEDS=10"),
    ("lossy-counter", "make simulate MODULE=lossy-counter SEED=1"),
    ("stale-counter", "make sweep MODULE=stale-counter SEEDS=100"),
    ("counter", "make simulate MODULE=counter SEED=1"),
    ("gossip-counter", "make simulate MODULE=gossip-counter SEED=1"),
    ("log-5a", "make simulate MODULE=kafka-5a SEED=1"),
    ("lossy-log", "make sweep MODULE=lossy-log SEEDS=10"),
    ("log-5b", "make simulate MODULE=kafka-5b SEED=1"),
    ("remembering-log", "make simulate MODULE=remembering-log SEED=1"),
    (
        "leaderless-log-sweep",
        "make sweep MODULE=leaderless-log SEEDS=6 FLAGS=--committed-offsets=false",
    ),
    ("log-5c", "make simulate MODULE=kafka-5c SEED=1"),
    ("log-5c-cut-off", "make simulate MODULE=kafka-5c SEED=1 FLAGS=\"--nemesis partition\""),
    ("copied-log", "make simulate MODULE=copied-log SEED=1"),
    ("txn-6a", "make simulate MODULE=txn-6a SEED=1"),
    ("txn-6b", "make simulate MODULE=txn-6b SEED=2"),
    ("wall-clock-txn", "make sweep MODULE=wall-clock-txn SEEDS=10"),
    ("txn-6b-invalid", "make sweep MODULE=txn-6b CHALLENGE=txn-6c SEEDS=10"),
    ("txn-6c", "make simulate MODULE=txn-6c SEED=2"),
    (
        "txn-6c-snapshot",
        "make simulate MODULE=txn-6c SEED=2 FLAGS=\"--consistency-models snapshot-isolation\"",
    ),
    ("ids-restart-sweep", "make sweep MODULE=ids-restart SEEDS=20"),
    ("kafka-wal-sweep", "make sweep MODULE=kafka-wal SEEDS=20"),
    ("broadcast-restart-sweep", "make sweep MODULE=broadcast-restart SEEDS=200 FAULTS=any"),
    ("heartbeat", "make sweep MODULE=heartbeat SEEDS=20"),
    ("heartbeat-gossip", "make sweep MODULE=heartbeat-gossip SEEDS=20"),
    ("lock", "make sweep MODULE=lock SEEDS=100"),
    ("causal-broadcast", "make sweep MODULE=causal-broadcast SEEDS=100"),
    ("shard-routing", "make sweep MODULE=shard-routing SEEDS=20"),
    ("shard-handover", "make sweep MODULE=shard-handover SEEDS=20"),
    ("shard-dedup", "make sweep MODULE=shard-dedup SEEDS=20"),
    ("shard-raft", "make sweep MODULE=shard-raft SEEDS=20"),
    ("one-key", "make simulate MODULE=one-key SEED=1"),
];

/// Runs the commands for the stages and solutions that `names` accepts.
fn run(names: impl Fn(&str) -> bool) {
    let solutions = workspace().solutions().expect("an index");
    for (output, command) in RUNS {
        let make = make(command);
        let name = make.module();
        if !names(name) {
            continue;
        }
        let printed = match solutions.iter().find(|solution| solution.name == name) {
            Some(solution) => make
                .clone()
                .with_own_flags(&solution.flags)
                .prints(&named(name), &solution.challenge),
            None => make.prints(&named(name), name),
        };
        keep(&format!("solution-{output}.txt"), &printed);
    }
}

#[test]
fn stage_3d_prints_what_the_pages_show() {
    run(|name| name == "broadcast-3d");
}

#[test]
fn stage_3e_prints_what_the_pages_show() {
    run(|name| name == "broadcast-3e");
}

#[test]
fn stages_that_survive_restarts_print_what_the_pages_show() {
    run(is_restart);
}

#[test]
fn heartbeats_print_what_the_pages_show() {
    run(|name| name.starts_with("heartbeat"));
}

#[test]
fn logs_print_what_the_pages_show() {
    run(is_log);
}

#[test]
fn transactions_print_what_the_pages_show() {
    run(is_txn);
}

#[test]
fn shards_print_what_the_pages_show() {
    run(|name| name.starts_with("shard-"));
}

#[test]
fn all_other_solutions_print_what_the_pages_show() {
    run(|name| {
        !name.starts_with("broadcast-")
            && !name.starts_with("heartbeat")
            && !name.starts_with("shard-")
            && !is_log(name)
            && !is_txn(name)
            && !is_restart(name)
    });
}

fn is_restart(name: &str) -> bool {
    name.ends_with("-restart")
}

fn is_log(name: &str) -> bool {
    name.starts_with("kafka-") || name.ends_with("-log")
}

fn is_txn(name: &str) -> bool {
    name.starts_with("txn-")
}

#[test]
fn every_solution_is_in_the_book_and_is_run() {
    let (workspace, page) = (workspace(), page("solutions"));
    for solution in workspace.solutions().expect("an index") {
        let name = &solution.name;
        let source = std::fs::read_to_string(workspace.root().join(&solution.server)).expect(name);
        assert_eq!(source.starts_with("//! Wrong on purpose: "), solution.is_wrong, "{name}");
        assert!(page.contains(&format!("| `{name}` |")), "the book does not list {name}");
        let mut commands = RUNS
            .iter()
            .map(|(_, command)| *command)
            .chain(backoff::COMMANDS)
            .chain(epidemics::COMMANDS);
        assert!(commands.any(|command| command.contains(&format!(" MODULE={name} "))), "{name}");
    }
}

/// A table: what each batch interval costs and saves in the challenge, with one seed.
#[test]
fn a_longer_interval_of_3e_saves_messages_and_costs_time() {
    let options: Options = Stage::named("broadcast-3e").flags.parse().expect("flags");
    let mut table = format!(
        "{:>8}  {:>18}  {:>10}  {:>7}\n",
        "interval", "server-msgs-per-op", "median", "max"
    );
    for intervals::Variant { millis, program } in intervals::ALL {
        let run = judge_run(program(), &options, 1).expect("a verdict");
        let measured = run.results.targets.iter().map(|target| target.measured.expect("a number"));
        let [messages, median, max] = measured.collect::<Vec<_>>().try_into().expect("3 targets");
        writeln!(table, "{millis:>5} ms  {messages:>18.2}  {median:>7} ms  {max:>4} ms")
            .expect("writing to a String");
    }
    keep("intervals-3e.txt", &table);
}

/// A node that has answered `init`, with randomness from `seed`.
fn start<H: Handler>(seed: u64) -> Transcript {
    Transcript::new::<H>(seed).send(
        r#"{"src":"c1","dest":"n0","body":{"type":"init","msg_id":1,"node_id":"n0","node_ids":["n0"]}}"#,
    )
}

#[test]
fn a_counting_echo_logs_its_count() {
    let transcript = start::<counting_echo::Server>(1)
        .send(r#"{"src":"c1","dest":"n0","body":{"type":"echo","msg_id":2,"echo":"one"}}"#)
        .send(r#"{"src":"c1","dest":"n0","body":{"type":"echo","msg_id":3,"echo":"two"}}"#)
        .finish();
    keep("wire-counting-echo.txt", &transcript);
}

#[test]
fn values_are_read_in_order_of_arrival() {
    let transcript = start::<ordered::Server>(1)
        .send(r#"{"src":"c1","dest":"n0","body":{"type":"broadcast","msg_id":2,"message":7}}"#)
        .send(r#"{"src":"c1","dest":"n0","body":{"type":"broadcast","msg_id":3,"message":-1}}"#)
        .send(r#"{"src":"c1","dest":"n0","body":{"type":"broadcast","msg_id":4,"message":7}}"#)
        .send(r#"{"src":"c1","dest":"n0","body":{"type":"read","msg_id":5}}"#)
        .finish();
    keep("wire-ordered.txt", &transcript);
}

#[test]
fn a_restarted_node_makes_different_ids() {
    let life = |seed| {
        start::<restarted_ids::Server>(seed)
            .send(r#"{"src":"c1","dest":"n0","body":{"type":"generate","msg_id":2}}"#)
            .finish()
    };
    let ids = [life(1), life(2)].map(|life| life.lines().last().expect("an answer").to_owned());
    assert!(ids[0].contains("generate_ok"), "{}", ids[0]);
    assert_ne!(ids[0], ids[1]);
    let stage = |seed| start::<unique_ids::Server>(seed);
    let generate = r#"{"src":"c1","dest":"n0","body":{"type":"generate","msg_id":2}}"#;
    assert_eq!(
        stage(1).send(generate).finish(),
        stage(2).send(generate).finish(),
        "the stage forgets"
    );
}
