//! Histories as JSON Lines or in Jepsen's EDN, with one event per line.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::histories::EMPTY;
use crate::linearizability::{Call, CallKind};

#[derive(Serialize, Deserialize)]
struct Event<'a> {
    process: usize,
    r#type: &'a str,
    f: &'a str,
    key: usize,
    value: Option<Operand>,
}

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Operand {
    One(usize),
    Two(usize, usize),
}

/// How a file writes its events.
#[derive(Clone, Copy)]
pub enum Notation {
    Json,
    Edn,
}

impl Notation {
    /// The line for the event with this index.
    fn line(self, index: usize, event: &Value) -> String {
        if let Notation::Json = self {
            return format!("{event}\n");
        }
        let [kind, process, f] = ["type", "process", "f"].map(|name| edn(&event[name]));
        // Jepsen pairs a register's key with the value.
        let value = match event.get("key") {
            Some(key) => edn(&json!([key, event["value"]])),
            None => edn(&event["value"]),
        };
        let time = 1000 * index;
        format!(
            "{{:index {index}, :time {time}, :type {kind}, :process {process}, :f {f}, :value {value}}}\n"
        )
    }
}

/// Strings become keywords.
fn edn(value: &Value) -> String {
    match value {
        Value::Null => "nil".to_owned(),
        Value::String(name) => format!(":{name}"),
        Value::Array(items) => format!("[{}]", items.iter().map(edn).collect::<Vec<_>>().join(" ")),
        number => number.to_string(),
    }
}

/// One register after the other. Every call must have a known outcome. A call without an effect fails at once.
pub fn registers(registers: &[Vec<Call>], notation: Notation) -> String {
    let mut lines = vec![];
    for (key, calls) in registers.iter().enumerate() {
        let (mut events, mut busy_until) = (vec![], BTreeMap::new());
        for call in calls {
            let (end, outcome) =
                if call.matters() { (call.end, "ok") } else { (call.start, "fail") };
            let process = busy_until.values().take_while(|end| **end >= call.start).count();
            busy_until.insert(process, end);
            for (time, r#type) in [(call.start, "invoke"), (end, outcome)] {
                let (f, value) = match call.kind {
                    CallKind::Read(value) if value == EMPTY || r#type != "ok" => ("read", None),
                    CallKind::Read(value) => ("read", Some(Operand::One(value))),
                    CallKind::Write(value) => ("write", Some(Operand::One(value))),
                    CallKind::Cas { from, to } => ("cas", Some(Operand::Two(from, to))),
                    CallKind::Opaque => unreachable!("a register has no opaque calls"),
                };
                events.push((time, Event { process, r#type, f, key, value }));
            }
        }
        events.sort_by_key(|(time, _)| *time);
        for (_, event) in events {
            lines.push(notation.line(lines.len(), &json!(event)));
        }
    }
    lines.concat()
}

/// Streams a JSON file that [`registers`] has generated, and returns the successful calls of each key.
pub fn read_registers(file: &Path) -> Result<BTreeMap<usize, Vec<Call>>, Box<dyn Error>> {
    let (mut registers, mut starts) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
    for (time, line) in BufReader::new(File::open(file)?).lines().enumerate() {
        let line = line?;
        let event: Event = serde_json::from_str(&line)?;
        if event.r#type == "invoke" {
            starts.insert(event.process, time);
        } else if event.r#type == "ok" {
            let kind = match event.value {
                Some(Operand::Two(from, to)) => CallKind::Cas { from, to },
                Some(Operand::One(value)) if event.f == "write" => CallKind::Write(value),
                Some(Operand::One(value)) => CallKind::Read(value),
                None => CallKind::Read(EMPTY),
            };
            let start = starts.get(&event.process).ok_or("a response has no invocation")?;
            registers.entry(event.key).or_default().push(Call::new(*start, Some(time), kind));
        }
    }
    Ok(registers)
}

/// Ten clients take turns to read a list and append to it. Each list gets 16 elements.
pub fn transactions(count: usize, notation: Notation) -> String {
    let mut lines = vec![];
    for index in 0..count {
        let (key, element) = (index / 16, index % 16);
        for (r#type, list) in [("invoke", None), ("ok", Some(Vec::from_iter(0..element)))] {
            let value = json!([["r", key, list], ["append", key, element]]);
            let event = json!({"process": index % 10, "type": r#type, "f": "txn", "value": value});
            lines.push(notation.line(lines.len(), &event));
        }
    }
    lines.concat()
}
