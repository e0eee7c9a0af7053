//! The history table. Its rows are embedded as JSON, and a script displays the rows that the user selects.

use std::io;

use serde::Serialize;
use world::text::{prefix, truncate};

use crate::report::operations::ShownOperation;

const ROWS: usize = 50_000;

/// The approximate limit on the total length of all values, replies and errors in the table, in characters.
const CHARACTERS: usize = 1_000_000;

/// The maximum length of a value. With many rows, values are cut shorter to stay within `CHARACTERS`.
const MAX_TEXT_CHARS: usize = 600;

/// However many rows there are, a transaction of a few operations must fit.
const MIN_TEXT_CHARS: usize = 100;

#[derive(Debug)]
pub struct HistoryTable {
    /// The rows, as JSON that is safe in a script element.
    pub json: String,
    /// The number of operations, including the actions of the nemesis, which injects faults.
    pub operations: usize,
    /// How many operations were omitted from the table.
    pub left_out: usize,
    /// How many values, replies or errors were truncated.
    pub cut: usize,
    /// The length to which values, replies and errors were truncated.
    pub length: usize,
}

/// A row: its invocation time and duration in microseconds, then its other cells as text.
#[derive(Serialize)]
struct Row<'a>(
    i64,
    Option<u64>,
    &'a str,
    &'a str,
    &'a str,
    &'a str,
    String,
    Option<String>,
    Option<String>,
);

impl HistoryTable {
    pub fn new(operations: &[ShownOperation]) -> io::Result<HistoryTable> {
        let shown = &operations[..operations.len().min(ROWS)];
        let length = (CHARACTERS / shown.len().max(1)).clamp(MIN_TEXT_CHARS, MAX_TEXT_CHARS);
        let mut cut = 0;
        let mut short = |text: &str| {
            cut += usize::from(prefix(text, length).1 > 0);
            truncate(text, length)
        };
        let rows = shown.iter().map(|operation| {
            Row(
                operation.invoked.nanos() / 1000,
                operation.latency().map(|latency| latency.as_micros() as u64),
                &operation.process,
                operation.node.as_deref().unwrap_or_default(),
                operation.f,
                operation.outcome.unwrap_or("open"),
                operation.value.as_deref().map(&mut short).unwrap_or_default(),
                operation.asked.as_deref().map(&mut short),
                operation.error.as_deref().map(&mut short),
            )
        });
        let json = serde_json::to_string(&rows.collect::<Vec<_>>())?;
        let left_out = operations.len() - shown.len();
        // Escape `<`, so that the JSON can't start an HTML tag. This is safe because JSON has `<` only inside strings.
        let json = json.replace('<', "\\u003c");
        Ok(HistoryTable { json, operations: operations.len(), left_out, cut, length })
    }
}
