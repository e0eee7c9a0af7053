//! The final phase (`--final-reads`), which reads every key at every node. If the nodes disagree on a key, further
//! rounds read it again. The rounds end when the nodes agree, when the values stop changing, or after `MAX_ROUNDS`.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use rand::rngs::StdRng;
use serde_json::{Value as Json, json};

use crate::compact::CollectCompact;
use crate::record::history::{Event, History, Kind, Process, Value};
use crate::workload::{FinalOperations, Request};

/// A worker (a concurrent client) gives up after this many consecutive failures.
const MAX_FAILURES: u32 = 3;

/// How long to wait before rereading the keys on which nodes differ.
const ROUND_DELAY: Duration = Duration::from_secs(10);

/// The maximum number of extra rounds. The limit is high because a node that replicates slowly may have a long backlog.
const MAX_ROUNDS: u32 = 12;

/// Each node's most recent result for each key.
type Returned = BTreeMap<i64, BTreeMap<usize, Json>>;

/// The final reads that remain to be done.
#[derive(Debug, Default)]
pub struct FinalReads {
    /// The maximum number of reads in a transaction.
    length: usize,
    /// For each node, the transactions that no worker has started.
    unread: Vec<VecDeque<Json>>,
    /// For each worker (a concurrent client), its current transaction and its number of consecutive failures.
    in_flight: BTreeMap<usize, (Json, u32)>,
    returned: Returned,
    /// The keys on which the nodes differed after the last round.
    differing: Returned,
    rounds: u32,
}

impl FinalReads {
    pub fn new(nodes: usize, length: usize) -> FinalReads {
        FinalReads { length, unread: vec![VecDeque::new(); nodes], ..FinalReads::default() }
    }

    fn schedule(&mut self, keys: impl Iterator<Item = i64>) {
        let reads: Vec<Json> = keys.map(|key| json!(["r", key, null])).collect();
        let transactions = reads.chunks(self.length).map(|reads| Json::from(reads.to_vec()));
        self.unread.fill(transactions.collect());
    }
}

/// The keys of a transaction, with their values.
fn steps(event: &Event) -> impl Iterator<Item = (i64, &Json)> {
    let steps = if let Value::Json(Json::Array(steps)) = &event.value { &**steps } else { &[] };
    steps.iter().filter_map(|step| Some((step.get(1)?.as_i64()?, step.get(2)?)))
}

impl FinalOperations for FinalReads {
    fn begin(&mut self, main_phase: &History) {
        let is_invocation = |event: &&Event| {
            event.kind == Kind::Invoke && matches!(event.process, Process::Client(_))
        };
        let invocations = main_phase.events().iter().filter(is_invocation);
        let keys: BTreeSet<i64> = invocations.flat_map(steps).map(|(key, _)| key).collect_compact();
        self.schedule(keys.into_iter());
    }

    fn next(
        &mut self,
        worker: usize,
        last: Option<&Event>,
        _rng: &mut StdRng,
    ) -> Option<(Duration, Request)> {
        let node = worker % self.unread.len();
        let mut failures = 0;
        if let Some(last) = last
            && let Some((transaction, before)) = self.in_flight.remove(&worker)
        {
            if last.kind == Kind::Ok {
                for (key, value) in steps(last) {
                    self.returned.entry(key).or_default().insert(node, value.clone());
                }
            } else {
                self.unread[node].push_back(transaction);
                failures = before + 1;
            }
        }
        if failures == MAX_FAILURES {
            return None;
        }
        let transaction = self.unread[node].pop_front()?;
        self.in_flight.insert(worker, (transaction.clone(), failures));
        Some((Duration::ZERO, Request { f: "txn", value: Some(transaction) }))
    }

    fn next_round(&mut self) -> Option<Duration> {
        let mut differing = self.returned.clone();
        differing.retain(|_, values| {
            let mut values = values.values();
            let first = values.next();
            values.any(|value| Some(value) != first)
        });
        self.rounds += 1;
        if differing.is_empty() || differing == self.differing || self.rounds > MAX_ROUNDS {
            return None;
        }
        self.schedule(differing.keys().copied());
        self.differing = differing;
        Some(ROUND_DELAY)
    }
}
