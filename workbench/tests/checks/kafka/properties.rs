//! The checker agrees with the reference implementation on any history, valid or not.

use std::cell::RefCell;
use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::test_runner::TestRunner;
use serde_json::{Map, Value as Json, json};
use world::names::NodeNames;
use world::record::history::{History, Kind, OperationId};
use world::workload::kafka::check;

use crate::checks::kafka::histories::Logs;
use crate::checks::kafka::reference;

const KEYS: [&str; 3] = ["1", "2", "3"];

/// A process's next step: it starts an operation if it is idle, and otherwise ends its operation.
#[derive(Debug, Clone)]
struct Step {
    worker: usize,
    /// Selects the operation and its keys.
    choice: u8,
    end: Kind,
    /// Selects the cluster's bug in this step, or none if it is 0.
    flaw: u8,
}

fn step() -> impl Strategy<Value = Step> {
    let end = prop_oneof![8 => Just(Kind::Ok), 1 => Just(Kind::Fail), 1 => Just(Kind::Info)];
    let flaw = prop_oneof![12 => Just(0), 1 => any::<u8>()];
    let parts = (0..3_usize, any::<u8>(), end, flaw);
    parts.prop_map(|(worker, choice, end, flaw)| Step { worker, choice, end, flaw })
}

/// A model cluster that serves logs correctly, unless a step injects a bug.
#[derive(Default)]
struct Cluster {
    /// The `(offset, message)` pairs of each log.
    logs: [Vec<(i64, u64)>; 3],
    /// How many messages have been sent to each log.
    sent: [u64; 3],
}

/// A client's process, its pending operation, and the next offset to poll for each key.
struct Client {
    process: u64,
    busy: Option<(OperationId, Action)>,
    positions: BTreeMap<usize, i64>,
}

enum Action {
    Send(usize, u64),
    Poll,
    Assign(Vec<usize>),
}

impl Cluster {
    /// Stores a message, and returns its offset.
    fn store(&mut self, key: usize, message: u64, flaw: u8) -> i64 {
        let log = &mut self.logs[key];
        let (first, last) =
            log.first().zip(log.last()).map_or((9, 9), |(one, other)| (one.0, other.0));
        let offset = match flaw % 4 {
            // Reuse the last offset, or insert before the first.
            1 => last,
            2 => first - 1,
            // Append, possibly leaving a gap.
            _ => last + 1 + i64::from(flaw % 3),
        };
        log.push((offset, message));
        if flaw % 5 == 1 {
            log.push((offset + 1, message));
        }
        log.sort_unstable();
        offset
    }

    fn poll(&self, key: usize, from: i64, flaw: u8) -> Vec<(i64, u64)> {
        let log = self.logs[key].iter().copied();
        let mut found: Vec<(i64, u64)> = log.filter(|entry| entry.0 >= from).collect();
        match flaw % 8 {
            1 if !found.is_empty() => drop(found.remove(found.len() / 2)),
            2 => found.reverse(),
            3 => found = self.logs[key].clone(),
            4 => found.push((99, 99)),
            5 => found.iter_mut().for_each(|entry| entry.0 += 1),
            6 => found.truncate(1),
            // Return a message that hasn't been sent yet.
            7 => found.push((50, self.sent[key] + 1)),
            _ => {}
        }
        found
    }
}

fn history(steps: Vec<Step>) -> History {
    let mut history = Logs::default();
    let mut cluster = Cluster::default();
    let mut clients =
        [0, 1, 2].map(|process| Client { process, busy: None, positions: BTreeMap::new() });
    for Step { worker, choice, end, flaw } in steps {
        let client = &mut clients[worker];
        let key = usize::from(choice) % 3;
        let Some((operation, action)) = client.busy.take() else {
            let (f, value, action) = match choice / 3 % 8 {
                0..=2 => {
                    cluster.sent[key] += 1;
                    let message = cluster.sent[key];
                    ("send", json!([["send", KEYS[key], message]]), Action::Send(key, message))
                }
                3 => {
                    let keys = if choice % 2 == 0 { vec![key] } else { vec![0, 1, 2] };
                    let names: Vec<&str> = keys.iter().map(|key| KEYS[*key]).collect();
                    ("assign", json!(names), Action::Assign(keys))
                }
                _ => ("poll", json!([["poll"]]), Action::Poll),
            };
            client.busy = Some((history.invoke(client.process, f, value), action));
            continue;
        };
        let outcome = match action {
            Action::Send(key, message) => {
                // After an indefinite error, the message is stored. With a bug, it is stored after
                // a definite error too.
                let is_stored = end != Kind::Fail || flaw % 2 == 1;
                let offset = is_stored.then(|| cluster.store(key, message, flaw));
                json!([["send", KEYS[key], [offset, message]]])
            }
            Action::Poll => {
                let mut messages = Map::new();
                for (key, position) in &mut client.positions {
                    let found = cluster.poll(*key, *position, flaw);
                    let highest = found.iter().map(|entry| entry.0).max();
                    *position = highest.map_or(*position, |highest| highest + 1);
                    if !found.is_empty() || flaw % 3 == 1 {
                        messages.insert(KEYS[*key].to_owned(), json!(found));
                    }
                }
                json!([["poll", messages]])
            }
            Action::Assign(keys) => {
                let position = |key: &usize| client.positions.get(key).copied().unwrap_or(0);
                let names: Vec<&str> = keys.iter().map(|key| KEYS[*key]).collect();
                client.positions = keys.iter().map(|key| (*key, position(key))).collect();
                json!(names)
            }
        };
        let outcome: Result<Json, Kind> = if end == Kind::Ok { Ok(outcome) } else { Err(end) };
        history.complete(operation, outcome);
        if end == Kind::Info {
            client.process += 3;
            client.positions.clear();
        }
    }
    history.history
}

/// Every type of anomaly that a log can have.
const ANOMALIES: [&str; 12] = [
    "G1a",
    "G1c-realtime",
    "duplicate",
    "inconsistent-offsets",
    "int-nonmonotonic-poll",
    "int-poll-skip",
    "lost-write",
    "never-sent",
    "nonmonotonic-poll",
    "nonmonotonic-send",
    "poll-skip",
    "unseen",
];

#[test]
fn the_checker_agrees_with_the_reference_implementation() {
    let histories = prop_oneof![
        3 => prop::collection::vec(step(), 0..60),
        1 => prop::collection::vec(step(), 60..120),
    ];
    let seen = RefCell::new(BTreeMap::new());
    let nodes = NodeNames::numbered(2);
    let mut runner = TestRunner::deterministic();
    let outcome = runner.run(&histories, |steps| {
        let history = history(steps);
        let found = check(&history, &nodes, false).counts;
        prop_assert_eq!(&found, &reference::count(&history));
        let names = if found.is_empty() { vec!["valid"] } else { found.into_keys().collect() };
        names.iter().for_each(|name| *seen.borrow_mut().entry(*name).or_insert(0) += 1);
        Ok(())
    });
    outcome.unwrap_or_else(|error| panic!("{error}"));
    let seen = seen.into_inner();
    let missing = ANOMALIES.iter().chain(&["valid"]).filter(|name| !seen.contains_key(*name));
    assert_eq!(missing.count(), 0, "the histories are too much alike: {seen:?}");
}
