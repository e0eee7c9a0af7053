//! Who gave out the same id twice.

use serde::{Deserialize, Serialize};

use crate::arrange::Arrange;
use crate::json_key::{JsonKey, JsonValue};
use crate::names::NodeNames;
use crate::record::history::{Event, History, Kind, Process};
use crate::record::outages::{Outage, OutageKind, outages};
use crate::time::Time;
use crate::workload::explanation::{MAX_EXPLAINED, keep_ends};

/// An id that was given out more than once.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DuplicatedId {
    /// The id.
    pub id: JsonValue,
    /// How often it was given out.
    pub count: usize,
    /// Each time, in order; of many, the first four and the last four.
    pub issues: Vec<Issued>,
}

/// One time that an id was given out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Issued {
    /// When the answer came.
    pub at: Time,
    /// The name of the node that gave it.
    pub node: String,
    /// The client's process that asked.
    pub process: u64,
    /// The node's last kill, or else its last pause, since the time before this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<Outage>,
    /// Its very first id, as JSON, if it gave that out again first thing after that kill.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_again: Option<String>,
}

/// Finds who gave out the first of the `duplicated` ids, which are in rising order.
pub fn explain(
    nodes: &NodeNames,
    history: &History,
    duplicated: &[(JsonValue, usize)],
) -> Vec<DuplicatedId> {
    let first = &duplicated[..duplicated.len().min(MAX_EXPLAINED)];
    let keys: Vec<JsonKey> = first.iter().map(|(id, _)| JsonKey::from(id)).collect();
    let mut issues = vec![vec![]; first.len()];
    let mut by_node: Vec<Vec<&Event>> = vec![vec![]; nodes.count()];
    // Most runs have none, and a long history.
    let operations = history.pairs().filter(|_| !first.is_empty());
    for (operation, invocation, completion) in operations {
        let Some(event) = completion.filter(|event| event.kind == Kind::Ok) else { continue };
        let ("generate", Some(id), Process::Client(process)) =
            (invocation.f, event.value.json(), event.process)
        else {
            continue;
        };
        by_node[operation.node].push(event);
        if let Ok(place) = keys.binary_search(&JsonKey::from(&id)) {
            keep_ends(&mut issues[place], (event.time, operation.node, process));
        }
    }
    by_node.iter_mut().for_each(|given| given.arrange_by_key(|event| event.index));
    let outages = outages(history);
    let issue = |before: &mut Option<Time>, (at, node, process): (Time, usize, u64)| {
        let outage = before.replace(at).and_then(|before| {
            let of_node = outages.iter().filter(|outage| outage.node == nodes[node]);
            let between = of_node.filter(|outage| outage.meets(before, at) && outage.from < at);
            between.max_by_key(|outage| outage.kind == OutageKind::Killed).cloned()
        });
        let began_again = outage.as_ref().and_then(|outage| began_again(&by_node[node], outage));
        Some(Issued { at, node: nodes[node].to_owned(), process, outage, began_again })
    };
    let explain = |((id, count), issues): (&(JsonValue, usize), Vec<_>)| DuplicatedId {
        id: id.clone(),
        count: *count,
        issues: issues.into_iter().scan(None, issue).collect(),
    };
    first.iter().zip(issues).map(explain).collect()
}

/// The first of the ids that a node has `given` out, if it is also the first after that kill.
fn began_again(given: &[&Event], outage: &Outage) -> Option<String> {
    let (before, after) = given.split_at(given.partition_point(|event| event.time <= outage.from));
    let first = &before.first()?.value;
    (outage.kind == OutageKind::Killed && *first == after.first()?.value).then(|| first.to_string())
}
