//! Probes for the list-append workload. A probe is a transaction that tests whether the cluster still works. It reads
//! the most recently written keys, so it also reveals whether faults made the cluster lose recent appends.

use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use crate::record::history::{History, Value};
use crate::workload::Request;
use crate::workload::session::possible_effects;

const MAX_KEYS: usize = 4;

/// Builds the probe at position `number` in a series of probes. The probe reads the most recently written keys, and
/// appends a new element to one of them.
pub fn probe(main_phase: &History, number: usize) -> Request {
    let appends = appends(main_phase);
    let keys = latest_keys(&appends);
    let key = &keys[number % keys.len()];
    let used: Vec<&Json> =
        appends.iter().filter(|append| append[1] == *key).map(|append| &append[2]).collect();
    let mut unused = (1_u64..).map(Json::from).filter(|element| !used.contains(&element));
    let append = json!(["append", key, unused.nth(number / keys.len())]);
    Request { f: "txn", value: Some(reads(&keys).chain([append]).collect()) }
}

/// A read-only probe of the most recently written keys.
pub fn read_probe(history: &History) -> Request {
    Request { f: "txn", value: Some(reads(&latest_keys(&appends(history))).collect()) }
}

/// The size of all lists as JSON. An append with an unknown outcome is assumed to have taken effect.
pub fn data_bytes(history: &History) -> u64 {
    let steps = possible_effects(history).filter_map(|(_, steps)| steps.as_array()).flatten();
    let mut lists: BTreeMap<String, Vec<&Json>> = BTreeMap::new();
    for append in steps.filter(|step| step[0] == "append") {
        lists.entry(append[1].to_string()).or_default().push(&append[2]);
    }
    json!(lists).to_string().len() as u64
}

fn appends(history: &History) -> Vec<&Json> {
    let transactions = history.pairs().filter_map(|(_, invoked, _)| match &invoked.value {
        Value::Json(Json::Array(steps)) => Some(steps),
        _ => None,
    });
    transactions.flatten().filter(|step| step[0] == "append").collect()
}

/// The keys of the latest `appends`, or key 0 if there are none.
fn latest_keys(appends: &[&Json]) -> Vec<Json> {
    let mut keys: Vec<Json> = vec![];
    for append in appends.iter().rev() {
        if keys.len() < MAX_KEYS && !keys.contains(&append[1]) {
            keys.push(append[1].clone());
        }
    }
    if keys.is_empty() {
        keys.push(json!(0));
    }
    keys
}

fn reads(keys: &[Json]) -> impl Iterator<Item = Json> {
    keys.iter().map(|key| json!(["r", key, null]))
}
