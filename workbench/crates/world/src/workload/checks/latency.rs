//! Explains a missed latency target, by following the slowest value to the node whose read was the last to miss it.
//!
//! The path tells the two usual causes apart: too many hops, and long waits at the nodes.

use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::time::Duration;

use serde::Serialize;

use crate::checker::Target;
use crate::checker::targets::MEDIAN_LATENCY;
use crate::endpoint::Endpoint;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::message::{MessageRef, read_messages};
use crate::record::partitions::PartitionRecord;
use crate::record::values_in::values_in;
use crate::text::counted;
use crate::time::Time;
use crate::workload::explanation::{ENDS, Focus, FocusMessages, Paragraph, Reason};
use crate::workload::{ValueOperation, WorkloadResults};

/// The slowest value of a run that missed a latency target.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct SlowestValue {
    target: &'static str,
    measured: f64,
    limit: f64,
    value: usize,
    /// The value's stable latency, in milliseconds.
    latency: u64,
    /// The node of the last read that missed the value, and when that read started.
    reader: String,
    read: Time,
    /// How the value first reached that node, starting with the client's request. Empty if no message shows that.
    path: Vec<Hop>,
}

/// The message that first brought the value to a server.
#[derive(Debug, Serialize)]
struct Hop {
    #[serde(skip)]
    src: Endpoint,
    to: String,
    sent: Time,
    arrived: Time,
}

/// Explains why the run missed `target`. Returns `None` if no read missed a value. `journal` must read the run's message
/// log from the start.
pub fn explain(
    target: &Target,
    history: &History,
    results: &dyn WorkloadResults,
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
) -> io::Result<Option<SlowestValue>> {
    let slowest = results.values().and_then(|values| values.set_full.worst_stale.first());
    let (Some(slowest), Some(operation)) = (slowest, results.operation()) else { return Ok(None) };
    let read = history.operations().iter().find(|it| it.invoked == slowest.last_absent.index);
    let Some(read) = read else { return Ok(None) };

    let mut spread = Spread { value: slowest.value, operation, nodes, first: BTreeMap::new() };
    read_messages(nodes, journal, &mut |message| spread.add(&message))?;
    Ok(Some(SlowestValue {
        target: target.name,
        measured: target.measured.unwrap_or_default(),
        limit: target.limit,
        value: slowest.value,
        latency: slowest.latency,
        reader: nodes[read.node].to_owned(),
        read: slowest.last_absent.time,
        path: spread.path_to(Endpoint::Node(read.node)),
    }))
}

/// How one value first reached each server.
struct Spread<'a> {
    value: usize,
    operation: ValueOperation,
    nodes: &'a NodeNames,
    first: BTreeMap<Endpoint, Hop>,
}

impl Spread<'_> {
    /// Pass messages in order of arrival.
    fn add(&mut self, message: &MessageRef) {
        let MessageRef { src, dest, sent, body, .. } = *message;
        let Some(arrived) = message.delivered() else { return };
        if dest.is_client() || self.first.contains_key(&dest) {
            return;
        }
        let carries_value = if src.is_client() {
            self.operation.value_in(body) == Some(self.value)
        } else {
            // If the sender doesn't have the value yet, an equal number means something else.
            self.first.get(&src).is_some_and(|hop| hop.arrived <= sent)
                && values_in(body).contains(&self.value)
        };
        if carries_value {
            let to = self.nodes.of_endpoint(dest).into_owned();
            self.first.insert(dest, Hop { src, to, sent, arrived });
        }
    }

    fn path_to(mut self, mut server: Endpoint) -> Vec<Hop> {
        let mut path = vec![];
        while let Some(hop) = self.first.remove(&server) {
            server = hop.src;
            path.push(hop);
        }
        path.reverse();
        path
    }
}

impl SlowestValue {
    /// For example, `n1 (100 ms) -> n0 (200 ms)`, with the times since `start`.
    fn arrivals_in_words(&self, start: Time) -> String {
        let arrival = |hop: &Hop| format!("{} ({})", hop.to, millis(hop.arrived.since(start)));
        let mut arrivals: Vec<String> = self.path.iter().skip(1).map(arrival).collect();
        if arrivals.len() > 2 * ENDS + 1 {
            let middle = ENDS..arrivals.len() - ENDS;
            let mark = format!("… {} more …", middle.len());
            arrivals.splice(middle, [mark]);
        }
        arrivals.join(" -> ")
    }

    /// Divides the path's time between the network and the servers that held the value before they forwarded it.
    fn shares_in_words(&self) -> String {
        let network: Duration =
            self.path.iter().skip(1).map(|hop| hop.arrived.since(hop.sent)).sum();
        let wait = |[hop, next]: &[Hop; 2]| (next.sent.since(hop.arrived), hop.to.clone());
        let waits: Vec<(Duration, String)> = self.path.array_windows().map(wait).collect();
        let waiting: Duration = waits.iter().map(|(wait, _)| *wait).sum();

        let mut shares =
            format!("it spent {} in the network, and {} waiting", millis(network), millis(waiting));
        match waits.iter().max() {
            Some((longest, server)) if waiting.as_millis() > longest.as_millis() => {
                shares +=
                    &format!(" at nodes (the longest wait: {} at {server})", millis(*longest));
            }
            Some((_, server)) if waiting.as_millis() > 0 => shares += &format!(" at {server}"),
            _ => shares += " at nodes",
        }
        shares
    }
}

fn millis(duration: Duration) -> String {
    format!("{} ms", duration.as_millis())
}

impl Reason for SlowestValue {
    fn noun(&self) -> &'static str {
        "missed target"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let SlowestValue { target, measured, limit, value, latency, reader, read, path } = self;
        let kind = if *target == MEDIAN_LATENCY { "median" } else { "maximum" };
        let statement = format!("the {kind} latency was {measured} ms (the target is {limit} ms)");
        let mut paragraph = Paragraph::why(statement, path.first().map_or(*read, |hop| hop.sent));
        paragraph.value = Some(*value);
        paragraph.line(format!(
            "value {value} was the slowest: after {latency} ms, a read at {reader} still missed it"
        ));

        let (Some(first), Some(last)) = (path.first(), path.last()) else {
            paragraph.line(format!("no chain of messages shows how {value} reached {reader}"));
            return paragraph;
        };
        if path.len() > 1 {
            let (origin, hops) = (&first.to, counted(path.len() - 1, "hop"));
            paragraph.line(format!(
                "a client sent it to {origin}, and it took {hops} to reach {reader}:"
            ));
            paragraph.line(format!("{origin} -> {}", self.arrivals_in_words(first.arrived)));
            paragraph.line(self.shares_in_words());
        }
        if last.arrived < *read {
            let early = millis(read.since(last.arrived));
            paragraph.line(format!("{reader} had received it {early} before that read"));
        }
        paragraph
    }

    fn focus(&self) -> Focus {
        let words = format!("what happened to value {}", self.value);
        Focus { words, messages: FocusMessages::Value(self.value) }
    }
}
