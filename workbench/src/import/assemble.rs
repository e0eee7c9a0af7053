//! Builds the history that the checkers read.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

use serde_json::Value as Json;
use world::names::NodeNames;
use world::record::history::{Failure, History, Kind, Value as Recorded};
use world::time::Time;
use world::workload::imported::{ImportedHistory, Notation};

use super::edn::Value;
use super::operation::ClientOperation;
use super::order::Occurrence;
use super::terms::{Numbered, Terms};

/// Records the `occurrences` in order. `numbered` has one entry for each of the `operations`.
pub fn history(
    operations: &[ClientOperation],
    mut numbered: Vec<Numbered>,
    occurrences: &[Occurrence],
    terms: Terms,
) -> Result<ImportedHistory, String> {
    let (nodes, node_indices) = nodes(operations)?;
    let (mut history, mut open) = (History::new(), BTreeMap::new());
    for (index, &Occurrence { operation, event, .. }) in (0..).zip(occurrences) {
        let (time, Numbered { f, argument, result }) =
            (Time::from_nanos(index), &mut numbered[operation]);
        let Some(id) = open.remove(&operation) else {
            let (process, node) = (operations[operation].process, node_indices[operation]);
            open.insert(
                operation,
                history.invoke(time, process, node, f, Recorded::Json(take(argument)), false),
            );
            continue;
        };
        let outcome = match event.kind {
            Kind::Ok => Ok(result.take().map_or(Recorded::None, Recorded::Json)),
            kind => Err((kind, Failure::Reply { code: Json::Null, text: event.error() })),
        };
        history.complete(id, time, outcome);
    }
    let locations = || occurrences.iter().map(|occurrence| occurrence.event.location);
    let (unit, numbers) = match locations().any(|location| location.shares_line) {
        true => ("event", locations().map(|location| location.number as usize).collect()),
        false => ("line", locations().map(|location| location.line as usize).collect()),
    };
    Ok(ImportedHistory::new(nodes, history, Notation::of_file(terms.into_texts(), unit, numbers)))
}

/// The names of the nodes, and the index of each operation's node. An operation without a `node` is named after its
/// process: `p3` for process 3.
fn nodes(operations: &[ClientOperation]) -> Result<(NodeNames, Vec<usize>), String> {
    let name = |operation: &ClientOperation| {
        let event = operation.invocation;
        match (event.node().or_else(|| operation.completion?.node()), &event.process) {
            (Some(node), _) => node.to_owned(),
            (None, Value::Integer(number)) => format!("p{number}"),
            (None, process) => process.name().unwrap_or("client").to_owned(),
        }
    };
    let names: BTreeSet<String> = operations.iter().map(name).collect();
    match NodeNames::try_from(Vec::from_iter(names)) {
        Ok(nodes) => {
            let indices =
                operations.iter().map(|operation| nodes.place(&name(operation)).unwrap_or(0));
            let indices = indices.collect();
            Ok((nodes, indices))
        }
        // The names may be unsuitable, or too many. They don't affect the verdict, and explanations also cite lines.
        Err(_) => Ok((NodeNames::try_from(vec!["server".to_owned()])?, vec![0; operations.len()])),
    }
}
