//! Finds acknowledged values that are missing from a node at the end of a run. Jepsen's `set-full` checker can't detect
//! such values, because it ignores which node served each read.

use std::collections::BTreeMap;

use crate::names::NodeNames;
use crate::record::history::{Event, History, Kind, Value};

/// For each node, finds the acknowledged values that are missing from its last successful final read. A value counts
/// only if it was acknowledged before that read started. Returns only the nodes with missing values.
pub fn find(history: &History, nodes: &NodeNames, add: &str) -> Vec<(String, Vec<usize>)> {
    let mut final_reads: BTreeMap<usize, (&Event, &Event)> = BTreeMap::new();
    let mut acknowledged: Vec<(usize, usize)> = vec![];
    let mut added = 0;
    for (operation, invocation, completion) in history.pairs() {
        let ended_ok = completion.filter(|event| event.kind == Kind::Ok);
        if invocation.f == add {
            acknowledged.extend(ended_ok.map(|event| (added, event.index)));
            added += 1;
        } else if invocation.f == "read" && invocation.is_final {
            final_reads.extend(ended_ok.map(|event| (operation.node, (invocation, event))));
        }
    }
    let mut incomplete = vec![];
    for (node, (invocation, completion)) in final_reads {
        let Value::Set(elements) = &completion.value else {
            continue;
        };
        let missing: Vec<usize> = acknowledged
            .iter()
            .filter(|&&(value, at)| at < invocation.index && !elements.contains(value))
            .map(|&(value, _)| value)
            .collect();
        if !missing.is_empty() {
            incomplete.push((nodes[node].to_owned(), missing));
        }
    }
    incomplete
}

/// The nodes whose final reads all failed.
pub fn unread(history: &History, nodes: &NodeNames) -> Vec<String> {
    let mut is_read: BTreeMap<usize, bool> = BTreeMap::new();
    for (operation, _, completion) in
        history.pairs().filter(|(_, invocation, _)| invocation.is_final)
    {
        *is_read.entry(operation.node).or_default() |=
            completion.is_some_and(|event| event.kind == Kind::Ok);
    }
    let unread = is_read.into_iter().filter(|(_, is_read)| !is_read);
    unread.map(|(node, _)| nodes[node].to_owned()).collect()
}
