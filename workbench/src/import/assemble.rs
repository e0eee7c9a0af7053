//! Builds the history that the checkers read.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;
use world::names::NodeNames;
use world::record::history::{Failure, History, Kind, Value as Recorded};
use world::text::cut;
use world::time::Time;
use world::workload::imported::{ImportedHistory, Notation};

use super::edn::Value;
use super::operation::ClientOperation;
use super::order::Occurrence;
use super::terms::{Numbered, Terms};

/// This is enough for a host name and a port.
const MAX_NAME_CHARS: usize = 260;

/// Records the `occurrences` in order. `numbered` is called once with the index of each of their operations.
pub fn history(
    operations: &[ClientOperation],
    numbered: &mut dyn FnMut(usize) -> Numbered,
    occurrences: &[Occurrence],
    terms: Terms,
) -> ImportedHistory {
    let names =
        occurrences.iter().map(|occurrence| node_name(&operations[occurrence.operation as usize]));
    let nodes = NodeNames::imported(BTreeSet::from_iter(names));
    let (mut history, mut open) = (History::new(), BTreeMap::new());
    for (index, &Occurrence { operation, event, .. }) in (0..).zip(occurrences) {
        let time = Time::from_nanos(index);
        let operation = operation as usize;
        let Some((id, result)) = open.remove(&operation) else {
            let Numbered { f, argument, result } = numbered(operation);
            let node = nodes.place(&node_name(&operations[operation])).unwrap_or(0);
            let id = history.invoke(
                time,
                operations[operation].process,
                node,
                f,
                Recorded::Json(argument),
                false,
            );
            open.insert(operation, (id, result.map_or(Recorded::None, Recorded::Json)));
            continue;
        };
        let outcome = match event.kind {
            Kind::Ok => Ok(result),
            kind => Err((kind, Failure::Reply { code: Json::Null, text: event.error() })),
        };
        history.complete(id, time, outcome);
    }
    let locations = || occurrences.iter().map(|occurrence| occurrence.event.location);
    let mut events = operations
        .iter()
        .flat_map(|operation| operation.completion.into_iter().chain([operation.invocation]));
    let (unit, numbers) = match events.any(|event| event.location.shares_line) {
        true => ("event", locations().map(|location| location.number as usize).collect()),
        false => ("line", locations().map(|location| location.line as usize).collect()),
    };
    ImportedHistory::new(nodes, history, Notation::of_file(terms.into_texts(), unit, numbers))
}

/// An operation without a `node` is named after its process: `p3` for process 3.
fn node_name(operation: &ClientOperation) -> String {
    let event = operation.invocation;
    let node = event.node().or_else(|| operation.completion?.node());
    let name = match (node.filter(|node| !node.trim().is_empty()), &*event.process) {
        (Some(node), _) => node.to_owned(),
        (None, Value::Integer(number)) => format!("p{number}"),
        (None, process) => process.name().unwrap_or("client").to_owned(),
    };
    cut(name, MAX_NAME_CHARS)
}
