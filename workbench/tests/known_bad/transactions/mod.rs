//! Transaction servers and their message types: correct ones, and at least one for each anomaly.

pub mod at_service;
pub mod led;
pub mod one_node;
pub mod replicas;
pub mod versions;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

/// `["r", 1, null]`, `["w", 1, 6]` or `["append", 1, 6]`.
pub type Step = (String, u64, Json);

pub type State = BTreeMap<u64, Json>;

/// A Lamport timestamp: a logical clock, and the node's name to break ties.
pub type Stamp = (u64, String);

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Txn {
        txn: Vec<Step>,
    },
    /// From another node: what was written to some keys, and when.
    Writes {
        writes: Vec<(u64, Json, Stamp)>,
    },
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Response {
    TxnOk { txn: Vec<Step> },
    WritesOk,
}

/// Executes one step, and returns its result.
pub fn execute(state: &mut State, (f, key, value): &Step) -> Step {
    let held = state.entry(*key).or_default();
    match (f.as_str(), held) {
        ("r", held) => return (f.clone(), *key, held.clone()),
        ("append", Json::Array(list)) => list.push(value.clone()),
        ("append", held) => *held = json!([value]),
        (_, held) => *held = value.clone(),
    }
    (f.clone(), *key, value.clone())
}

pub fn execute_all(state: &mut State, txn: &[Step]) -> Vec<Step> {
    txn.iter().map(|step| execute(state, step)).collect()
}

/// Executes only the reads, and echoes the writes.
pub fn execute_reads(state: &mut State, txn: &[Step]) -> Vec<Step> {
    let read = |step: &Step| if step.0 == "r" { execute(state, step) } else { step.clone() };
    txn.iter().map(read).collect()
}

/// The keys that a transaction writes.
pub fn written(txn: &[Step]) -> impl Iterator<Item = u64> {
    txn.iter().filter(|(f, ..)| f != "r").map(|(_, key, _)| *key)
}
