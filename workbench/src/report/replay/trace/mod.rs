//! The trace of a run: the input of the replay player, as compact JSON.
//!
//! A trace covers a *window*, which is a time range of the run. The same window always produces the same bytes. The
//! trace is an object with the fields below. Times are in units of 100 µs since the start of the main phase, rounded
//! down. A list marked "differences" is delta-encoded: 5, 7, 10 is stored as `[5, 2, 3]`.
//!
//! | field | what |
//! |---|---|
//! | `workload`, `seed` | the run's workload and seed |
//! | `nodes` | the number of nodes |
//! | `names` | the nodes' names, unless they are n0, n1, … |
//! | `services` | the names of the services that send or receive a message, if any |
//! | `from`, `to` | the window |
//! | `partitions` | objects with `number`, `shape`, `sides` (as text), `from`, `until` (`null` if never healed) and `blocked` (for each node, the nodes that it can't receive from) |
//! | `outages` | if nodes were killed or paused: objects with `node`, `kind` (`killed` or `paused`), `from`, `until` (`null` if the outage never ends), and `destroyed` if the node never returns |
//! | `standings` | if the cluster's membership can change: a list of `[time, letters]`; see `standings.rs` |
//! | `shapes` | the type and field names of each kind of message body, as in `[["type", "read"], ["msg_id"]]` |
//! | `routes` | `[src, dest, shape]`: nodes are numbered from 0, `services` follow the last node, and clients c0, c1, … are -1, -2, … |
//! | `route` | for each message, ordered by end time: the index of its route |
//! | `ended` | for each message: when it was delivered, dropped or lost; differences |
//! | `flight` | for each message: how long it was in flight |
//! | `queued` | if messages waited in their receivers' queues: `[index, wait]` for each of them. The wait is the last part of its `flight` |
//! | `fate` | one letter per message; see below |
//! | `duplicates` | the indexes of the duplicate messages that `--duplicate` added; differences |
//! | `fields` | the field values of all message bodies, in one flat list. A body's `type` is stored in its shape |
//! | `values` | the values that clients had broadcast by the end; differences |
//! | `told` | for each node: the values that it had received before the window; differences |
//! | `copies` | for each value: the indexes of the messages that carry it to a node; differences |
//! | `logs` | the Kafka-style logs that clients have seen, if any; see `TraceLogs` in `../logs.rs` |
//! | `states` | the known state of nodes, disks and services, if any: objects with `of` (a node or a service, as in `routes`), `kind`, `changes` and `after`; see `states.rs` |
//! | `violation` | the run's first violation, if the window contains its last event; see `violation.rs` |
//! | `left_out` | how many messages were cut off the end to limit the trace's size |
//!
//! A `fate` is `d` (delivered), `p` (dropped by a partition), `l` (lost through `--loss`), `m` (missed by a node that
//! was down) or `u` (still under way when the run ended). A `u` message ends when the trace ends.
//!
//! JavaScript would alter some values, such as a number of 20 digits. Such a value is stored as `{"": "its text"}`. If
//! a body can't be split into fields, its shape is `[]`. `fields` then holds the body's text, truncated if very long.

mod standings;
mod states;
mod units;
mod violation;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::value::RawValue;
use world::compact::{CollectCompact, IndexSet};
use world::endpoint::Endpoint;
use world::names::NodeNames;
use world::record::journal::Fate;
use world::record::outages::{Outage, OutageKind};
use world::record::partitions::PartitionRecord;
use world::record::values_in::values_in;
use world::service::Service;
use world::time::Time;

use self::standings::standings;
use self::states::{TraceTrack, states};
use self::units::units;
use self::violation::TraceViolation;
use super::body::{Field, shape};
use super::logs::{TraceLogs, logs};
use crate::report::message_window::{Message, MessageWindow};

#[derive(Default, Serialize)]
struct Trace<'a> {
    workload: &'a str,
    seed: u64,
    nodes: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    names: Option<&'a NodeNames>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    services: Vec<&'a str>,
    from: i64,
    to: i64,
    partitions: Vec<TracePartition<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    outages: Vec<TraceOutage>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    standings: Vec<(i64, String)>,
    shapes: Vec<Vec<Field>>,
    routes: Vec<Route>,
    route: Vec<usize>,
    ended: Vec<i64>,
    flight: Vec<i64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    queued: Vec<(usize, i64)>,
    fate: String,
    duplicates: Vec<i64>,
    fields: Vec<Cow<'a, RawValue>>,
    values: Vec<i64>,
    told: Vec<Vec<i64>>,
    copies: Vec<Vec<i64>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    logs: TraceLogs,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    states: Vec<TraceTrack>,
    #[serde(skip_serializing_if = "Option::is_none")]
    violation: Option<TraceViolation>,
    left_out: usize,
}

#[derive(Serialize)]
struct TracePartition<'a> {
    number: usize,
    shape: &'a str,
    sides: &'a str,
    from: i64,
    until: Option<i64>,
    blocked: Vec<Vec<usize>>,
}

#[derive(Serialize)]
struct TraceOutage {
    node: usize,
    /// `killed` or `paused`. The player shows a destroyed node as down.
    kind: &'static str,
    from: i64,
    until: Option<i64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    destroyed: bool,
}

/// A message's sender, its receiver, and the index of its shape.
type Route = (i64, i64, usize);

/// A window's messages, sorted by end time. The trace refers to a message by its index in this list.
pub(crate) fn in_order(message_window: &MessageWindow) -> Vec<&Message> {
    let mut messages: Vec<&Message> = message_window.messages.iter().collect();
    // With real processes, messages may be recorded slightly out of order. Messages still in flight come last.
    messages.sort_by_key(|message| message.fate.time().unwrap_or(Time::MAX));
    messages
}

/// The trace of a window, as JSON in one line.
pub fn trace(message_window: &MessageWindow) -> String {
    let MessageWindow { info, window, .. } = message_window;
    let messages = in_order(message_window);
    let services = services_in(&messages);

    let last_event = messages.iter().filter_map(|message| message.fate.time()).next_back();
    let last_event = last_event.unwrap_or(window.from);
    // If messages were omitted, the trace ends before them.
    let end = if message_window.left_out == 0 {
        last_event.max(message_window.end())
    } else {
        last_event
    };
    let to = window.to.min(end).max(window.from);

    let nodes = &info.nodes;
    let has_custom_names = *nodes != NodeNames::numbered(nodes.count());
    let mut trace = Trace {
        workload: message_window.info.workload.name(),
        seed: info.seed,
        nodes: nodes.count(),
        names: has_custom_names.then_some(nodes),
        services: services.iter().map(|service| service.name()).collect(),
        from: units(window.from),
        to: units(to),
        partitions: info.partitions.iter().map(|cut| TracePartition::new(cut, nodes)).collect(),
        outages: info.outages.iter().filter_map(|outage| TraceOutage::new(outage, nodes)).collect(),
        standings: standings(&message_window.membership, nodes),
        logs: logs(message_window, &messages),
        states: states(message_window, &messages, &services, to),
        violation: TraceViolation::of(message_window, &messages, to),
        left_out: message_window.left_out,
        ..Trace::default()
    };

    trace.add_contents(&messages, &services);
    trace.add_fates(&messages, to.max(last_event));
    if info.workload.values().is_some() {
        trace.add_values(message_window, &messages);
    }
    serde_json::to_string(&trace).unwrap_or_else(|error| panic!("a trace is plain JSON: {error}"))
}

/// The services that send or receive one of the `messages`.
fn services_in(messages: &[&Message]) -> BTreeSet<Service> {
    let mut services = BTreeSet::new();
    for endpoint in messages.iter().flat_map(|message| [message.src, message.dest]) {
        if let Endpoint::Service(service) = endpoint {
            services.insert(service);
        }
    }
    services
}

impl<'a> Trace<'a> {
    /// Fills in `shapes`, `routes`, `route` and `fields`, which say who sent what to whom.
    fn add_contents(&mut self, messages: &[&'a Message], services: &BTreeSet<Service>) {
        let mut shapes = IndexSet::default();
        let mut routes = IndexSet::default();
        for message in messages {
            let (shape, field_values) = shape(&message.body);
            let src = self.number_of(message.src, services);
            let dest = self.number_of(message.dest, services);
            let (shape_index, _) = shapes.insert_full(shape);
            let (route_index, _) = routes.insert_full((src, dest, shape_index));
            self.route.push(route_index);
            self.fields.extend(field_values);
        }
        self.shapes = shapes.into_iter().collect();
        self.routes = routes.into_iter().collect();
    }

    /// An endpoint's number in `routes`. Nodes count from 0, services follow them, and clients count down from -1.
    fn number_of(&self, endpoint: Endpoint, services: &BTreeSet<Service>) -> i64 {
        match endpoint {
            Endpoint::Node(index) => index as i64,
            Endpoint::Service(service) => (self.nodes + services.range(..service).count()) as i64,
            // A node may address a client that doesn't exist, so the number may be too large for an `i64`.
            Endpoint::Client(number) => {
                i64::try_from(number).map_or(i64::MIN, |number| -1 - number)
            }
        }
    }

    /// Fills in `ended`, `flight`, `queued`, `fate` and `duplicates`, which say what became of each message. A message
    /// that is still under way ends at `end`.
    fn add_fates(&mut self, messages: &[&Message], end: Time) {
        let mut end_times = vec![];
        let mut duplicates = vec![];
        for (index, message) in messages.iter().enumerate() {
            let ended = units(message.fate.time().unwrap_or(end));
            end_times.push(ended);
            self.flight.push((ended - units(message.sent)).max(0));
            self.fate.push(letter(message.fate));
            if let Some(queued) = message.queued {
                self.queued.push((index, ended - units(queued)));
            }
            if message.duplicate {
                duplicates.push(index as i64);
            }
        }
        self.ended = differences(end_times);
        self.duplicates = differences(duplicates);
    }

    /// Fills in `values`, `told` and `copies`, which describe how the broadcast values spread.
    fn add_values(&mut self, message_window: &MessageWindow, messages: &[&Message]) {
        let mut values = message_window.past.values.clone();
        let mut copies = BTreeMap::<usize, Vec<i64>>::new();
        for (place, message) in (0..).zip(messages) {
            let Endpoint::Node(_) = message.dest else { continue };
            let values_in: BTreeSet<usize> = values_in(&message.body).into_iter().collect_compact();
            if let Endpoint::Client(_) = message.src {
                values.extend(&values_in);
            }
            for value in values_in {
                copies.entry(value).or_default().push(place);
            }
        }
        let numbers = |values: &BTreeSet<usize>| differences(values.iter().map(|&v| v as i64));
        let told = |told: &BTreeSet<usize>| numbers(&(told & &values));
        self.told = message_window.past.told.iter().map(told).collect();
        let copies_of = |value| differences(copies.remove(value).unwrap_or_default());
        self.copies = values.iter().map(copies_of).collect();
        self.values = numbers(&values);
    }
}

impl<'a> TracePartition<'a> {
    fn new(partition: &'a PartitionRecord, nodes: &NodeNames) -> TracePartition<'a> {
        let blocked = |receiver| {
            let senders = nodes.iter().zip(0..);
            let blocked = senders.filter(|(sender, _)| partition.cuts(receiver, sender));
            blocked.map(|(_, node)| node).collect()
        };
        TracePartition {
            number: partition.number,
            shape: &partition.shape,
            sides: &partition.sides,
            from: units(partition.from),
            until: partition.until.map(units),
            blocked: nodes.iter().map(blocked).collect(),
        }
    }
}

impl TraceOutage {
    fn new(outage: &Outage, nodes: &NodeNames) -> Option<TraceOutage> {
        let (from, until) = (units(outage.from), outage.until.map(units));
        Some(TraceOutage {
            node: nodes.place(&outage.node)?,
            kind: if outage.kind.loses_memory() { "killed" } else { "paused" },
            from,
            until,
            destroyed: outage.kind == OutageKind::Destroyed,
        })
    }
}

fn letter(fate: Fate) -> char {
    match fate {
        Fate::Delivered { .. } => 'd',
        Fate::Dropped { .. } => 'p',
        Fate::Lost { .. } => 'l',
        Fate::Missed { .. } => 'm',
        Fate::UnderWay => 'u',
    }
}

fn differences(numbers: impl IntoIterator<Item = i64>) -> Vec<i64> {
    let before = |last: &mut i64, number: i64| Some(number - std::mem::replace(last, number));
    numbers.into_iter().scan(0, before).collect()
}
