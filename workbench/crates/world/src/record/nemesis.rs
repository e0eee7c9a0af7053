//! Converts faults and measurements to and from their form in the history's files.
//!
//! There, they are events of the *nemesis*, Jepsen's term for the fault injector. Most take one event. As in Jepsen, a
//! partition or a fault of nodes takes two: the first says what was meant, and the second what happened.
//!
//! ```text
//! :nemesis  :info  :kill        ["n0" "n1"]
//! :nemesis  :info  :kill        {"n0" :killed}
//! :nemesis  :info  :disk-sizes  {"data" 20, "disks" {"n0" 90}, "max-overhead" 150}
//! ```

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};

use crate::record::faults::{InjectedFault, START_PARTITION, STOP_PARTITION};
use crate::record::measurements::{Measured, Measurement};
use crate::record::verb::Verb;

/// Files have a destruction as a kill, with this text as the damage to the disk.
pub(super) const DESTROYED_DISK: &str = "was destroyed";

/// An entry of the history that comes from the workbench, and not from a client.
#[derive(Debug, Clone, PartialEq)]
pub enum Fact {
    /// The workbench did something to the cluster.
    Fault(InjectedFault),
    /// The workbench measured something.
    Measurement(Measurement),
}

impl From<InjectedFault> for Fact {
    fn from(fault: InjectedFault) -> Fact {
        Fact::Fault(fault)
    }
}

impl<M: Measured> From<M> for Fact {
    fn from(measured: M) -> Fact {
        Fact::Measurement(measured.into())
    }
}

/// How many events a fact takes, if they have this `name`.
pub fn event_count(name: &str) -> usize {
    let is_pair = [START_PARTITION, STOP_PARTITION].contains(&name) || verb_named(name).is_some();
    if is_pair { 2 } else { 1 }
}

fn verb_named(name: &str) -> Option<Verb> {
    Verb::ALL.into_iter().find(|verb| verb.name() == name)
}

impl Fact {
    /// The name of the fact's events.
    pub(super) fn name(&self) -> &'static str {
        match self {
            Fact::Fault(fault) => fault.name(),
            Fact::Measurement(measurement) => measurement.name(),
        }
    }

    /// The value of each of the fact's events. It is null for an event without a value.
    pub(super) fn stored_values(&self) -> Vec<Json> {
        match self {
            Fact::Fault(InjectedFault::Partition { shape, blocked }) => {
                vec![json!(shape), json!(["isolated", blocked])]
            }
            Fact::Fault(InjectedFault::Heal) => vec![Json::Null, json!("network-healed")],
            Fact::Fault(InjectedFault::Nodes { verb, targets, hit }) => {
                let targets = targets.as_ref().map_or(json!("all"), |nodes| json!(nodes));
                let hit =
                    hit.iter().map(|(node, damage)| (node, outcome(*verb, damage.as_deref())));
                vec![targets, hit.collect()]
            }
            Fact::Fault(InjectedFault::Destruction { nodes }) => {
                let hit =
                    nodes.iter().map(|node| (node, outcome(Verb::Kill, Some(DESTROYED_DISK))));
                vec![json!(nodes), hit.collect()]
            }
            Fact::Fault(fault) => vec![to_json(fault)[fault.name()].take()],
            Fact::Measurement(measurement) => vec![to_json(measurement)],
        }
    }

    /// Parses the `values` of consecutive events with this `name`. [`event_count`] says how many it takes. Returns `None`
    /// if they are neither a fault nor a measurement.
    pub fn parse(name: &str, values: &[Json]) -> Option<Fact> {
        match (name, values) {
            (START_PARTITION, [shape, isolated]) => {
                let shape = shape.as_str()?.to_owned();
                let blocked = BTreeMap::deserialize(isolated.get(1)?).ok()?;
                Some(Fact::Fault(InjectedFault::Partition { shape, blocked }))
            }
            (STOP_PARTITION, [_, _]) => Some(Fact::Fault(InjectedFault::Heal)),
            (_, [targets, hit]) => {
                parse_node_fault(verb_named(name)?, targets, hit).map(Fact::Fault)
            }
            (_, [value]) => match InjectedFault::deserialize(json!({name: value})) {
                Ok(fault) => Some(Fact::Fault(fault)),
                Err(_) => Measurement::parse(name, value).map(Fact::Measurement),
            },
            _ => None,
        }
    }
}

fn to_json(value: &impl Serialize) -> Json {
    serde_json::to_value(value).expect("names and numbers")
}

/// What happened to one node: `"killed"`, or `["killed", "lost a write that was not synced"]`.
fn outcome(verb: Verb, damage: Option<&str>) -> Json {
    damage.map_or(json!(verb.done()), |damage| json!([verb.done(), damage]))
}

fn parse_node_fault(verb: Verb, targets: &Json, outcomes: &Json) -> Option<InjectedFault> {
    let targets = if targets == "all" { None } else { Some(Vec::deserialize(targets).ok()?) };
    let mut hit = BTreeMap::new();
    for (node, outcome) in outcomes.as_object()? {
        match outcome[1].as_str() {
            Some(DESTROYED_DISK) => return Some(InjectedFault::Destruction { nodes: targets? }),
            damage => hit.insert(node.clone(), damage.map(str::to_owned)),
        };
    }
    Some(InjectedFault::Nodes { verb, targets, hit })
}
