//! Explains why a run sent more messages per operation than its target allows, by sorting the messages into categories.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};

use serde::Serialize;

use crate::checker::{NetResults, Target, rounded};
use crate::endpoint::Endpoint;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::measurements::ProbeTraffic;
use crate::record::message::{MessageRef, read_messages};
use crate::record::partitions::PartitionRecord;
use crate::record::values_in::values_in;
use crate::text::{ID, counted, cut, joined};
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason, not_shown};
use crate::workload::{ValueOperation, WorkloadResults};

const MAX_TYPES: usize = 4;

/// The number of messages between servers, by category. A *value* is a number that a client sent, as in a broadcast.
#[derive(Debug, Clone, Default, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Costs {
    /// Messages with at least one value that was new to the receiving node.
    new: u64,
    /// Messages whose values were all known to the receiving node.
    known: u64,
    /// Messages that carried values to a service.
    to_services: u64,
    without_value: u64,
    undelivered: u64,
    by_type: BTreeMap<String, u64>,
    #[serde(skip)]
    first: Option<Time>,
}

/// A run in which servers exchanged too many messages.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct TooManyMessages {
    per_operation: f64,
    limit: f64,
    operations: usize,
    /// The number of values that the operations added.
    values: usize,
    #[serde(skip)]
    has_probes: bool,
    #[serde(flatten)]
    costs: Costs,
}

struct CostCounter {
    operation: Option<ValueOperation>,
    /// The values that clients have sent so far.
    added: BTreeSet<usize>,
    /// The values that each node has received so far.
    received: Vec<BTreeSet<usize>>,
    costs: Costs,
}

/// Explains why the run missed `target`. `journal` must read the run's message log from the start.
pub fn explain(
    target: &Target,
    net: &NetResults,
    history: &History,
    results: &dyn WorkloadResults,
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
) -> io::Result<TooManyMessages> {
    let mut counter = CostCounter {
        operation: results.operation(),
        added: BTreeSet::new(),
        received: vec![BTreeSet::new(); nodes.count()],
        costs: Costs::default(),
    };
    read_messages(nodes, journal, &mut |message| counter.count(message))?;

    Ok(TooManyMessages {
        per_operation: target.measured.unwrap_or_default(),
        limit: target.limit,
        operations: net.operations,
        values: results.values().map_or(0, |values| values.set_full.elements.len()),
        has_probes: history.measured::<ProbeTraffic>().is_some(),
        costs: counter.costs,
    })
}

impl CostCounter {
    /// Counts a message. Pass messages in order of arrival, because a value is new only the first time a node gets it.
    fn count(&mut self, message: MessageRef) {
        // Duplicates made by the network don't count, even if they arrive before the original.
        if message.duplicate {
            return;
        }
        let carried = self.carried_values(&message);
        let is_new = self.deliver(&message, &carried);
        if !message.is_between_servers() {
            return;
        }

        let costs = &mut self.costs;
        if message.delivered().is_none() {
            costs.undelivered += 1;
        } else if carried.is_empty() {
            costs.without_value += 1;
        } else if matches!(message.dest, Endpoint::Service(_)) {
            costs.to_services += 1;
        } else if is_new {
            costs.new += 1;
        } else {
            costs.known += 1;
        }
        costs.first.get_or_insert(message.sent);
        *costs.by_type.entry(message.type_name()).or_default() += 1;
    }

    /// The clients' values in `message`. If a client sent it, its value counts as added from now on.
    fn carried_values(&mut self, message: &MessageRef) -> Vec<usize> {
        if let Endpoint::Client(_) = message.src {
            let value = self.operation.and_then(|operation| operation.value_in(message.body));
            self.added.extend(value);
            return value.into_iter().collect();
        }
        values_in(message.body).into_iter().filter(|value| self.added.contains(value)).collect()
    }

    /// If `message` has reached a node, notes that the node has the `values`. Returns whether any was new to it.
    fn deliver(&mut self, message: &MessageRef, values: &[usize]) -> bool {
        let (Endpoint::Node(node), Some(_)) = (message.dest, message.delivered()) else {
            return false;
        };
        let known = self.received[node].len();
        self.received[node].extend(values);
        self.received[node].len() > known
    }
}

impl TooManyMessages {
    /// What the explanation divides the messages by: the values, or without values, the operations.
    fn unit(&self) -> (usize, &'static str) {
        if self.values > 0 { (self.values, "value") } else { (self.operations, "operation") }
    }

    fn per_unit(&self, messages: u64) -> String {
        let (units, _) = self.unit();
        let share = format!("{:.1}", messages as f64 / units.max(1) as f64);
        if share == "0.0" {
            "under 0.1".to_owned()
        } else {
            share.trim_end_matches(".0").to_owned()
        }
    }

    fn total(&self) -> u64 {
        self.costs.by_type.values().sum()
    }

    /// For example, `80 messages for 10 values, or 8 per value: 4 gossip and 4 gossip_ok`.
    fn by_type_in_words(&self) -> String {
        let mut types: Vec<(&String, &u64)> = self.costs.by_type.iter().collect();
        types.sort_by_key(|(_, count)| Reverse(**count));
        let types = types
            .into_iter()
            .take(MAX_TYPES)
            .map(|(name, count)| format!("{} {}", self.per_unit(*count), cut(name, ID)));

        let (units, unit) = self.unit();
        format!(
            "{} for {}, or {} per {unit}: {}",
            counted(self.total(), "message"),
            counted(units, unit),
            self.per_unit(self.total()),
            joined(types, "and")
        )
    }

    /// For example, `of these 8, 4 bring a node a new value and 4 carry no value`.
    fn by_category_in_words(&self) -> String {
        let categories = [
            (self.costs.new, "bring a node a new value"),
            (self.costs.known, "repeat known values"),
            (self.costs.to_services, "go to a service"),
            (self.costs.without_value, "carry no value"),
            (self.costs.undelivered, "do not arrive"),
        ];
        let categories = categories
            .into_iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, words)| format!("{} {words}", self.per_unit(count)));
        format!("of these {}, {}", self.per_unit(self.total()), joined(categories, "and"))
    }
}

impl Reason for TooManyMessages {
    fn noun(&self) -> &'static str {
        "missed target"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let limit = self.limit;
        let took = rounded(self.per_operation, limit);
        let statement =
            format!("servers exchanged {took} messages per operation (the target is {limit})");
        let mut paragraph = Paragraph::why(statement, self.costs.first.unwrap_or(Time::ZERO));
        if self.has_probes {
            paragraph.line(
                "unlike the target, these counts include the probes after the faults".to_owned(),
            );
        }

        paragraph.line(self.by_type_in_words());
        let others = self.costs.by_type.len().saturating_sub(MAX_TYPES);
        paragraph.lines.extend(not_shown(others, "more message type"));

        if self.values > 0 {
            paragraph.line(self.by_category_in_words());
            paragraph.value = Some(0);
        }
        paragraph
    }

    fn focus(&self) -> Focus {
        // Following a single value is the clearest way to show what the messages do.
        let messages = match self.values {
            0 => FocusMessages::Answers(vec![]),
            _ => FocusMessages::Value(0),
        };
        Focus { words: "what happened to value 0".to_owned(), messages }
    }
}
