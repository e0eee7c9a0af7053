//! The sequence diagrams on atomic commit. A transaction takes dozens of messages, so they show only its
//! timestamps, its writes to lin-kv, and the reads that matter. The chapters' replays are here too.

use std::ops::Range;

use book_runs::make::leave_out_set_up;
use book_runs::{mutations, servers};
use workbench::report::message_window::{Message, Window};
use workbench::report::replay::trace;
use workbench::simulation::JudgedRun;
use world::checker::Verdict;
use world::time::Time;

use super::events::{Event, body, events};
use super::label::label;
use super::svg::svg;
use crate::consensus::replies;
use crate::keep;
use crate::small_runs::run;

const BETWEEN_KEYS: &str = include_str!("../small_runs/between-keys.toml");
const LATE_LOCK: &str = include_str!("../small_runs/late-lock.toml");
const DEAD_COORDINATOR: &str = include_str!("../small_runs/dead-coordinator.toml");
const LATE_COMMIT: &str = include_str!("../small_runs/late-commit.toml");
const READ_DURING_COMMIT: &str = include_str!("../small_runs/read-during-commit.toml");

struct Diagram {
    name: &'static str,
    stage: &'static str,
    scenario: &'static str,
    /// The part of the run to show, in milliseconds.
    window: Range<i64>,
    /// The replies to reads to show, by receiver and label. Each must occur, and is shown once.
    reads: &'static [(&'static str, &'static str)],
    /// For readers who can't see the picture.
    description: &'static str,
}

const DIAGRAMS: &[Diagram] = &[
    Diagram {
        name: "blocked.svg",
        stage: "two-phase-commit",
        scenario: include_str!("blocked.toml"),
        window: 0..2000,
        reads: &[("n1", "locked by T0")],
        description: "n0 is killed after updating x. n1 can't read y until n0 restarts and updates it.",
    },
    Diagram {
        name: "fenced.svg",
        stage: "commit-record",
        scenario: include_str!("fenced.toml"),
        window: 0..2000,
        reads: &[("n1", "locked by T0"), ("n0", "aborted")],
        description: "While n0 is paused, n1 aborts its transaction and takes its lock. n0 retries.",
    },
    Diagram {
        name: "snapshot-read.svg",
        stage: "percolator",
        scenario: include_str!("snapshot-read.toml"),
        window: 1000..2000,
        reads: &[("n1", "v1"), ("n1", "v1, v4")],
        description: "n0 appends to x and y between two reads of n1, which sees neither append.",
    },
];

#[test]
fn sequence_diagrams_on_atomic_commit_match_their_runs() {
    for Diagram { name, stage, scenario, window, reads, description } in DIAGRAMS {
        let run = run(servers::named(stage), scenario);
        assert_ne!(run.results.verdict, Verdict::Invalid, "{}", run.printed());
        let mut shown = run.whole_window();
        let receiver = |message: &Message| run.info.nodes.of_endpoint(message.dest).into_owned();

        // A column for lin-tso wouldn't fit, so a timestamp is a box at its receiver.
        let timestamps = shown.messages.iter().filter(|message| body(message)["type"] == "ts_ok");
        let timestamps = timestamps.filter_map(|message| {
            let at = message.delivered().filter(|at| window.contains(&at.millis()))?;
            Some((at, Event::Operation { node: receiver(message), text: label(&body(message)) }))
        });
        let timestamps: Vec<_> = timestamps.collect();

        let mut missing = reads.to_vec();
        shown.messages.retain(|message| match body(message)["type"].as_str() {
            Some("txn" | "txn_ok" | "cas") => true,
            Some("read_ok") => {
                let read = (receiver(message), label(&body(message)));
                missing.extract_if(.., |wanted| *wanted == (&read.0, &read.1)).count() > 0
            }
            _ => false,
        });
        assert_eq!(missing, [], "{name} no longer shows these reads");

        let mut events = events(shown, window);
        events.extend(timestamps);
        events.sort_by_key(|(at, _)| *at);
        keep(name, &svg(description, &["n0", "lin-kv", "n1"], &events, &[]));
    }
}

/// The data for a replay of the run's first `millis` milliseconds.
fn replay(run: &JudgedRun, millis: i64) -> String {
    let mut window = run.window(Window { from: Time::ZERO, to: Time::from_millis(millis) });
    leave_out_set_up(&mut window);
    trace(&window)
}

/// Each `cas` of a node, with the time at which it reached lin-kv: `255 ms: lock x for T0`.
fn writes(run: &JudgedRun, node: &str) -> Vec<String> {
    let mut messages = run.whole_window().messages;
    messages.retain(|message| run.info.nodes.of_endpoint(message.src) == node);
    messages.retain(|message| body(message)["type"] == "cas");
    messages.sort_by_key(Message::delivered);
    let line = |message: &Message| {
        Some(format!("{} ms: {}", message.delivered()?.millis(), label(&body(message))))
    };
    messages.iter().filter_map(line).collect()
}

#[test]
fn recovery_aborts_an_undecided_transaction_and_fences_its_late_lock() {
    let run = run(servers::named("two-phase-commit"), LATE_LOCK);
    let expected = [
        "255 ms: lock x for T0",
        "860 ms: unlock x",
        "1060 ms: unlock y again",
        "1405 ms: lock y for T0",
    ];
    assert_eq!(writes(&run, "n0"), expected);
    assert_eq!(replies(&run), [r#"2910 ms: txn_ok [["r",1,[]],["r",2,[]]]"#]);
    keep("trace-late-lock.json", &replay(&run, 1600));
}

#[test]
fn another_node_finishes_the_committed_transaction_of_a_dead_coordinator() {
    let run = run(servers::named("commit-record"), DEAD_COORDINATOR);
    let expected = [
        "250 ms: lock x for T0",
        "450 ms: lock y for T0",
        "650 ms: T0 committed",
        "850 ms: x = [7], unlock",
    ];
    assert_eq!(writes(&run, "n0"), expected);
    assert_eq!(writes(&run, "n1")[..2], ["1250 ms: lock x for T1", "2050 ms: y = [7], unlock"]);
    assert_eq!(replies(&run), [r#"2900 ms: txn_ok [["r",1,[7]],["r",2,[7]]]"#]);
    keep("trace-dead-coordinator.json", &replay(&run, 3000));
}

#[test]
fn a_reader_waits_for_a_writer_that_committed_before_its_snapshot() {
    let run = run(servers::named("percolator"), READ_DURING_COMMIT);
    let expected = [
        "450 ms: lock x for T0",
        "650 ms: lock y for T0",
        "950 ms: T0 committed at 1",
        "1150 ms: x = v1, unlock",
        "1350 ms: y = v1, unlock",
    ];
    assert_eq!(writes(&run, "n0"), expected);
    assert_eq!(writes(&run, "n1"), [""; 0]);
    assert_eq!(replies(&run)[1], r#"1567 ms: txn_ok [["r",1,[7]],["r",2,[7]]]"#);
    keep("trace-read-during-commit.json", &replay(&run, 1700));
}

#[test]
fn each_scenario_breaks_its_mutation_of_atomic_commit_but_not_the_stage() {
    let cases = [
        ("two-phase-commit", "commit-decides-late", BETWEEN_KEYS),
        ("two-phase-commit", "commit-no-revision", LATE_LOCK),
        ("commit-record", "commit-always-rolls-back", DEAD_COORDINATOR),
        ("commit-record", "commit-deletes-record", LATE_COMMIT),
        ("percolator", "percolator-ignores-locks", READ_DURING_COMMIT),
    ];
    for (stage, mutation, scenario) in cases {
        let programs = [servers::named(stage), mutations::named(mutation)];
        let verdicts = programs.map(|program| run(program, scenario).results.verdict);
        assert_eq!(verdicts, [Verdict::Valid, Verdict::Invalid], "{mutation}");
    }
}
