//! Splits a history by key, as input for the linearizability search.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::value::RawValue;

use crate::json::value::JsonValue;
use crate::record::history::{Event, History, Kind};

/// An operation on a key.
#[derive(Debug, Clone)]
pub struct KeyOperation<'a> {
    /// The index of the node that received the request.
    pub node: usize,
    pub invocation: &'a Event,
    /// The completion event, or `None` if the run ended before the operation did.
    pub completion: Option<&'a Event>,
    pub action: KeyAction,
}

/// What an operation writes to a key, or observes in it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum KeyAction {
    /// A read that returned this value. The value is `None` if the read failed or returned null. `Read(None)` is always
    /// legal, as in Knossos (Jepsen's linearizability checker).
    Read(Option<JsonValue>),
    /// A read that found no value. Unlike `Read(None)`, it is legal only before the key's first write. Only runs with
    /// `--no-cas`, `--consensus` or `--strict`, and histories checked with `--strict-nil`, have such reads.
    ReadNothing,
    /// A write of this value.
    Write(JsonValue),
    /// A compare-and-set, which replaces `from` with `to`.
    Cas { from: JsonValue, to: JsonValue },
}

impl KeyOperation<'_> {
    /// The outcome. An operation that never completed is indeterminate.
    pub fn ending(&self) -> Kind {
        self.completion.map_or(Kind::Info, |event| event.kind)
    }

    /// The index of the completion event. For an indeterminate operation, returns `usize::MAX`, because the operation
    /// may take effect at any later time.
    pub fn end(&self) -> usize {
        let end = self.completion.filter(|event| event.kind != Kind::Info);
        end.map_or(usize::MAX, |event| event.index)
    }

    /// The value that this operation may have written before the event at index `end`, if any.
    pub fn possible_write(&self, end: usize) -> Option<&JsonValue> {
        self.action.writes().filter(|_| self.ending() != Kind::Fail && self.invocation.index < end)
    }

    /// Whether this operation succeeded before `other` was invoked.
    pub fn precedes(&self, other: &KeyOperation) -> bool {
        self.ending() == Kind::Ok && self.end() < other.invocation.index
    }
}

impl KeyAction {
    /// The value that the key must hold for this action to succeed, if any.
    pub fn needs(&self) -> Option<&JsonValue> {
        match self {
            KeyAction::Read(value) => value.as_ref(),
            KeyAction::ReadNothing | KeyAction::Write(_) => None,
            KeyAction::Cas { from, .. } => Some(from),
        }
    }

    pub fn writes(&self) -> Option<&JsonValue> {
        match self {
            KeyAction::Read(_) | KeyAction::ReadNothing => None,
            KeyAction::Write(value) | KeyAction::Cas { to: value, .. } => Some(value),
        }
    }

    /// The key's value right after this action, if it is known.
    pub fn leaves(&self) -> Option<&JsonValue> {
        self.writes().or_else(|| self.needs())
    }

    /// Parses an operation into its key and action, or returns `None` if it is malformed.
    fn read(invocation: &Event, completion: Option<&Event>) -> Option<(i64, KeyAction)> {
        let request = invocation.value.json()?;
        let (key, argument): (i64, &RawValue) = request.parse()?;
        let action = match invocation.f {
            "read" => {
                let returned = completion.filter(|event| event.kind == Kind::Ok);
                let returned = returned.and_then(|event| event.value.json());
                if returned.as_ref().and_then(JsonValue::parse::<(i64,)>).is_some() {
                    return Some((key, KeyAction::ReadNothing));
                }
                let value = returned.as_ref().and_then(JsonValue::parse::<(i64, &RawValue)>);
                let value = value.filter(|(_, value)| value.get() != "null");
                KeyAction::Read(value.map(|(_, value)| JsonValue::of(value)))
            }
            "write" => KeyAction::Write(JsonValue::of(argument)),
            "cas" => {
                let [from, to]: [&RawValue; 2] = serde_json::from_str(argument.get()).ok()?;
                KeyAction::Cas { from: JsonValue::of(from), to: JsonValue::of(to) }
            }
            _ => return None,
        };
        Some((key, action))
    }
}

/// The operations on each key, in the order of their invocations.
pub type KeyHistories<'a> = BTreeMap<i64, Vec<KeyOperation<'a>>>;

pub fn by_key(history: &History) -> KeyHistories<'_> {
    let mut keys = KeyHistories::new();
    for (operation, invocation, completion) in history.pairs() {
        if let Some((key, action)) = KeyAction::read(invocation, completion) {
            let node = operation.node;
            let operation = KeyOperation { node, invocation, completion, action };
            keys.entry(key).or_default().push(operation);
        }
    }
    keys
}
