//! Explains a run that exceeds `--max-bytes-per-op`, by breaking its bytes down by message type.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde::Serialize;

use crate::checker::Target;
use crate::json::value::JsonValue;
use crate::names::NodeNames;
use crate::record::message::read_with_lines;
use crate::record::partitions::PartitionRecord;
use crate::text::{ID, counted, cut};
use crate::time::Time;
use crate::workload::explanation::{Focus, FocusMessages, Paragraph, Reason, abridged};

const MAX_TYPES: usize = 3;

/// A run in which servers exchanged too many bytes.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct TooManyBytes {
    bytes_per_operation: f64,
    limit: f64,
    by_type: BTreeMap<String, Sizes>,
}

/// The delivered messages of one type.
#[derive(Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
struct Sizes {
    messages: u64,
    bytes: u64,
    first: u64,
    /// The size of the largest message, and when it was sent.
    largest: (u64, Time),
}

impl Sizes {
    /// `total` is the number of bytes in the messages of all types.
    fn in_words(&self, total: u64) -> String {
        let Sizes { messages, bytes, first, largest: (largest, at) } = *self;
        let share = 100 * bytes / total;
        let mean = bytes / messages;
        let messages = counted(messages, "message");
        let mut words = format!("{share}% of the bytes, in {messages} of {mean} bytes on average");
        if largest >= 2 * first {
            words += &format!("; the first had {first} bytes, and one at {at} had {largest}");
        }
        words
    }
}

/// Explains why the run missed `target`. `journal` must read the run's message log from the start.
pub fn explain(
    target: &Target,
    nodes: &NodeNames,
    journal: &mut dyn BufRead,
) -> io::Result<TooManyBytes> {
    let mut by_type = BTreeMap::new();
    read_with_lines(nodes, journal, &mut |message, line| {
        if message.is_between_servers() && message.delivered().is_some() {
            // The line has the original body. `message.body` may be a description of it.
            let size = line.body.get().len() as u64;
            let empty = Sizes { messages: 0, bytes: 0, first: size, largest: (size, message.sent) };
            let sizes = by_type.entry(message.type_name()).or_insert(empty);
            sizes.messages += 1;
            sizes.bytes += size;
            sizes.largest = sizes.largest.max((size, message.sent));
        }
    })?;
    let bytes_per_operation = target.measured.unwrap_or_default();
    Ok(TooManyBytes { bytes_per_operation, limit: target.limit, by_type })
}

impl Reason for TooManyBytes {
    fn noun(&self) -> &'static str {
        "missed target"
    }

    fn to_json(&self) -> JsonValue {
        JsonValue::of(self)
    }

    fn in_words(&self, _partitions: &[PartitionRecord]) -> Paragraph {
        let TooManyBytes { bytes_per_operation, limit, by_type } = self;
        let statement = format!(
            "servers exchanged {bytes_per_operation} bytes per operation (the target is {limit})"
        );
        let mut types: Vec<(&String, &Sizes)> = by_type.iter().collect();
        types.sort_by_key(|(_, sizes)| Reverse(sizes.bytes));
        let at = types.first().map_or(Time::ZERO, |(_, sizes)| sizes.largest.1);
        let total = by_type.values().map(|sizes| sizes.bytes).sum::<u64>().max(1);
        let mut paragraph = Paragraph::why(statement, at);
        let lines = types
            .into_iter()
            .map(|(name, sizes)| format!("{}: {}", cut(name, ID), sizes.in_words(total)));
        paragraph.lines = abridged(lines, MAX_TYPES, "more message type");
        paragraph
    }

    fn focus(&self) -> Focus {
        Focus {
            words: "the messages between servers".into(),
            messages: FocusMessages::Answers(vec![]),
        }
    }
}
