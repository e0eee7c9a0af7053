//! Parses `history.json` back into a history.

use std::io::{self, BufRead};

use clap::ValueEnum;
use common::{ErrorCode, excerpt};
use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;
use serde_json::value::RawValue;
use world::compact::IndexMap;
use world::error::Error;
use world::json::fields::without_place;
use world::json::file::read_list;
use world::json::value::JsonValue;
use world::names::NodeNames;
use world::record::history::{Failure, History, Kind, OperationId, Value};
use world::record::nemesis::{self, Fact};
use world::time::Time;
use world::workload::AnyWorkload;
use world::workload::WorkloadKind;

use super::upgrade;
use crate::custom::registry::intern;
use crate::store::Store;

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct StoredEvent<'a> {
    time: Time,
    #[serde(rename = "type")]
    kind: String,
    process: Json,
    f: String,
    #[serde(borrow, default, deserialize_with = "some")]
    value: Option<&'a RawValue>,
    #[serde(default)]
    never_broadcast: usize,
    node: Option<String>,
    error: Option<Json>,
    #[serde(rename = "final", default)]
    is_final: bool,
}

/// Reads the history in `store`, and converts it if its format is old. Fails if it is unreadable or malformed.
pub fn read_stored_history(
    store: &Store,
    nodes: &NodeNames,
    workload: AnyWorkload,
) -> Result<History, Error> {
    upgrade::history(store, |file| read_history(file, nodes, workload))
}

/// Parses the contents of a `history.json`. Fails if the file is unreadable or malformed.
pub fn read_history(
    file: impl BufRead,
    nodes: &NodeNames,
    workload: AnyWorkload,
) -> io::Result<History> {
    if workload.is_custom() {
        // The workload's operations may have changed since the run, so accept any name.
        return read_events(file, nodes, workload, &|name| Some(intern(name)));
    }
    let operations = || WorkloadKind::value_variants().iter().flat_map(|kind| kind.operations());
    let known = |name: &str| operations().copied().find(|f| *f == name);
    read_events(file, nodes, workload, &known)
}

/// `operation` converts the name of an operation to a `&'static str`, or returns `None` if it is unknown.
fn read_events(
    mut file: impl BufRead,
    nodes: &NodeNames,
    workload: AnyWorkload,
    operation: &dyn Fn(&str) -> Option<&'static str>,
) -> io::Result<History> {
    let mut history = History::new();
    let mut open = IndexMap::default();
    let mut fact_values = vec![];
    read_list(&mut file, &mut |text| {
        let event: StoredEvent =
            serde_json::from_str(text).map_err(|error| without_place(&error))?;
        let added = if event.process.is_u64() {
            operation(&event.f)
                .and_then(|f| event.add_to(&mut history, f, &mut open, nodes, workload))
        } else {
            event.add_fact_to(&mut history, &mut fact_values)
        };
        added.ok_or_else(|| format!("no event of a history: {}", excerpt(text)))
    })?;
    Ok(history)
}

impl StoredEvent<'_> {
    /// Adds an event of the nemesis to `history`. If its fault takes two events, `values` keeps the first value until
    /// the second arrives. Returns `None` if the event is invalid.
    fn add_fact_to(self, history: &mut History, values: &mut Vec<Json>) -> Option<()> {
        values.push(serde_json::from_str(self.value.map_or("null", RawValue::get)).ok()?);
        if values.len() >= nemesis::event_count(&self.f) {
            history.record(self.time, Fact::parse(&self.f, values)?);
            values.clear();
        }
        Some(())
    }

    /// Adds a client's event to `history`. `open` holds each client's unfinished operation. Returns `None` if the event is
    /// invalid, for example if it completes an operation that was never invoked.
    fn add_to(
        self,
        history: &mut History,
        f: &'static str,
        open: &mut IndexMap<u64, OperationId>,
        nodes: &NodeNames,
        workload: AnyWorkload,
    ) -> Option<()> {
        let value = || match self.value {
            Some(value) => JsonValue::read(value).ok().map(Value::from),
            None => Some(Value::None),
        };
        let process = self.process.as_u64()?;
        if self.kind == "invoke" {
            let node = nodes.place(self.node.as_deref()?)?;
            let id = history.invoke(self.time, process, node, f, value()?, self.is_final);
            open.insert(process, id);
            return Some(());
        }
        let operation = open.swap_remove(&process)?;
        let outcome = match (self.kind.as_str(), self.error) {
            ("ok", None) => Ok(match self.value {
                Some(value) => workload.reread(f, value, self.never_broadcast)?,
                None => Value::None,
            }),
            ("info", None) => {
                history.crash(operation, self.time);
                return Some(());
            }
            ("fail", Some(error)) => Err((Kind::Fail, failure(error)?)),
            ("info", Some(error)) => Err((Kind::Info, failure(error)?)),
            _ => return None,
        };
        history.complete(operation, self.time, outcome);
        Some(())
    }
}

/// Deserialises a field as `Some` whenever the field is present, even if its value is `null`.
fn some<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<&'de RawValue>, D::Error> {
    Deserialize::deserialize(deserializer).map(Some)
}

fn failure(error: Json) -> Option<Failure> {
    let text = |json: &Json| json.as_str().map(str::to_owned);
    match error.as_array().map(Vec::as_slice) {
        None => (error == "net-timeout").then_some(Failure::Timeout),
        Some([_, words, body, kind]) => {
            Some(Failure::Malformed { text: text(words)?, kind: text(kind)?, body: text(body)? })
        }
        Some([code, words]) => {
            let named = |name| (0..100).find(|&code| ErrorCode::from(code).name() == Some(name));
            let code = code.as_str().and_then(named).map_or_else(|| code.clone(), Json::from);
            Some(Failure::Reply { code, text: text(words)? })
        }
        _ => None,
    }
}
