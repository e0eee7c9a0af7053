//! Parses the values of Kafka operations in a history. The format is Jepsen's, with `"send"` for `:send`, and so on:
//!
//! - a `send` of message 1 to key 9, stored at offset 0: `[["send", "9", [0, 1]]]`
//! - a `poll` that returned two pairs of offset and message: `[["poll", {"9": [[0, 1], [1, 2]]}]]`
//! - an `assign` of two keys: `["9", "12"]`

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::edn::Edn;
use crate::json::value::{JsonValue, Text};
use crate::record::history::Value;

/// A message in a log. Clients send whole numbers, but a node may return anything.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(untagged)]
pub enum LogMessage {
    /// A non-negative integer, which is the only kind of message that clients send.
    Number(u64),
    /// Any other JSON value.
    Other(JsonValue),
}

/// Pairs of offset and message: `[[0, 1], [1, 2]]`.
pub type Entries = Vec<(i64, LogMessage)>;

/// The `msgs` of a `poll_ok`. A key without messages may map to null.
pub type Polled<'a> = BTreeMap<Text<'a>, Option<Vec<(i64, &'a RawValue)>>>;

/// The key and the message in the invocation of a `send`.
pub fn read_sent(value: &Value) -> Option<(String, LogMessage)> {
    if let Some([_, Json::String(key), message]) = only_step(value) {
        return Some((key.clone(), message.into()));
    }
    let value = value.json()?;
    let [(_, key, message)]: [(IgnoredAny, String, &RawValue); 1] = value.parse()?;
    Some((key, message.into()))
}

/// The offset in the completion of a `send`.
pub fn read_offset(value: &Value) -> Option<i64> {
    if let Some([_, _, Json::Array(entry)]) = only_step(value)
        && let [offset, _] = entry.as_slice()
    {
        return offset.as_i64();
    }
    type Acknowledged = (IgnoredAny, IgnoredAny, (i64, IgnoredAny));
    let [(_, _, (offset, _))]: [Acknowledged; 1] = parse(value)?;
    Some(offset)
}

/// The entries that a `poll` returned, by key.
pub fn read_polled(value: &Value) -> Option<Vec<(String, Entries)>> {
    if let Some([_, Json::Object(polled)]) = only_step(value) {
        return polled
            .iter()
            .map(|(key, entries)| Some((key.clone(), read_entries(entries)?)))
            .collect();
    }
    let value = value.json()?;
    let [(_, polled)]: [(IgnoredAny, Polled); 1] = value.parse()?;
    let polled = polled.into_iter().map(|(key, entries)| {
        let entries = entries.unwrap_or_default().into_iter();
        let entries = entries.map(|(offset, message)| (offset, message.into()));
        (key.0.into_owned(), entries.collect())
    });
    Some(polled.collect())
}

fn read_entries(entries: &Json) -> Option<Entries> {
    let entries = if entries.is_null() { &[] } else { entries.as_array()?.as_slice() };
    let mut read = Vec::with_capacity(entries.len());
    for entry in entries {
        let [offset, message] = entry.as_array()?.as_slice() else { return None };
        read.push((offset.as_i64()?, message.into()));
    }
    Some(read)
}

/// Whether the argument of a poll is `[["poll", "follow"]]` rather than `[["poll"]]`.
pub fn is_following(value: &Value) -> bool {
    only_step(value)
        .map_or_else(|| parse::<[[String; 2]; 1]>(value).is_some(), |step| step.len() == 2)
}

/// The keys of an `assign`.
pub fn read_assigned(value: &Value) -> Option<Vec<String>> {
    parse(value)
}

/// The committed offsets in the result of an `assign`. `None` if the client didn't use committed offsets.
pub fn read_committed(value: &Value) -> Option<BTreeMap<String, i64>> {
    parse(value)
}

/// Unwraps a list with one element: `[["send", "9", 1]]` gives `["send", "9", 1]`. Returns `None` if `value` has
/// another shape, or is stored as unparsed text.
fn only_step(value: &Value) -> Option<&[Json]> {
    let Value::Json(Json::Array(steps)) = value else { return None };
    let [Json::Array(parts)] = steps.as_slice() else { return None };
    Some(parts)
}

fn parse<T: DeserializeOwned>(value: &Value) -> Option<T> {
    match value {
        Value::Json(json) => T::deserialize(json).ok(),
        other => other.json()?.parse(),
    }
}

impl From<&Json> for LogMessage {
    fn from(json: &Json) -> LogMessage {
        json.as_u64().map_or_else(|| LogMessage::Other(JsonValue::of(json)), LogMessage::Number)
    }
}

impl From<&RawValue> for LogMessage {
    fn from(text: &RawValue) -> LogMessage {
        match text.get().parse() {
            Ok(number) => LogMessage::Number(number),
            Err(_) => LogMessage::Other(JsonValue::of(text)),
        }
    }
}

impl fmt::Display for LogMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LogMessage::Number(number) => write!(f, "{number}"),
            LogMessage::Other(value) => write!(f, "{value}"),
        }
    }
}

impl From<&LogMessage> for Edn {
    fn from(message: &LogMessage) -> Edn {
        match message {
            LogMessage::Number(number) => Edn::from(*number),
            LogMessage::Other(value) => Edn::from(value),
        }
    }
}
