//! Writes a run's history as text in Jepsen's format, and as JSON.

use std::fmt::Display;
use std::io::{self, BufWriter, Write};

use serde::ser::SerializeSeq;
use serde::{Serialize, Serializer};
use serde_json::Value as Json;

use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::{Event, Failure, History, Process, Value};
use crate::record::jepsen::error;
use crate::record::value_set::ValueSet;
use crate::workload::AnyWorkload;

/// Writes `history.txt`, one event per line: process, type, operation name (`f`), value and any error, separated by
/// tabs. Values are in the workload's EDN format.
pub fn write_text(history: &History, workload: AnyWorkload, out: &mut dyn Write) -> io::Result<()> {
    let out = &mut BufWriter::new(out);
    for event in history.stored_events() {
        let (process, kind, f) = (event.process, event.kind.name(), event.f);
        write!(out, "{process}\t:{kind}\t:{f}\t")?;
        match &event.value {
            Value::Set(elements) => write_elements(elements, out)?,
            _ => write!(out, "{}", workload.value_to_edn(&event))?,
        }
        if let Some(failure) = &event.failure {
            write!(out, "\t{}", error(failure))?;
        }
        writeln!(out)?;
    }
    out.flush()
}

/// Writes a set as `[1 2 3]`, like [`jepsen::value`](crate::record::jepsen::value). A set can be huge, so this function
/// writes one element at a time.
fn write_elements(elements: &ValueSet, out: &mut impl Write) -> io::Result<()> {
    let mut separator = "[";
    let mut element = |element: &dyn Display| {
        let written = write!(out, "{separator}{element}");
        separator = " ";
        written
    };
    elements.issued().ones().try_for_each(|value| element(&value))?;
    elements.repeated().iter().try_for_each(|value| element(value))?;
    elements.others().iter().try_for_each(|other| element(&Edn::from(other)))?;
    out.write_all(if elements.is_empty() { b"[]" } else { b"]" })
}

/// Writes `history.json`: an array with one event per line. `time` is in nanoseconds since the main phase started,
/// `process` is a number or `"nemesis"`, and `node` is the node that received the request. Fields that don't apply are
/// omitted.
///
/// A faulty node may answer a read with values that no client has broadcast yet. Those values come last in the event's
/// `value` field, and the `never-broadcast` field says how many there are.
pub fn write_json(history: &History, nodes: &NodeNames, out: &mut dyn Write) -> io::Result<()> {
    let out = &mut BufWriter::new(out);
    let mut receivers: Vec<Option<&str>> = vec![None; history.events().len()];
    for operation in history.operations() {
        receivers[operation.invoked] = Some(&nodes[operation.node]);
        if let Some(completed) = operation.completed {
            receivers[completed] = Some(&nodes[operation.node]);
        }
    }
    for (event, node) in history.stored_events().zip(receivers) {
        out.write_all(if event.index == 0 { b"[" } else { b",\n" })?;
        serde_json::to_writer(&mut *out, &EventLine::new(&event, node))?;
    }
    let start = if history.events().is_empty() { "[" } else { "" };
    writeln!(out, "{start}]")?;
    out.flush()
}

#[derive(Serialize)]
struct EventLine<'a> {
    index: usize,
    time: i64,
    #[serde(rename = "type")]
    kind: &'static str,
    process: Json,
    f: &'static str,
    #[serde(serialize_with = "serialize_value", skip_serializing_if = "EventLine::has_none")]
    value: &'a Value,
    #[serde(rename = "never-broadcast", skip_serializing_if = "crate::json::is_zero")]
    never_broadcast: usize,
    #[serde(skip_serializing_if = "Option::is_none")]
    node: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<Json>,
    #[serde(rename = "final", skip_serializing_if = "std::ops::Not::not")]
    is_final: bool,
}

impl<'a> EventLine<'a> {
    fn new(event: &'a Event, node: Option<&'a str>) -> EventLine<'a> {
        EventLine {
            index: event.index,
            time: event.time.nanos(),
            kind: event.kind.name(),
            process: match event.process {
                Process::Client(number) => Json::from(number),
                Process::Nemesis => Json::from("nemesis"),
            },
            f: event.f,
            value: &event.value,
            never_broadcast: match &event.value {
                Value::Set(elements) => elements.others().len(),
                _ => 0,
            },
            node,
            error: event.failure.as_ref().map(error_and_kind),
            is_final: event.is_final,
        }
    }

    fn has_none(value: &&Value) -> bool {
        matches!(value, Value::None)
    }
}

/// Like [`error`], but appends the kind of mistake if the reply is malformed. The checkers group replies by that kind.
fn error_and_kind(failure: &Failure) -> Json {
    let mut error = error(failure).to_json();
    if let (Failure::Malformed { kind, .. }, Json::Array(parts)) = (failure, &mut error) {
        parts.push(kind.as_str().into());
    }
    error
}

fn serialize_value<S: Serializer>(value: &Value, serializer: S) -> Result<S::Ok, S::Error> {
    match value {
        Value::None => serializer.serialize_none(),
        Value::Json(json) => json.serialize(serializer),
        Value::Text(text) => text.serialize(serializer),
        Value::Set(elements) => {
            let mut list = serializer.serialize_seq(None)?;
            elements.issued().ones().try_for_each(|value| list.serialize_element(&value))?;
            elements.repeated().iter().try_for_each(|value| list.serialize_element(value))?;
            elements.others().iter().try_for_each(|other| list.serialize_element(other))?;
            list.end()
        }
    }
}
